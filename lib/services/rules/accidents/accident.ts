/**
 * Safety 48: the rules in this folder find settings that a deployment would change although nobody has asked for that.
 * `--yes` accepts a plan, but is no consent to such a change, so each finding has the effect `ask`.
 */

import type { TreePath } from '../../compose/values/tree.ts';
import type { AccidentKind, Objection } from '../findings.ts';

export interface Accident {
  /** The service to which `path` belongs. @default the whole stack */
  readonly service?: string;
  /** The Compose field that the refusal points to. @default the refusal is about the whole service or stack */
  readonly path?: TreePath;
  /** The words that precede `found` in a warning, which has no path. @default `found` is a whole clause */
  readonly subject?: string;
  /** What would happen. */
  readonly found: string;
  /** How to avoid the change, as the words that complete "Use …". */
  readonly remedy: string;
  /** What the question before the release calls the setting, as in "This changes the list of files". */
  readonly setting: string;
  /** The name with which `--skip` agrees to the change. */
  readonly skip: string;
  /** The words that precede ", add `--skip NAME`". @default "If you mean that" */
  readonly when?: string;
}

export function objectToAccident(kind: AccidentKind, accident: Accident): Objection {
  const { service, path = [], found, remedy, setting, skip, when = 'If you mean that' } = accident;
  const text = accident.subject === undefined ? found : `${accident.subject} ${found}`;
  return {
    kind,
    ...(service !== undefined && { service }),
    problem: { path, found, remedy },
    warning: `${text}. If you don't mean that, use ${remedy}`,
    consent: { volume: skip, when, warning: text, setting },
  };
}
