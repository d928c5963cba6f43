import type { RegistryLogin } from '../../aws/ecr.ts';
import type { Variables } from '../compose/variables/use.ts';

/** A run of `docker buildx build`. */
export interface BuildCall {
  /** All but `buildx build` and `--metadata-file`. */
  readonly words: readonly string[];
  /** The working directory. */
  readonly folder: string;
  readonly input: string;
  /** In addition to the user's. Other programs can read a command line, but not these. */
  readonly variables: Variables;
  /** Gets each line of Docker's output. @default Docker writes to standard error */
  readonly show?: (line: string) => void;
}

export type BuildOutcome =
  | { readonly kind: 'done' /** JSON, or empty. */; readonly metadata: string }
  | { readonly kind: 'failed' | 'interrupted' };

/** The user's own Docker. */
export interface LocalDocker {
  /** Runs a short command. @returns `undefined` if Docker is not installed */
  ask(words: readonly string[]): Promise<{ readonly code: number; readonly output: string } | undefined>;
  /** Shows the progress on standard error. Only this build knows the login. The signal ends it. */
  build(call: BuildCall, login: RegistryLogin, signal?: AbortSignal): Promise<BuildOutcome>;
}
