// Formats generated pages.
import { wrapAfterLead } from '../lib/cli/terminal/layout.ts';

/** Joins the parts of a page, with a newline at the end. */
export function pageOf(parts: readonly string[]): string {
  return `${parts.map(wrapped).join('\n\n')}\n`;
}

/** @param numbers how many columns at the end have numbers */
export function table(header: readonly string[], rows: readonly (readonly string[])[], numbers = 0): string {
  const line = (row: readonly string[]): string => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [
    line(header),
    line(header.map((_, index) => (index < header.length - numbers ? '---' : '--:'))),
    ...rows.map(line),
  ].join('\n');
}

const MAX_COLUMNS = 120;

/** Wraps the paragraphs and lists of a part, but never inside inline code. Tables, code and headings keep their lines. */
function wrapped(part: string): string {
  if (part.startsWith('```')) return part;
  const glued = part.replace(/`[^`\n]+`/g, (code) => code.replaceAll(' ', GLUE));
  return glued
    .split('\n')
    .flatMap((line) => {
      if (/^([|#<]|```)/.test(line)) return [line];
      const lead = line.startsWith('- ') ? '- ' : '';
      return wrapAfterLead(lead, line.slice(lead.length), MAX_COLUMNS);
    })
    .join('\n')
    .replaceAll(GLUE, ' ');
}

/** Takes the place of a space at which a line must not break. */
const GLUE = '\u00a0';
