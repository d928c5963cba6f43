import type { StartWords } from '../../docker/server-command.ts';
import { splitShownCommand } from './command-words.ts';
import { fieldAt, type Tree, textOf, textsOf } from './tree.ts';

/** Reads a Compose service's `entrypoint` and `command`, each of which may be a list or one line with quotes. */
export function readStartWords(service: Tree | undefined): StartWords {
  const read = (name: string): readonly string[] => {
    const field = fieldAt(service, name);
    const line = textOf(field);
    return line === undefined ? textsOf(field) : splitShownCommand(line);
  };
  return { entrypoint: read('entrypoint'), command: read('command') };
}
