import type { RunningService } from '../local-files.ts';
import type { TreeFields } from '../values/tree.ts';
import type { BindMount } from './binds.ts';
import type { MountAnswers } from './evidence/answers.ts';
import type { BuildEvidence } from './evidence/built.ts';
import type { SourceSurvey } from './evidence/survey.ts';
import type { PathOrigin } from './paths.ts';

/** What decides about the mounts. */
export interface MountFacts {
  readonly stack: string;
  readonly origin: PathOrigin;
  readonly binds: readonly BindMount[];
  readonly answers: MountAnswers;
  readonly running: readonly RunningService[];
  /** By `MountSource.path`. */
  readonly surveys: ReadonlyMap<string, SourceSurvey>;
  /** By service. */
  readonly built: ReadonlyMap<string, BuildEvidence>;
  /** Whether a line says what happens to a service's data at a path. @param answer @default any */
  hasLine(service: string, target: string, answer?: 'volume'): boolean;
  /** As in `LocalFiles`. */
  readonly keptVolumes: readonly string[];
  /** The Compose files. */
  readonly tree: TreeFields;
  /**
   * The folders of which a build copies data that is not in Git, by `MountSource.path`. A new disk would start with it.
   */
  readonly baked: ReadonlySet<string>;
}
