import * as z from 'zod';
import type { SecretUse } from './local-files.ts';

/** Where the secrets of a deployment come from. */
export interface SecretSource {
  /**
   * The stack whose stored secrets are used, and their version. It is `undefined` if the files of this computer are
   * used.
   */
  readonly stored: { readonly of: string; readonly version: number } | undefined;
  /** The files of this computer from which the deployment takes secrets. */
  readonly local: readonly LocalSecrets[];
  /** The stored files from which the deployment takes secrets. @default none */
  readonly fromStore?: readonly LocalSecrets[];
  /**
   * The local files, such as `.env`, whose content the deployment ignores because a stored file or `--env-file` takes
   * their place. A rule compares them with the shell's variables, which direnv may have taken from them. @default none
   */
  readonly hidden?: readonly LocalSecrets[];
}

/** A file from which the Compose files take secrets. */
export interface LocalSecrets {
  readonly path: string;
  /** The file's path relative to the project's folder, under which it would be stored. */
  readonly key: string;
  readonly uses: ReadonlySet<SecretUse>;
  /** Whether `--env-file` names the file, in the command or in the project's record. */
  readonly isNamed: boolean;
  /** Whether the command itself names the file, which shows that the user means it for this very stack. */
  readonly isTyped: boolean;
  /** The file's content and facts, or `undefined` if this computer doesn't have the file. */
  readonly file: StoredFile | undefined;
  /** Whether Git tracks the file. This runs Git, so most deployments don't call it. */
  isTracked(): Promise<boolean>;
}

export interface StoredFile extends z.output<typeof FILE_FACTS> {
  readonly content: Uint8Array;
}

export const FILE_FACTS = z.object({
  /**
   * Whether the file consists of `NAME=value` lines. Only then may messages show the names before a `=`, which in
   * another file could be part of a secret.
   */
  hasVariables: z.boolean(),
  /** The local file from which the stored file was imported, if that had another name. */
  from: z.string().optional(),
  /**
   * The file's Unix permissions, and in `git` whether Git tracked or ignored it, at the time of `secrets import`. Both
   * influence what a bind mount of the file becomes, so they are stored to get the same result on every computer.
   */
  mode: z.number().default(0o600),
  git: z.enum(['tracked', 'ignored', 'new']).default('ignored'),
});
