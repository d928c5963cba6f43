import type { Note } from '../../base/text/remarks.ts';
import type { Milliseconds } from '../../base/time.ts';
import type { Bundle } from '../compose/bundle.ts';
import type { ProjectOptions } from '../compose/read/project.ts';
import type { AccessOptions } from './plan-input.ts';
import type { AwsCredentials } from './tools.ts';

export interface WaitOptions {
  /** Whether to wait for the result. A command always waits for the services that other services depend on. */
  readonly waits: boolean;
  readonly timeout: Milliseconds;
  /**
   * The user has passed `--timeout`. Only then does the timeout abort a release step (a command such as a migration),
   * include the time in which old tasks stop, and cover all stages of a release together instead of each stage.
   */
  readonly isStrict: boolean;
}

export interface DeployOptions extends SourceOptions, WaitOptions, AccessOptions {
  /** True builds every service with sources, and false none. `undefined` builds those whose image no registry has. */
  readonly build: boolean | undefined;
  /** Removes the services that are no longer in the files. */
  readonly prune: boolean;
  /** The volumes that `--skip` names: the person agrees to do without their data. */
  readonly skip: readonly string[];
  /**
   * The services whose migration or `everswarm.release` command runs again although the service doesn't change.
   * @default none
   */
  readonly rerun?: readonly string[] | undefined;
  /** Whether to roll the stack back if this release fails. */
  readonly undoes: boolean;
  /** The command only shows the plan. It builds nothing, takes no lock and changes nothing. @default false */
  readonly isDryRun?: boolean;
  /** The Git commit of the project, for the list of releases. */
  readonly commit: string | undefined;
  /** What Git says about `commit`. It is asked while the command connects. @default only the short ID is known */
  readonly commitDetails?: Promise<CommitDetails | undefined> | undefined;
  /** Counts by how many commits the project's checkout is behind another commit. @default that is unknown */
  readonly countCommitsBehind?: ((commit: string) => Promise<number | undefined>) | undefined;
  /** The short IDs of the last commits before `commit`. Git is asked while the command connects. @default unknown */
  readonly ancestors?: Promise<readonly string[]> | undefined;
}

export interface CommitDetails {
  /** The commit's full ID. */
  readonly id: string;
  readonly subject: string;
  /** The absolute paths of the files that Git neither tracks nor ignores. */
  readonly untracked: readonly string[];
}

/** The project in whose folder a command runs, which gives `deploy --from` the secrets that the store lacks. */
export interface LocalProject extends Pick<ProjectOptions, 'read' | 'marksOf'> {
  /** The folder with `cdk.json` or `.git`, or else the working directory. */
  readonly root: string;
}

export interface SourceOptions {
  readonly files: ComposeFiles;
  /** The stack whose stored secrets are used. @default the deployed stack's own secrets, if it has any */
  readonly secretsOf?: string | undefined;
}

/** The Compose files that a person has chosen, and how to read them. */
export interface ComposeFiles extends ProjectOptions {
  /**
   * Why these Compose files are read: the command names them with `-f`, or `cdk.json` records them for this very stack.
   * `default` is everything else: a default name, COMPOSE_FILE, or the record of the project's first stack.
   * @default 'default'
   */
  readonly chosenBy?: 'option' | 'ownRecord' | 'default';
  /** Notes that tell the person how the files were chosen. @default none */
  readonly notes?: readonly Note[];
  /** The credentials that sign the command's requests. @default the keys in `environment`, unless it names a profile */
  credentials?(): Promise<AwsCredentials | undefined>;
  /**
   * Adds to the translated Compose files (the bundle) whether their secrets came from this computer or from Secrets
   * Manager. @default the bundle doesn't say
   */
  withSource?(bundle: Bundle): Promise<Bundle>;
}
