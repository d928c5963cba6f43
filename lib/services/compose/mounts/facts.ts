import type { RunningService } from '../local-files.ts';
import type { TreeFields } from '../values/tree.ts';
import type { BindMount } from './binds.ts';
import type { MountAnswers } from './evidence/answers.ts';
import type { BuildEvidence } from './evidence/built.ts';
import type { SourceSurvey } from './evidence/survey.ts';
import type { PathOrigin } from './paths.ts';

/** The facts that decide what each mount becomes. */
export interface MountFacts {
  readonly stack: string;
  readonly origin: PathOrigin;
  readonly binds: readonly BindMount[];
  readonly answers: MountAnswers;
  readonly running: readonly RunningService[];
  /** The files that this computer has behind each bind mount, by the mounted absolute path. */
  readonly surveys: ReadonlyMap<string, SourceSurvey>;
  /**
   * The build context and the parsed Dockerfile of each built service that mounts a local path, by the service's name.
   */
  readonly built: ReadonlyMap<string, BuildEvidence>;
  /**
   * Whether the user has written a line `x-everswarm SERVICE:PATH: …` for this container path or a folder above it.
   * @param answer the line's value; by default, any value
   */
  hasLine(service: string, target: string, answer?: 'volume'): boolean;
  /** The volumes of folders for logs or caches that already have a disk or a backup. */
  readonly keptVolumes: readonly string[];
  /** The Compose files. */
  readonly tree: TreeFields;
  /**
   * The absolute paths of the mounted folders from which a Dockerfile copies (bakes) data that is not in Git into the
   * image. A new disk would start with that data.
   */
  readonly baked: ReadonlySet<string>;
  /** The absolute paths of the usual folders for uploads, such as `public/uploads`, inside mounted folders. */
  readonly uploadFolders: readonly string[];
}
