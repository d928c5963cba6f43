import { table, wrapAfterLead, wrapList } from '../terminal/layout.ts';
import { type Paint, widthOf } from '../terminal/style.ts';

/** Takes the place of a space at which a line must not break. */
const NON_BREAKING_SPACE = '\u00a0';

interface Options {
  readonly paint: Paint;
  /** The terminal's width, or `undefined` for a pipe, in which lines are not wrapped. */
  readonly columns: number | undefined;
}

/** Matches a line that ends a paragraph: a heading, a table row, a code fence, a list item or an empty line. */
const BLOCK = /^(#+ |\s*(\||```|<!--|- |\d+\. )|$)/;

/** Formats a section of the manual for a terminal. Understands the Markdown that the manual uses, and no other. */
export function renderMarkdown(markdown: string, options: Options): readonly string[] {
  const lines = markdown.split('\n');
  const out: string[] = [];
  for (let line = lines.shift(); line !== undefined; line = lines.shift()) {
    const takeLinesWhile = (isMore: (next: string) => boolean): string[] => {
      const end = lines.findIndex((next) => !isMore(next));
      return lines.splice(0, end === -1 ? lines.length : end);
    };
    if (/^\s*<!--/.test(line)) continue;
    else if (/^\s*```/.test(line)) {
      out.push(...takeLinesWhile((next) => !/^\s*```/.test(next)).map((code) => `    ${code}`.trimEnd()));
      lines.shift();
    } else if (line.startsWith('|'))
      out.push(...renderTable([line, ...takeLinesWhile((next) => next.startsWith('|'))], options));
    else if (line.startsWith('#')) out.push(options.paint('strong', plainText(line.replace(/^#+ /, ''))));
    else {
      const [, lead = '', text = ''] = /^(\s*(?:- |\d+\. )?)(.*)$/.exec(line) ?? [];
      const paragraph = [text, ...(line === '' ? [] : takeLinesWhile((next) => !BLOCK.test(next)))].map((part) =>
        part.trim(),
      );
      out.push(...wrapAfterLead(lead, renderInline(paragraph.join(' '), options.paint), options.columns));
    }
  }
  return out
    .map((line) => line.replaceAll(NON_BREAKING_SPACE, ' '))
    .filter((line, index) => line !== '' || out[index - 1] !== '');
}

function renderTable(lines: readonly string[], { paint, columns }: Options): readonly string[] {
  const rows = lines.map((line) => {
    const cells = line.replace(/^\||\|$/g, '').split(/(?<!\\)\|/);
    return cells.map((cell) => renderInline(cell.trim().replaceAll('\\|', '|'), paint));
  });
  const [header = [], , ...body] = rows;
  const tableLines = table(header, body, '  ');
  if (columns === undefined || tableLines.every((line) => widthOf(line) <= columns)) return tableLines;
  return wrapList(
    body.map(([lead = '', ...rest]) => ({ lead, text: rest.filter((cell) => cell !== '').join('; ') })),
    columns,
  );
}

/**
 * Formats inline Markdown. Code gets non-breaking spaces, so that it stays in one line. Bold text is coloured word by
 * word, because a line can break between the words.
 */
function renderInline(text: string, paint: Paint): string {
  const bold = (_: string, words: string): string => words.replaceAll(/[^ ]+/g, (word) => paint('strong', word));
  return withoutLinks(text)
    .replaceAll(/`[^`]+`/g, (code) => code.replaceAll(' ', NON_BREAKING_SPACE))
    .replaceAll(/\*\*(.+?)\*\*/g, bold);
}

export function plainText(text: string): string {
  return withoutLinks(text).replaceAll('**', '');
}

function withoutLinks(text: string): string {
  return text.replaceAll(/!?\[((?:[^[\]]|\[[^\]]*\])*)\](?:\([^)]*\)|\[[^\]]*\])/g, '$1');
}
