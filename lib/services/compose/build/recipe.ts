import type { Note } from '../../../base/text/remarks.ts';
import type { ComposeProblem } from '../problems.ts';
import type { FilePlace } from '../values/tree.ts';

export type NameValuePairs = readonly (readonly [name: string, value: string])[];

export type BuildSecret = { readonly id: string } & ({ readonly file: string } | { readonly content: string });

/** Everything that determines an image. It is plain JSON without file positions, so that equal builds can be found. */
export interface BuildRecipe {
  /** The build context, as an absolute path on this computer or as a URL. */
  readonly context: string;
  /**
   * The Dockerfile's path, which is absolute unless the context is a URL. It is `undefined` for Docker's default, and
   * with `inline`.
   */
  readonly dockerfile: string | undefined;
  /** The text of `dockerfile_inline`. */
  readonly inline: string | undefined;
  /** The build's arguments. Their values may be secrets. */
  readonly args: NameValuePairs;
  readonly secrets: readonly BuildSecret[];
  /** The entries of `additional_contexts` that are absolute paths or URLs. */
  readonly contexts: NameValuePairs;
  /** The entries of `additional_contexts` that name another service, whose image is therefore built first. */
  readonly bases: NameValuePairs;
  readonly cacheTo: readonly string[];
  /** The entries of `build.platforms`. An empty list allows all platforms. */
  readonly platforms: readonly string[];
  /** The other options of `docker buildx build`, each as `--name=value` or `--name`. */
  readonly options: readonly string[];
}

/** How a service gets its image from sources. */
export interface ServiceBuild {
  /** The service that has the `build`. That is another service if this one only uses the same `image`. */
  readonly owner: string;
  readonly place: FilePlace;
  /** The project's folder, in which `docker buildx build` runs, so that relative paths in its options start there. */
  readonly folder: string;
  readonly recipe: BuildRecipe;
  /** The `image` in the files, which a registry may have. `undefined` if only a build gives the image. */
  readonly image: string | undefined;
  /** The mistakes below `build`. They are reported only if the image is built. */
  readonly problems: readonly ComposeProblem[];
  readonly notes: readonly Note[];
}

/** Whether Docker fetches this context itself. Source: github.com/docker/buildx, `util/urlutil` */
export function isRemote(context: string): boolean {
  return /^([a-z][a-z0-9+-]+:\/\/|[\w.-]+@[\w.-]+:|github\.com\/)/i.test(context);
}

/** Joins fields for an option that buildx reads as a line of CSV. */
export function joinCsvFields(...fields: readonly string[]): string {
  return fields.map((field) => (/[",\r\n]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field)).join(',');
}
