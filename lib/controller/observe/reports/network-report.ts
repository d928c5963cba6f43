import { LOOKUPS } from '../../../aws/ssm/documents/document-parameters.ts';
import { printableLine } from '../../../base/text/printable.ts';
import { SECOND } from '../../../base/time.ts';
import type { NetworkSeen } from '../../../cluster/seen/observation.ts';
import { parseFileSystems } from './disk-lines.ts';
import {
  parseWholeNumber,
  quoteReportValue,
  ReportError,
  ReportFields,
  requireMatch,
  splitReportLines,
} from './report-fields.ts';

/*
 * Parses the output of the SSM document `network`, which `templates/README.md` describes. Any text gives a result or
 * `undefined`, never an exception.
 */

const VERSION = 'everswarm-network 1';

/**
 * Parses a manager's list of the DNS names that machines should look up to check the overlay networks. The list stays
 * encoded, because it is passed to those machines as the parameter `lookups` of the SSM document `network`.
 */
export function parseLookups(text: string, instanceId: string): string | undefined {
  return parseOrUndefined(() =>
    requireMatch('lookups', parseFields(text, instanceId, ['lookups']).required('lookups'), LOOKUPS_PATTERN),
  );
}

export function parseNetworkReport(text: string, instanceId: string): NetworkSeen | undefined {
  return parseOrUndefined(() => {
    const facts = parseFields(text, instanceId, ['forwarding', 'names', 'space', 'growable']);
    const space = facts.optional('space');
    const [lostCount = '', hopelessCount = '', ...rest] = facts.required('forwarding').split(' ');
    if (rest.length > 0) throw new ReportError(`"forwarding" is ${quoteReportValue(facts.required('forwarding'))}`);
    return {
      lostEntries: parseWholeNumber('forwarding', lostCount),
      hopelessEntries: parseWholeNumber('forwarding', hopelessCount),
      wrongNames: parseWrongNames(facts.required('names')),
      ...(space !== undefined && { space: parseSpace(space, facts.optional('growable') === 'yes') }),
    };
  });
}

function parseSpace(value: string, isGrowable: boolean): NetworkSeen['space'] {
  const [used = '', free = '', rootFree = '', docker, root] = value.split(' ');
  return {
    usedBytes: parseWholeNumber('space', used),
    freeBytes: parseWholeNumber('space', free),
    rootFreeBytes: parseWholeNumber('space', rootFree),
    ...parseFileSystems(docker, root),
    ...(isGrowable && { isGrowable }),
  };
}

const LOOKUPS_PATTERN = new RegExp(LOOKUPS);

function parseWrongNames(value: string): NetworkSeen['wrongNames'] {
  if (/^ok \d{1,6}$/.test(value)) return undefined;
  const [, seconds, what] = /^wrong (\d{1,9}) (.+)$/.exec(value) ?? [];
  if (seconds === undefined || what === undefined) throw new ReportError(`"names" is ${quoteReportValue(value)}`);
  return { lastFor: Number(seconds) * SECOND, what: printableLine(what).slice(0, 200) };
}

function parseFields(text: string, instanceId: string, names: readonly string[]): ReportFields {
  const facts = new ReportFields(['instance', ...names]);
  for (const { name, value } of splitReportLines(text, VERSION)) facts.add(name, value);
  if (facts.required('instance') !== instanceId) throw new ReportError(`the report is not from ${instanceId}`);
  return facts;
}

function parseOrUndefined<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof ReportError) return undefined;
    throw error;
  }
}
