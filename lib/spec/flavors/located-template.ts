import type { ProblemPlace } from '../read/problems.ts';
import type { CustomFlavor } from './custom-flavor.ts';

/** A flavor that was just read from its folder. A stored one has lost the places of its texts. */
export interface LoadedFlavor {
  readonly flavor: CustomFlavor;
  readonly templates: readonly LocatedTemplate[];
}

/** A file, a command or an included text of a flavor, and where its author wrote it. */
export interface LocatedTemplate {
  readonly kind: 'file' | 'setup' | 'start' | 'health' | 'include';
  /** The path on the machine, or the name in `{{> name}}`; empty for commands. */
  readonly name: string;
  readonly text: string;
  /** Its entry in `flavor.yaml`. */
  readonly declared: ProblemPlace | undefined;
  /** @param line in the text, from 1 @param column from 1 */
  at(line: number, column: number): ProblemPlace | undefined;
}

/** For a text that is a file of its own. */
export function placesIn(source: string, text: string): LocatedTemplate['at'] {
  return (line, column) => ({ source, position: { line, column, text: text.split(/\r?\n/, line)[line - 1] } });
}

/** For a command in `flavor.yaml`. Only the lines of a text after `|` are those of the file. */
export function placesBelow(declared: ProblemPlace | undefined, file: string): LocatedTemplate['at'] {
  const position = declared?.position;
  if (position?.text?.charAt(position.column - 1) !== '|') return () => declared;
  return (number) => {
    const line = position.line + number;
    const text = file.split(/\r?\n/, line)[line - 1] ?? '';
    return { ...declared, position: { line, column: text.search(/\S|$/) + 1, text } };
  };
}
