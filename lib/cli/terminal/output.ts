import { stringify } from 'yaml';
import { plainData } from './plain.ts';
import { painter } from './style.ts';
import type { Format, Terminal } from './terminal.ts';

/** The result of a command: data for programs, and lines for people. */
export interface Result {
  readonly data: unknown;
  lines(): readonly string[];
}

export function print(
  { terminal, format }: { readonly terminal: Terminal; readonly format: Format },
  { data, lines }: Result,
): void {
  for (const line of linesOf(format, data, lines)) terminal.out(line);
}

export function printWarnings({ terminal }: { readonly terminal: Terminal }, warnings: readonly string[]): void {
  for (const warning of warnings) {
    const [first, ...further] = warning.split('\n');
    terminal.note(`${painter(terminal.noteColor)('busy', 'warning:')} ${first}`);
    for (const line of further) terminal.note(`  ${line}`);
  }
}

function linesOf(format: Format, data: unknown, lines: Result['lines']): readonly string[] {
  switch (format) {
    case 'table':
      return lines();
    case 'json':
      return JSON.stringify(plainData(data), undefined, 2).split('\n');
    case 'yaml':
      return stringify(plainData(data), { lineWidth: 0 }).trimEnd().split('\n');
  }
}
