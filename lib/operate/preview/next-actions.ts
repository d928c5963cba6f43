import { shortList } from '../../base/text/few.ts';
import type { Action } from '../../controller/plan/action.ts';
import { describeAction, isBookkeeping, subjectOf } from '../../controller/plan/action-table.ts';
import type { NextAction } from './change-preview.ts';

/**
 * Describes for people the actions that the controller would take next. Equal actions are merged, and those that only
 * write the controller's own records are left out.
 */
export function nextActions(actions: readonly Action[]): readonly NextAction[] {
  const alike = new Map<string, { readonly first: Action; readonly subjects: string[] }>();
  for (const action of actions) {
    if (isBookkeeping(action)) continue;
    const key = `${describeAction(action)} ${action.reason}`;
    const known = alike.get(key);
    if (known === undefined) alike.set(key, { first: action, subjects: [subjectInWords(action)] });
    else known.subjects.push(subjectInWords(action));
  }
  return [...alike.values()].map(({ first, subjects }) => ({
    what: first.kind,
    does: describeAction(first),
    subject: shortList(subjects),
    reason: first.reason,
  }));
}

/** Names the subject of an action for people, e.g. `10.42.0.10` or `workers in eu-west-1a`. */
export function subjectInWords(action: Action): string {
  if (action.kind !== 'launch') return subjectOf(action);
  const { order, group } = action;
  return order.kind === 'interface' ? order.logicalId : `${group} in ${order.zone}`;
}
