import { posix } from 'node:path';
import { answerLine } from '../evidence/answers.ts';
import { isNamedLikeFile } from '../hints.ts';
import type { DeployedMount } from '../labels.ts';
import { pathBelow } from '../paths.ts';

/** Matches the errors that programs print when they write to a mounted config, rename over it, or unpack over it. */
const WRITE_ERROR = /read-only file ?system|resource busy|\bE(ROFS|BUSY)\b|is not writable|Cannot open: File exists/i;

/**
 * Names the mount that a task has failed to write to, and the remedy.
 * @param mounts the mounts that the service's labels record
 * @param lines the task's last lines of output
 */
export function whyReadOnly(mounts: readonly DeployedMount[], lines: readonly string[]): string | undefined {
  const errors = lines.filter((line) => WRITE_ERROR.test(line));
  const copies = mounts.filter(({ kind }) => kind === 'files' || kind === 'both');
  const longestFirst = copies.toSorted((a, b) => b.target.length - a.target.length);
  const paths = errors.flatMap((line) => line.match(/[\w.-]*\/[\w./-]*/g) ?? []);
  const findMentionedMount = (part: (target: string) => string) =>
    longestFirst.find(({ target }) => paths.some((path) => pathBelow(part(target), path) !== undefined));
  // Checks whether an error names no absolute path, as that of `chown` in the working directory doesn't. The mount that
  // the task failed to write to must then be guessed.
  const isVague = errors.some((line) => !/(^|[\s'"‘])\/\w/.test(line));
  const mount =
    findMentionedMount((target) => target) ??
    findMentionedMount((target) => `./${posix.basename(target)}`) ??
    (isVague ? (copies.find(({ kind }) => kind === 'both') ?? copies[0]) : undefined);
  if (mount === undefined) return undefined;
  const { name, target } = mount;
  if (isNamedLikeFile(target) || isNamedLikeFile(name)) {
    const line = answerLine('./FOLDER', 'writable');
    return `${target} is a read-only copy of ${name}. To let the program change it, mount its folder, and add the line ${line}.`;
  }
  const line = answerLine(name, 'writable');
  return `The files from ${name} are read-only in ${target}. To let the program change them, add the line ${line}.`;
}
