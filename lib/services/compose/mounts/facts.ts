import type { RunningService } from '../local-files.ts';
import type { Fields } from '../values/tree.ts';
import type { Bind } from './binds.ts';
import type { Answers } from './evidence/answers.ts';
import type { Built } from './evidence/built.ts';
import type { Survey } from './evidence/survey.ts';
import type { Origin } from './paths.ts';

/** What decides about the mounts. */
export interface MountFacts {
  readonly stack: string;
  readonly origin: Origin;
  readonly binds: readonly Bind[];
  readonly answers: Answers;
  readonly running: readonly RunningService[];
  /** By `Source.path`. */
  readonly surveys: ReadonlyMap<string, Survey>;
  /** By service. */
  readonly built: ReadonlyMap<string, Built>;
  /** Whether a line says what happens to a service's data at a path. */
  hasLine(service: string, target: string): boolean;
  /** The Compose files. */
  readonly tree: Fields;
  /** The folders of which a build copies data that is not in Git, by `Source.path`. A new disk would start with it. */
  readonly baked: ReadonlySet<string>;
}
