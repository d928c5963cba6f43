import * as z from 'zod';
import type { SecretUse } from './local-files.ts';

/** Where the secrets of a deployment come from. */
export interface SecretSource {
  /** `undefined` if the files of this computer count. */
  readonly stored: { readonly of: string; readonly version: number } | undefined;
  /** The files of this computer that count. */
  readonly local: readonly LocalSecrets[];
}

/** A file from which the Compose files take secrets. */
export interface LocalSecrets {
  readonly path: string;
  readonly key: string;
  readonly uses: ReadonlySet<SecretUse>;
  /** By `--env-file`. */
  readonly isNamed: boolean;
  /** `undefined` if this computer lacks it. */
  readonly file: StoredFile | undefined;
  /** It asks Git, so most deployments don't call it. */
  isTracked(): Promise<boolean>;
}

export interface StoredFile extends z.output<typeof FILE_FACTS> {
  readonly content: Uint8Array;
}

export const FILE_FACTS = z.object({
  /** Whether its lines are variables. Only then may people see its words before a `=`. */
  hasVariables: z.boolean(),
  /** The local file that it was imported from, if that has another name. */
  from: z.string().optional(),
  /** As it was when it was imported. With them, a mount of it means the same on every computer. */
  mode: z.number().default(0o600),
  git: z.enum(['tracked', 'ignored', 'new']).default('ignored'),
});
