import { stringify } from 'yaml';
import type { Mask } from '../../base/text/mask.ts';
import { plainData } from './plain.ts';
import { painter } from './style.ts';
import type { Format, Terminal } from './terminal.ts';

/** The result of a command: data for programs, and lines for people. */
export interface Result {
  readonly data: unknown;
  lines(): readonly string[];
}

export function print(
  { terminal, format, mask }: { readonly terminal: Terminal; readonly format: Format; readonly mask?: Mask },
  { data, lines }: Result,
): void {
  for (const line of linesOf(format, () => plainData(data, mask?.hide), lines)) terminal.out(line);
}

export function printWarnings({ terminal }: { readonly terminal: Terminal }, warnings: readonly string[]): void {
  for (const warning of warnings) {
    const [first, ...further] = warning.split('\n');
    terminal.note(`${painter(terminal.noteColor)('busy', 'warning:')} ${first}`);
    for (const line of further) terminal.note(`  ${line}`);
  }
}

function linesOf(format: Format, data: () => unknown, lines: Result['lines']): readonly string[] {
  switch (format) {
    case 'table':
      return lines();
    case 'json':
      return JSON.stringify(data(), undefined, 2).split('\n');
    case 'yaml':
      return stringify(data(), { lineWidth: 0 }).trimEnd().split('\n');
  }
}
