/** What stands for a secret that has no name. */
export const HIDDEN = '***';

interface Entry {
  readonly text: string;
  readonly letters: Letters;
  shown: string;
  hasParts: boolean;
}

interface Span {
  readonly start: number;
  readonly end: number;
  readonly shown: string;
}

/** The letters and digits of a text in lower case, each with its index there. */
interface Letters {
  readonly all: string;
  readonly at: readonly number[];
}

/** So many letters and digits are not the same by chance. */
const TELLING = 12;
/** A shorter text counts only as a whole word. */
const INSIDE_WORDS = 8;
/** So many characters count before the `…` of a text that was cut. */
const BEFORE_CUT = 4;
const LETTER = /[\p{L}\p{N}]/u;

/**
 * Replaces known texts in any output. It compares a long one only by its letters and digits, so it also finds one that
 * a program has quoted, escaped, wrapped or made a name of.
 */
export class Mask {
  readonly #entries = new Map<string, Entry>();
  readonly #short: Entry[] = [];
  /** For `TELLING` letters: the entries that have them, and where. */
  readonly #index = new Map<string, Map<Entry, number>>();
  readonly #names = new Set<string>();

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  /** @param hasParts whether a long part of the text is secret by itself */
  add(text: string, shown: string, hasParts = false): void {
    if (text === '') return;
    const known = this.#entries.get(text);
    if (known?.shown === HIDDEN) known.shown = shown;
    if (known !== undefined && (known.hasParts || !hasParts)) return;
    const entry = known ?? { text, letters: lettersOf(text), shown, hasParts };
    entry.hasParts = hasParts;
    this.#entries.set(text, entry);
    const { all } = entry.letters;
    if (all.length < TELLING && known === undefined) this.#short.push(entry);
    for (let at = Math.min(all.length - TELLING, hasParts ? all.length : 0); at >= 0; at--) {
      const key = all.slice(at, at + TELLING);
      this.#index.set(key, (this.#index.get(key) ?? new Map<Entry, number>()).set(entry, at));
    }
  }

  /** Keeps a public name readable. A mask in its place would tell everybody that a password is like it. */
  spare(name: string): void {
    this.#names.add(lettersOf(name).all);
  }

  readonly hide = (text: string): string => {
    if (this.isEmpty) return text;
    const spans = [...this.#longIn(text), ...this.#shortIn(text), ...this.#cutIn(text)]
      .filter(({ start, end }) => !this.#isSpared(text.slice(start, end)))
      .sort((a, b) => a.start - b.start || b.end - a.end);
    let [result, done] = ['', 0];
    for (const { start, end, shown } of spans) {
      if (end > done) [result, done] = [result + text.slice(done, start) + shown, end];
    }
    return result + text.slice(done);
  };

  #isSpared(found: string): boolean {
    const { all } = lettersOf(found);
    return all !== '' && [...this.#names].some((name) => name.includes(all));
  }

  *#longIn(text: string): Generator<Span> {
    const { all, at } = lettersOf(text);
    const reached = new Map<Entry, number>();
    for (let from = 0; from + TELLING <= all.length; from++) {
      for (const [entry, first] of this.#index.get(all.slice(from, from + TELLING)) ?? []) {
        if (from + TELLING <= (reached.get(entry) ?? 0)) continue;
        const own = entry.letters;
        let length = TELLING;
        while (from + length < all.length && all[from + length] === own.all[first + length]) length++;
        const isWhole = length === own.all.length;
        if (!isWhole && !entry.hasParts) continue;
        reached.set(entry, from + length);
        let [start, end] = [at[from] ?? 0, (at[from + length - 1] ?? 0) + 1];
        if (!isWhole && length < 2 * TELLING && isPhrase(text.slice(start, end))) continue;
        // The signs at both ends belong to it.
        for (let it = own.at[first] ?? 0; start > 0 && text[start - 1] === entry.text[it - 1]; it--) start--;
        for (let it = own.at[first + length - 1] ?? 0; text[end] && text[end] === entry.text[it + 1]; it++) end++;
        yield { start, end, shown: isWhole ? entry.shown : HIDDEN };
      }
    }
  }

  *#shortIn(text: string): Generator<Span> {
    for (const { text: own, shown } of this.#short) {
      for (let start = text.indexOf(own); start >= 0; start = text.indexOf(own, start + own.length)) {
        const end = start + own.length;
        if (own.length >= INSIDE_WORDS || !LETTER.test(text.charAt(start - 1) + text.charAt(end)))
          yield { start, end, shown };
      }
    }
  }

  *#cutIn(text: string): Generator<Span> {
    for (const { index: end } of text.matchAll(/…/g)) {
      for (const { text: own } of [...this.#entries.values()].filter(({ hasParts }) => hasParts)) {
        const start = text.lastIndexOf(own.slice(0, BEFORE_CUT), end - 1);
        if (start >= 0 && own.startsWith(text.slice(start, end))) yield { start, end, shown: HIDDEN };
      }
    }
  }
}

/** A secret that begins with `shop-production` must not hide these words elsewhere. */
function isPhrase(text: string): boolean {
  return text.split(/[^\p{L}\p{N}]+/u).every((word) => /^([A-Z]?[a-z]{0,11}|\d{1,2})$/.test(word));
}

function lettersOf(text: string): Letters {
  let all = '';
  const at: number[] = [];
  for (let index = 0; index < text.length; index++) {
    if (!LETTER.test(text.charAt(index))) continue;
    all += text.charAt(index).toLowerCase().charAt(0);
    at.push(index);
  }
  return { all, at };
}
