import { gunzipSync, gzipSync } from 'node:zlib';
import type { Dice } from '../dice.ts';

/** Run Command cuts the output after this many characters. */
const LONGEST = 24_000;
/** How packed lists begin, in base64. */
const PACKED = /H4sI[\w+/]+=*/;
/** A text in quotes, or a word or number. */
const TOKEN = /"[^"\n]*"|[\w.+/=-]+/g;
const WORDS = ['null', 'true', '__proto__', 'constructor', 'toString', '', '\0', '\ud800', '\u001b[2J', '{{a}}', '$&'];

/**
 * Changes an answer of any document in a few places, also inside its packed lists. Most of it stays right, so that it
 * gets past the first checks of its parser.
 */
export function invented(answer: string, dice: Dice): string {
  let text = answer;
  do text = mutated(text, dice).slice(0, LONGEST);
  while (dice.chance(0.3));
  return text;
}

function mutated(text: string, dice: Dice): string {
  if (PACKED.test(text) && dice.chance(0.7)) return text.replace(PACKED, (packed) => repacked(packed, dice));
  const token = dice.pick([...text.matchAll(TOKEN)]);
  if (token !== undefined && dice.chance(0.6)) {
    const other = /^\d/.test(token[0]) && dice.chance(0.7) ? number(dice) : value(dice);
    return text.slice(0, token.index) + other + text.slice(token.index + token[0].length);
  }
  const lines = text.split('\n');
  const at = Math.floor(dice.random() * lines.length);
  const line = lines[at] ?? '';
  const instead = oneOf<readonly string[]>(dice, [
    () => [],
    () => Array(size(dice, 300)).fill(line),
    () => [line.slice(0, size(dice, line.length))],
    () => [`${line.split(' ')[0]} ${value(dice)}`],
    () => [line, `${dice.pick(['node', 'info', 'disks', 'volumes', 'services', ...WORDS])} ${value(dice)}`],
    () => [line, dice.pick(lines) ?? ''],
  ]);
  return lines.toSpliced(at, 1, ...instead).join('\n');
}

function repacked(packed: string, dice: Dice): string {
  try {
    return pack(mutated(gunzipSync(Buffer.from(packed, 'base64')).toString().slice(0, LONGEST), dice));
  } catch {
    // An earlier change has cut the list.
    return packed;
  }
}

const pack = (text: string) => gzipSync(text).toString('base64');

/** JSON, or nearly so. */
function value(dice: Dice): string {
  const word = () => dice.pick(WORDS) ?? '';
  const nested = (open: string, close: string) => {
    const depth = size(dice, 22_000 / (open + close).length);
    return `${open.repeat(depth)}0${close.repeat(depth)}`;
  };
  return oneOf(dice, [
    word,
    () => number(dice),
    () => JSON.stringify(word()),
    () => JSON.stringify(String.fromCodePoint(size(dice, 0x1ffff)).repeat(size(dice, 10_000))),
    () => `[${value(dice)},${value(dice)}]`,
    () => `{${JSON.stringify(word())}:${value(dice)}}`,
    () => nested('[', ']'),
    () => nested('{"a":', '}'),
    () => pack(`total 1\n${value(dice)}`.repeat(size(dice, 100))),
  ]);
}

function number(dice: Dice): string {
  const sign = dice.chance(0.2) ? '-' : '';
  return oneOf(dice, [
    () => sign + '9'.repeat(size(dice, 20)),
    () => sign + '9'.repeat(size(dice, 400)),
    () => `1e${sign}${size(dice, 400)}`,
    () => `${sign}0.${'0'.repeat(size(dice, 200))}1`,
    () => sign + dice.pick([0, 2 ** 31, 2 ** 53 - 1, 2 ** 53, Number.NaN, Infinity]),
  ]);
}

/** Each order of magnitude is as likely as any other, but the most is likelier. */
function size(dice: Dice, most: number): number {
  return Math.floor(dice.chance(0.25) ? most : most ** dice.random());
}

function oneOf<T>(dice: Dice, ways: readonly [() => T, ...(() => T)[]]): T {
  return (dice.pick(ways) ?? ways[0])();
}
