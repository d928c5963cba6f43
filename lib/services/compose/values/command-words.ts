/** The words of a command line, or why it can't be split. */
export type CommandWords = { readonly words: readonly string[] } | { readonly found: string; readonly remedy: string };

const WORD = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+/sy;
const QUOTED = /\\(.)|'([^']*)'|"((?:[^"\\]|\\.)*)"/gs;
/**
 * Matches the parts of a command that only a shell understands, if they stand outside quotes: `&&`, `|`, `> file`,
 * `$NAME`, or a semicolon at the end of a word.
 */
const FOR_SHELLS = /^(?:&&?|\|\|?|\d?[<>].*)$|;$|\$[\w{(].*/;

/** Splits a command line into words as a shell does, and refuses what needs a real shell. */
export function splitCommandWords(line: string): CommandWords {
  const words: string[] = [];
  let rest = line.trim();
  while (rest !== '') {
    WORD.lastIndex = 0;
    const [raw = ''] = WORD.exec(rest) ?? [];
    rest = rest.slice(raw.length);
    if (/^\S/.test(rest))
      return { found: 'has a quote or a backslash without its end', remedy: 'both quotes, or none' };
    const [special] = FOR_SHELLS.exec(raw.replace(QUOTED, '_')) ?? [];
    if (special !== undefined) {
      return { found: `contains ${special}, which only a shell understands`, remedy: "a shell: sh -c '…'" };
    }
    words.push(removeQuotes(raw));
    rest = rest.trimStart();
  }
  return (words[0] ?? '') === '' ? { found: 'has no command', remedy: 'a command such as ./migrate' } : { words };
}

/** Splits a command line that is only shown, and never run. It may have references to variables. */
export function splitShownCommand(line: string): readonly string[] {
  return (line.match(new RegExp(WORD, 'gs')) ?? []).map(removeQuotes);
}

function removeQuotes(word: string): string {
  return word.replace(QUOTED, (_, one, single, double) => one ?? single ?? removeEscapes(double));
}

/**
 * Removes the backslashes from a text that stood in double quotes. As in a shell, a backslash only escapes a quote, a
 * backslash, a dollar sign or a backtick there.
 */
function removeEscapes(text: string): string {
  return text.replace(/\\(["\\$`])/g, '$1');
}
