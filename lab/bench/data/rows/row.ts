import type { Image } from '../images/images.ts';
import type { Project } from '../project.ts';

/** One way to lose data with `deploy`. */
export interface Row {
  /** Also the name of its project and stack. */
  readonly name: string;
  /** What the user does. */
  readonly what: string;
  readonly image: Image;
  play(project: Project): Promise<void>;
}
