import type { ComposeProblem } from '../../problems.ts';
import { type FilePlace, fieldAt, type TreeFields, textOf } from '../../values/tree.ts';
import { locateMountSource, normalizeMountPath, type PathOrigin } from '../paths.ts';

/**
 * The start of the top-level Compose keys with which the user tells `deploy` what to do with a path, as in `x-everswarm
 * ./data: volume`. `docker compose` ignores each key that begins with `x-`.
 */
export const ANSWER_PREFIX = 'x-everswarm ';

const MEANINGS = {
  volume: 'for a lasting volume that starts without these files',
  files: 'to send a read-only copy',
  writable: 'for a lasting volume that starts with the files that Git tracks',
  both: 'for a lasting volume below the files that Git tracks',
  skip: 'to leave the mount out',
  machine: "for that path on the task's machine",
} as const;
export type MountAnswer = keyof typeof MEANINGS;
const ANSWERS = Object.keys(MEANINGS) as readonly MountAnswer[];

/**
 * The value in `x-everswarm NAME: send`. It is not a kind of mount: it allows uploading a file or variable that
 * `deploy` would refuse as a possible secret.
 */
const SEND = 'send';

/** What the user's `x-everswarm PATH: ANSWER` lines say about paths of this computer or of the machines. */
export interface MountAnswers {
  /**
   * The value (answer) of each `x-everswarm PATH: …` line, such as `volume` or `skip`, by the path, such as `./data`.
   */
  readonly given: ReadonlyMap<
    string,
    { readonly answer: MountAnswer; readonly key: string; readonly place: FilePlace }
  >;
  /**
   * The paths and variables that `x-everswarm NAME: send` lines allow to be uploaded. A name that can be both is listed
   * in both forms.
   */
  readonly sent: ReadonlySet<string>;
  readonly problems: readonly ComposeProblem[];
}

/** Reads the service and the container path from a key such as `x-everswarm db:/data`. */
export function parseContainerPathKey(key: string, tree: TreeFields): { service: string; target: string } | undefined {
  const rest = key.startsWith(ANSWER_PREFIX) ? key.slice(ANSWER_PREFIX.length).trim() : '';
  const [, service, target] = /^(\w[\w.-]*):(\/.+)$/.exec(rest) ?? [];
  if (service === undefined || target === undefined) return undefined;
  const isDrive = service.length === 1 && fieldAt(tree, 'services', service) === undefined;
  return isDrive ? undefined : { service, target: normalizeMountPath(target) };
}

/**
 * Whether a top-level key is an `x-everswarm` line about the source of a mount, such as `x-everswarm ./data`, and not
 * about a path in a container, such as `x-everswarm db:/data`.
 */
export function isAboutSource(key: string, tree: TreeFields): boolean {
  return key.startsWith(ANSWER_PREFIX) && parseContainerPathKey(key, tree) === undefined;
}

/**
 * Returns the variable's name from a top-level line such as `x-everswarm AWS_SECRET_ACCESS_KEY: send`, with which the
 * user allows uploading that variable. Returns `undefined` if the line's value isn't `send`, or if its name can't be
 * that of a variable.
 */
export function parseSentVariable(key: string, tree: TreeFields): string | undefined {
  const rest = key.slice(ANSWER_PREFIX.length).trim();
  return textOf(tree.fields.get(key)) === SEND && /^[A-Za-z_]\w*$/.test(rest) ? rest : undefined;
}

export function readMountAnswers(tree: TreeFields, origin: PathOrigin): MountAnswers {
  const answersByPath = new Map<string, { answer: MountAnswer; key: string; place: FilePlace }>();
  const allowedUploads = new Set<string>();
  const problems: ComposeProblem[] = [];
  for (const [key, value] of tree.fields) {
    if (!isAboutSource(key, tree)) continue;
    const { place } = value;
    const answer = ANSWERS.find((knownAnswer) => knownAnswer === textOf(value));
    const { name } = locateMountSource(key.slice(ANSWER_PREFIX.length).trim(), origin);
    if (answer !== undefined) answersByPath.set(name, { answer, key, place });
    else if (textOf(value) === SEND) allowedUploads.add(name).add(parseSentVariable(key, tree) ?? name);
    else {
      const remedy = 'volume, files, writable, both, skip, machine or send';
      problems.push({ place, path: [key], value: textOf(value), found: 'is not a kind of mount', remedy });
    }
  }
  return { given: answersByPath, sent: allowedUploads, problems };
}

/** Formats an `x-everswarm` line for the user to paste, in backticks. */
export function answerLine(name: string, answer: MountAnswer | typeof SEND): string {
  return `\`${formatAnswerLine(name, answer)}\``;
}

export function formatAnswerLine(name: string, answer: MountAnswer | typeof SEND): string {
  const key = `${ANSWER_PREFIX}${name}`;
  return `${/^([\w ./~-]|:\/)*[\w./~-]$/.test(key) ? key : JSON.stringify(key)}: ${answer}`;
}

/**
 * Writes the part of a refusal that tells the user which lines to choose from for the Compose file, such as
 * `x-everswarm PATH: skip`, and what each line does with the mounted path.
 */
export function offerAnswerLines(name: string, answers: readonly MountAnswer[]): string {
  const lines = answers.map((answer) => `${answerLine(name, answer)} ${MEANINGS[answer]}`);
  return `one more line at the end of the file, not indented: ${lines.join(', or ')}`;
}
