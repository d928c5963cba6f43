/** Characters that look like a space, but separate nothing in YAML or in a shell. Text from web pages has them. */
const BLANKS = /[\u0085\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000]/;
const HIDDEN = /[\u00ad\u180e\u200b-\u200f\u2028-\u202e\u2060-\u2064\ufeff]/;
const INVISIBLE = new RegExp(`${BLANKS.source}|${HIDDEN.source}`);

const NAMES: Readonly<Record<string, string>> = {
  '\u00a0': 'no-break space',
  '\u00ad': 'soft hyphen',
  '\u200b': 'zero-width space',
  '\u200e': 'left-to-right mark',
  '\u202f': 'narrow no-break space',
  '\u2028': 'line separator',
  '\u3000': 'ideographic space',
  '\ufeff': 'byte order mark',
};

/** The index of the first invisible character, other than normal spaces and line ends; -1 if there is none. */
export function findInvisibleCharacterIndex(text: string): number {
  return text.search(INVISIBLE);
}

/** Finds the first invisible character in prose, where a no-break space between words, as in `10 €`, is intended. */
export function findInvisibleIndexInProse(text: string): number {
  const inner = text.replace(/(?<=\S)[\u00a0\u202f](?=\S)|[\u200c\u200d]/g, '_');
  return findInvisibleCharacterIndex(inner);
}

/** Names an invisible character for an error message, e.g. `an invisible no-break space (U+00A0)`. */
export function characterName(character: string): string {
  const code = `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
  return `an invisible ${NAMES[character] ?? (BLANKS.test(character) ? 'space' : 'character')} (${code})`;
}

/** Quotation marks that word processors and web pages put in place of `"` and `'`. */
export const TYPOGRAPHIC_QUOTE = /[\u2018-\u201f\u00ab\u00bb\u2039\u203a]/;

/** Matches every invisible character and every typographic quotation mark. */
export const CHANGED_CHARACTERS = new RegExp(`${INVISIBLE.source}|${TYPOGRAPHIC_QUOTE.source}`, 'g');
