import type { Service } from '../docker/service-spec.ts';
import type { ComposeOptions } from './compose-options.ts';

/** What the rules in `rules/accidents` must know about a deployment, besides its Compose files and its stack. */
export interface SettingFacts {
  readonly files: ChosenFiles;
  /** Set if the checkout is behind the commit that the stack runs. */
  readonly olderCommit: OlderCommit | undefined;
  /** The keys of the local files of secrets that Git doesn't track. Git is asked only if a rule depends on it. */
  readonly untracked: ReadonlySet<string>;
  /** The variables and files that earlier versions of the stored secrets had, and that the newest version lacks. */
  readonly removedSecrets: ReadonlySet<string>;
  /** The services of the other stacks that may come from the same files of secrets. */
  readonly siblings: readonly Service[];
}

/** The options of a deployment, with paths that are the same in each clone, and from each folder of a clone. */
export interface ChosenFiles {
  readonly options: ComposeOptions;
  /** Turns such a path into one that starts in the folder in which the command runs. */
  toLocalPath(path: string): string;
  /** Whether the command names its Compose files, or `cdk.json` records them for this very stack. */
  readonly meansComposeFiles: boolean;
  /** Whether the command names its env files, or `cdk.json` records the files of this very stack. */
  readonly meansEnvFiles: boolean;
}

export interface OlderCommit {
  readonly commit: string;
  readonly running: string;
  /** The number of the release that has deployed the running commit. */
  readonly release: number;
  /** How many commits the checkout lacks. It is `undefined` if the checkout's Git doesn't have those commits. */
  readonly behind: number | undefined;
}
