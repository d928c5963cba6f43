/**
 * What a release stores about the files that it was made from, so that `deploy --from` can start from that release.
 * It never has the content of an untracked or stored file of secrets, because a Docker config is readable.
 */

import * as z from 'zod';
import { MARKS } from '../../compose/read/origin.ts';

const TEXTS = z.record(z.string(), z.string());
const NAMES = z.array(z.string()).readonly();

/** Hashes of all that determines an image, apart from the files in its context. */
const BUILD_HASHES = z.object({
  /** The hash of each part, by a name for messages, such as `the argument API_URL`. */
  parts: TEXTS,
  /** The parts that are credentials of the computer that builds, such as a token from its shell. */
  personal: NAMES,
});
export type BuildHashes = z.output<typeof BUILD_HASHES>;

/** A secret or config of the Compose files, or one that carries a mounted file. */
const SOURCE_OBJECT = z.object({
  section: z.enum(['secrets', 'configs']),
  key: z.string(),
  /** The versioned names: first that of the deployment, and then those that changed secrets have added. */
  names: NAMES,
  /** True if the Compose file names the object, so that its content can't change. */
  hasOwnName: z.boolean(),
  labels: TEXTS,
  templateDriver: z.string().optional(),
  /** The file with the content, relative to the project's folder. */
  file: z.string().optional(),
});
export type SourceObject = z.output<typeof SOURCE_OBJECT>;

/** All that is needed to read a release's Compose files again, with other secrets. */
const SOURCE_INPUT = z.object({
  /** The command's files and profiles. All paths of a source are relative to the folder of the first Compose file. */
  paths: z.tuple([z.string()], z.string()).readonly(),
  envFiles: NAMES,
  profiles: NAMES,
  reading: z.enum(['literal', 'compose']),
  /** The Compose files, and the files of variables that Git tracks, in Base64. */
  contents: TEXTS,
  /**
   * The variables that came from the shell. `value` is missing unless the services' specs reveal the value anyway.
   * `overrides` is a slow hash of the value that the files had for the variable.
   */
  shell: z.record(z.string(), z.object({ value: z.string().optional(), overrides: z.string().optional() })),
});
export type SourceInput = z.output<typeof SOURCE_INPUT>;

export const RELEASE_SOURCE = SOURCE_INPUT.extend({
  /** The folder of the first Compose file, relative to the folder with `cdk.json` or `.git`. */
  folder: z.string(),
  marks: MARKS.optional(),
  /** The stack whose stored secrets the release has used. */
  secretsOf: z.string().optional(),
  /** The files of secrets that came from the store, and the untracked ones that came from the deploying computer. */
  storedFiles: NAMES,
  localFiles: NAMES,
  /** A hash of each field of the Compose files after its variables were replaced, by the field's path in JSON. */
  fields: TEXTS,
  /** The fields that a later step of the deployment has rewritten, so that only a deployment can change them. */
  rewritten: NAMES,
  /** The fields that changed secrets have set since the deployment. */
  applied: NAMES,
  /** The variables without a value, by the path of their field. */
  gaps: z.record(z.string(), NAMES),
  problemCount: z.number(),
  objects: z.array(SOURCE_OBJECT).readonly(),
  /** The build of each service that got a built image. */
  builds: z.record(z.string(), BUILD_HASHES),
  /** The full ID of the release's commit, because Git can't fetch a short one. */
  commitId: z.string().optional(),
  /** A file that the release has used, and that was neither committed nor ignored. */
  uncommittedFile: z.string().optional(),
  /** True if `--no-build` has combined the files of one commit with the images of another. */
  hasOlderImages: z.boolean().optional(),
});
export type ReleaseSource = z.output<typeof RELEASE_SOURCE>;
