import { printable, printableLine } from '../../../lib/base/text/printable.ts';
import { withoutPrivateData } from '../private-data.ts';
import type { Collection } from './collector.ts';
import { TOPICS } from './machines.ts';

const MAX_LINE = 900;
/** Characters for one topic of one machine, so that a noisy log leaves room for the other topics. */
const MAX_EXCERPT = 2_000;
/** Times, process IDs and random IDs, which differ between the repetitions of a line. */
const VARYING = /\d{4}-\d\d-\d\d[T ][\d:.+Z]+|\[ ?[\d.]+\]|\b[0-9a-f-]{17,}\b|\b[0-9a-z]{25}\b|\d+ \w+ ago/g;

const keyOf = (line: string): string => line.replace(VARYING, '');

export function sizeOf(lines: readonly string[]): number {
  return lines.reduce((size, line) => size + line.length + 1, 0);
}

/** One printable line without private data. A long line loses its middle, because errors often end with their cause. */
export function safeLine(text: string, maxLength = MAX_LINE): string {
  const line = printableLine(withoutPrivateData(printable(text)))
    .replaceAll('```', "'''")
    .trim();
  const half = Math.floor(maxLength / 2);
  return line.length <= maxLength ? line : `${line.slice(0, half)}…${line.slice(1 - half)}`.toWellFormed();
}

/** Shows the first of all similar lines, with their number. */
export function countRepetitions(lines: readonly string[]): readonly string[] {
  const groups = Map.groupBy(
    lines.map((line) => safeLine(line)),
    keyOf,
  );
  return [...groups.values()].map(([first = '', ...more]) =>
    more.length === 0 ? first : `${first} (${more.length + 1} times)`,
  );
}

/** Leaves out the middle of a log that has more than `room` characters. The first fault and the last state remain. */
export function shorten(lines: readonly string[], room: number): readonly string[] {
  if (sizeOf(lines) <= room) return lines;
  const gap = '… (lines left out)';
  const first = takeFitting(lines, (room - sizeOf([gap])) / 2);
  return [...first, gap, ...takeFitting(lines.toReversed(), room - sizeOf([...first, gap])).toReversed()];
}

function takeFitting(lines: readonly string[], room: number): readonly string[] {
  let size = 0;
  return lines.filter((line) => {
    size += line.length + 1;
    return size <= room;
  });
}

/**
 * Describes the machines in at most `room` characters. The first failure gets the most, because others often follow
 * from it.
 */
export function describeCollections(collections: readonly Collection[], room: number): readonly string[] {
  const ordered = collections.toSorted((a, b) => Number(b.hasFailed) - Number(a.hasFailed));
  const shown = new Set<string>();
  const lines: string[] = [];
  for (const collection of ordered) {
    const free = room - sizeOf(lines);
    lines.push(...describeCollection(collection, collection === ordered.at(-1) ? free : free / 2, shown));
  }
  return shorten(lines, room);
}

function describeCollection(
  { after, hasFailed, machines, error }: Collection,
  room: number,
  shown: Set<string>,
): readonly string[] {
  const lines = [safeLine(`=== After ${after}${hasFailed ? ' failed' : ''}`)];
  if (error !== undefined) lines.push(safeLine(`can't list the machines: ${error}`));
  else if (machines.length === 0) lines.push('No machine was running.');
  lines.push(
    ...shorten(
      machines.map(({ id, summary }) => safeLine(`${id}: ${summary}`)),
      room / 6,
    ),
  );
  for (const topic of TOPICS) {
    const topicEnd = Math.min(room, sizeOf(lines) + room / 4);
    for (const { id, topics } of machines) {
      const heading = `--- ${id}: ${topic}`;
      const fresh = listNewLines(topics.get(topic) ?? '', shown);
      const excerpt = shorten(fresh, Math.min(MAX_EXCERPT, topicEnd - sizeOf([...lines, heading])));
      if (!excerpt.some((line) => fresh.includes(line))) continue;
      for (const line of excerpt) shown.add(keyOf(line));
      lines.push(heading, ...excerpt);
    }
  }
  return [...lines, ''];
}

function listNewLines(text: string, shown: ReadonlySet<string>): readonly string[] {
  // A key spans several lines, so the text is cleaned as a whole first.
  const lines = withoutPrivateData(printable(text))
    .split('\n')
    .map((line) => safeLine(line));
  const fresh = lines.filter((line) => line !== '' && !shown.has(keyOf(line)));
  return [...Map.groupBy(fresh, keyOf).values()].flatMap(([first]) => first ?? []);
}
