/** The one reader of a database server's command, so that all rules recognise the same spellings. */

import { startsServer } from './programs.ts';
import { containerOf, type ServiceSpec } from './service-spec.ts';

/** What a service sets in the place of its image's `ENTRYPOINT` and `CMD`. */
export interface StartWords {
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
}

export interface ServerCommand {
  /** The server with its options. It has only options, or is empty, if the image decides which program starts. */
  readonly text: string;
  /** False if the server may only be a step of a job, as in a script that starts the server, fills it and ends. */
  readonly isMainProcess: boolean;
}

const SHELL_SCRIPT = /^\S*sh (?:-\w+ (?:pipefail )?)*?-\w{0,8}c\w{0,8} (.*)/s;
const IN_BACKGROUND = /(?<!>)&(\s|$)|--fork\b|--daemonize\b(?! no)/;

export function startWordsOf(spec: ServiceSpec): StartWords {
  const { Command, Args } = containerOf(spec);
  return { entrypoint: Command ?? [], command: Args ?? [] };
}

/** Joins a command without the script that prepares the start. It is empty if the image's command counts. */
export function joinProgramCommand({ entrypoint, command }: StartWords): string {
  return withoutEntrypoint([...entrypoint, ...command].join(' '));
}

const withoutEntrypoint = (line: string): string => line.replace(/^\S*entrypoint\S* /, '');

/** Whether a command names a database server, and doesn't leave the choice of the program to its image. */
export function namesDatabaseServer(text: string): boolean {
  return !text.startsWith('-') && startsServer(text);
}

/**
 * Finds the part of a command that starts a database server, also in a script such as `sh -c "exec redis-server"`.
 * @returns `undefined` if the command starts another program, such as a client
 */
export function findServerCommand(words: StartWords): ServerCommand | undefined {
  const line = joinProgramCommand(words);
  if (namesDatabaseServer(line)) return { text: line, isMainProcess: true };
  if (line === '' || startsServer(line)) {
    // The user's own entrypoint script may do anything with its options.
    return { text: line, isMainProcess: line === words.command.join(' ') && words.entrypoint.length === 0 };
  }
  const steps = (SHELL_SCRIPT.exec(line)?.[1] ?? '')
    .split(/;|&&|(?<!\\)\n/)
    .map((step) => step.trim())
    .filter((step) => step !== '');
  const servers = steps.flatMap((step, index) => {
    const text = withoutEntrypoint(step.replace(/^exec /, ''));
    const isLast = step.startsWith('exec ') || index === steps.length - 1;
    return namesDatabaseServer(text) ? { text, isMainProcess: isLast && !IN_BACKGROUND.test(text) } : [];
  });
  return servers.find(({ isMainProcess }) => isMainProcess) ?? servers[0];
}
