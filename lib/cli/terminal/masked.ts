import type { Mask } from '../../base/text/mask.ts';
import { type OutputFormat, type Terminal, withOutput } from './terminal.ts';

export interface MaskedTerminal extends Terminal {
  /** Masks all lines that `print` writes as one text, because a secret may be wrapped over two lines. */
  together<T>(print: () => T): T;
}

/**
 * Wraps a terminal so that it hides the secrets that the command has learned, in whichever message they appear.
 * @param format JSON and YAML are not masked here. `print` masks their values, so that their syntax stays valid
 */
export function masked(terminal: Terminal, mask: Mask, format: OutputFormat): MaskedTerminal {
  let isBuffering = false;
  let buffered: { readonly to: 'out' | 'note'; readonly lines: string[] } | undefined;
  const flush = (): void => {
    if (buffered === undefined) return;
    const { to, lines } = buffered;
    buffered = undefined;
    // The buffered lines are masked as one text, and then split into lines again. NUL separates them instead of a line
    // break, because a buffered line can itself contain line breaks.
    const text = lines.map((line) => line.replaceAll('\0', '\ufffd')).join('\0');
    for (const line of mask.hide(text).split('\0')) terminal[to](line);
  };
  const writer = (to: 'out' | 'note') => (line: string) => {
    if (buffered?.to !== to) flush();
    if (mask.isEmpty || (to === 'out' && format !== 'table')) return terminal[to](line);
    buffered ??= { to, lines: [] };
    buffered.lines.push(line);
    if (!isBuffering) flush();
  };
  const ask: Terminal['ask'] = (question, isSecret) => terminal.ask(mask.hide(question), isSecret);
  return Object.assign(withOutput(terminal, { out: writer('out'), note: writer('note'), ask }), {
    together<T>(print: () => T): T {
      isBuffering = true;
      try {
        return print();
      } finally {
        isBuffering = false;
        flush();
      }
    },
  });
}
