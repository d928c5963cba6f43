import type { ProblemPlace } from '../read/problems.ts';
import type { CustomFlavor } from './custom-flavor.ts';

/**
 * A flavor (the user's own software for machines) that was just read from its folder. Unlike a stored flavor, it knows
 * the file and line of each template, for error messages.
 */
export interface LoadedFlavor {
  readonly flavor: CustomFlavor;
  readonly templates: readonly LocatedTemplate[];
}

/** A file, a command or an included text of a flavor, and where its author wrote it. */
export interface LocatedTemplate {
  readonly kind: 'file' | 'setup' | 'start' | 'health' | 'include';
  /**
   * What identifies the template: for a file, its path on the machine, and for an included text, the name in `{{>
   * name}}`. Empty for a command.
   */
  readonly name: string;
  readonly text: string;
  /** The place of the template's entry in `flavor.yaml`. */
  readonly declared: ProblemPlace | undefined;
  /** Converts a line and a column of the template, both counted from 1, to a place in the author's file. */
  at(line: number, column: number): ProblemPlace | undefined;
}

/**
 * Creates the function that converts a line and column of a template to a position for error messages, for a template
 * that is a file of its own.
 */
export function createFileLocator(source: string, text: string): LocatedTemplate['at'] {
  return (line, column) => ({ source, position: { line, column, text: text.split(/\r?\n/, line)[line - 1] } });
}

/**
 * Creates the function that converts a line of a command to a position in `flavor.yaml`, for error messages. Only a
 * YAML block after `|` has the same lines as the file, so any other command is located by its beginning.
 */
export function createCommandLocator(declared: ProblemPlace | undefined, file: string): LocatedTemplate['at'] {
  const position = declared?.position;
  if (position?.text?.charAt(position.column - 1) !== '|') return () => declared;
  return (number) => {
    const line = position.line + number;
    const text = file.split(/\r?\n/, line)[line - 1] ?? '';
    return { ...declared, position: { line, column: text.search(/\S|$/) + 1, text } };
  };
}
