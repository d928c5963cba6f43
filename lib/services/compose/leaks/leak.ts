/**
 * A leak is a possibly secret file or value of this computer that a deployment would upload without the user having
 * asked for it. The steps that translate the Compose files find leaks, and `judgeLeaks` decides whether each one is an
 * error or a warning.
 */

import { formatPath } from '../../../spec/read/problems.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import type { ServiceBuild } from '../build/recipe.ts';
import { ANSWER_PREFIX, answerLine } from '../mounts/evidence/answers.ts';
import type { ComposeProblem } from '../problems.ts';
import { type TreeFields, textTree, withFields } from '../values/tree.ts';

/**
 * A possible secret, either a file or a value of this computer, that would be uploaded to the cluster. The user can
 * allow that with a line `x-everswarm NAME: send`. The `remedy` says how to avoid the upload.
 */
export interface Leak extends ComposeProblem {
  /**
   * The name to write in `x-everswarm NAME: send` to allow uploading this secret: a variable, or a path such as
   * `./.env`.
   */
  readonly name: string;
  /**
   * The service that would get the file or value. If it would get into an image, this is the service that has the
   * `build`.
   */
  readonly service: string;
  /**
   * Whether the secret would reach an image build instead of a container. It is then only reported if that image is
   * really built.
   * @default false
   */
  readonly isOfBuild?: boolean;
  /**
   * Whether the possible secret is a file. If one running service already has the file, it counts as uploaded for the
   * whole stack.
   * @default false: each service counts by itself
   */
  readonly isFile?: boolean;
  /**
   * Whether it is uncertain that a secret would leak. The user then only gets a warning, not an error, even for a new
   * stack. @default false
   */
  readonly isDoubtful?: boolean;
  /**
   * Whether an evident secret would get into an image. That is refused even if the running stack has the secret,
   * because each further image is one more copy. @default false
   */
  readonly isSecretInImage?: boolean;
  /**
   * The value that the error suggests for the line `x-everswarm NAME: …`, with which the user can allow the upload.
   * @default send
   */
  readonly answer?: 'files';
  /**
   * Whether the running service may already have this secret file or value. @default the service's Docker spec doesn't
   * tell
   */
  isIn?(running: ServiceSpec): boolean;
}

export interface JudgedLeak extends Leak {
  /**
   * Decides whether the upload of a possible secret is accepted, warned about or refused.
   * - `allowed`: an `x-everswarm` line allows the upload.
   * - `running`: the running stack has the secret already.
   * - `new`: neither is true, or the Swarm was not asked.
   */
  readonly state: 'allowed' | 'running' | 'new';
}

export function isLeakRefused({ state, isDoubtful }: JudgedLeak): boolean {
  return state === 'new' && !isDoubtful;
}

export function leakAsProblem({ place, path, value, found, remedy, name, answer }: Leak): ComposeProblem {
  const line = `add ${answerLine(name, answer ?? 'send')} at the end of the Compose file, not indented`;
  return { place, path, value, found, remedy: `${remedy}. To send it anyway, ${line}` };
}

/**
 * Adds the user's `x-everswarm NAME: send` lines, which allow uploading secrets, to the file that `everswarm config`
 * prints, because that file must be deployable too.
 */
export function withSendLines(tree: TreeFields, leaks: readonly JudgedLeak[] = []): TreeFields {
  const allowed = leaks.filter(({ state }) => state === 'allowed');
  const lines = allowed.map(({ name, place }) => [`${ANSWER_PREFIX}${name}`, textTree('send', place)]);
  return withFields(tree, Object.fromEntries(lines));
}

/**
 * Returns a warning for each possible leak of a secret that no `x-everswarm` line allows. Services that get the same
 * file share one warning.
 */
export function describeLeakWarnings(leaks: readonly JudgedLeak[] = []): readonly string[] {
  const warnings = new Map<string, string>();
  for (const leak of leaks.filter(({ state }) => state !== 'allowed')) {
    const { path, value, found, remedy } = leakAsProblem(leak);
    const subject = [formatPath(path), value].filter(Boolean).join(': ');
    const sentences = [`${subject} ${found}`, ...explainWarning(leak), `Use ${remedy}`];
    const key = JSON.stringify(leak.isFile ? [value, found, remedy] : sentences);
    if (!warnings.has(key)) warnings.set(key, sentences.join('. '));
  }
  return [...warnings.values()];
}

function explainWarning({ state, isDoubtful, isOfBuild, isSecretInImage }: JudgedLeak): readonly string[] {
  if (isDoubtful) return [];
  if (isSecretInImage) return ['`deploy` refuses to build that image'];
  if (state === 'new') return ['`deploy` refuses that, unless the stack has it already'];
  const running = '`deploy` allows that only because the running stack does the same already';
  return isOfBuild ? [running, 'For its old images, see `everswarm docs secrets`'] : [running];
}

/** A file of variables outside Git that a build gets, as the commands report it. See `BuildSettingsFile`. */
export interface ReportedBuildSettings {
  readonly build: ServiceBuild;
  readonly path: string;
  /** The file's name in a line `x-everswarm NAME: send`, such as `./apps/web/.env.production`. */
  readonly name: string;
  readonly content: Uint8Array;
  /** The variables that the build also gets through `build.args`. */
  readonly passed: readonly string[];
  readonly isInRepository: boolean;
  /** Whether the Dockerfile names the file. */
  readonly isNamed: boolean;
  /** How to make the build independent of the file, in sentences of which the first completes "Use …". */
  readonly remedy: readonly string[];
}
