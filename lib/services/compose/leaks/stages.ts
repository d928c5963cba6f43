/** Follows a file through the copies between the stages of a Dockerfile. What a `RUN` does with it stays unknown. */

import { posix } from 'node:path';
import type { StageCopy } from '../mounts/evidence/dockerfile.ts';
import { createIgnoreMatcher } from '../mounts/evidence/ignore-file.ts';
import { pathBelow } from '../mounts/paths.ts';

/** The placeholder for the path of a file that is in a stage of the Dockerfile, but at an unknown place. */
const ANYWHERE = '?';
/** The maximum number of paths that are tracked for one file, because each stage can multiply them. */
const MAX_PLACES = 100;

/**
 * Whether `COPY` instructions may bring a file of a build context into a stage of a Dockerfile. `moves` lists the
 * copies into that stage.
 * @param file the file's path below its context
 */
export function reachesStage(moves: readonly StageCopy[], context: string | undefined, file: string): boolean {
  return createFileTracker(context, file)(moves).length > 0;
}

/** Where a file of a build context lies in a Dockerfile's stages. A path is `undefined` if it is unknown. */
export interface FileTargets {
  /** The path in the earliest stage that has the file, which is usually the stage that installs packages. */
  readonly first: string | undefined;
  /** The path in the image. */
  readonly last: string | undefined;
}

export function findFileTargets(moves: readonly StageCopy[], context: string | undefined, file: string): FileTargets {
  const placesIn = createFileTracker(context, file);
  const findEarliest = (stage: readonly StageCopy[]): readonly StageCopy[] => {
    const earlier = stage.find((move) => move.stage !== undefined && placesIn(move.stage).length > 0)?.stage;
    return earlier === undefined ? stage : findEarliest(earlier);
  };
  const choosePlace = (stage: readonly StageCopy[]): string | undefined => {
    const places = placesIn(stage).filter((place) => place !== ANYWHERE);
    // `COPY key.pem /etc/tls.pem` renames the file, while `COPY key.pem /etc` keeps its name.
    const extension = posix.extname(file);
    const candidates = places.filter((place) =>
      extension === '' ? place.endsWith(`/${posix.basename(file)}`) : place.endsWith(extension),
    );
    return candidates.toSorted((one, other) => one.length - other.length)[0];
  };
  return { first: choosePlace(findEarliest(moves)), last: choosePlace(moves) };
}

/**
 * Whether a copy from one stage to another asks for a file of a build context by its name, or by a pattern such as
 * `.env*`. A copy of a folder such as `.next` doesn't count, because the earlier stage usually builds that folder.
 */
export function isNamedBetweenStages(moves: readonly StageCopy[], context: string | undefined, file: string): boolean {
  const placesIn = createFileTracker(context, file);
  const copies = new Set(moves);
  for (const { stage = [] } of copies) for (const copy of stage) copies.add(copy);
  return [...copies].some(({ stage, from }) => {
    if (stage === undefined || !matchesName(posix.basename(from), posix.basename(file))) return false;
    return placesIn(stage).some((place) => place === ANYWHERE || matchesPath(from, place));
  });
}

function matchesName(pattern: string, name: string): boolean {
  return pattern === name || (/^\.|\*[^*]/.test(pattern) && matchesPath(pattern, `/${name}`));
}

function matchesPath(pattern: string, place: string): boolean {
  return createIgnoreMatcher([pattern.replace(/^[!#]/, '[$&]')])(place.slice(1));
}

/** Creates a function that lists the paths at which a stage may have the file. */
function createFileTracker(context: string | undefined, file: string) {
  const pathsByStage = new Map<readonly StageCopy[], readonly string[]>();
  const placesIn = (stage: readonly StageCopy[]): readonly string[] => {
    const sourcesOf = (move: StageCopy): readonly string[] => {
      if (move.stage) return placesIn(move.stage);
      return move.context === context ? [`/${file}`] : [];
    };
    const places = pathsByStage.get(stage) ?? [
      ...new Set(stage.flatMap((move) => sourcesOf(move).flatMap((one) => findPathsAfterCopy(one, move)))),
    ];
    const limited = places.length > MAX_PLACES ? [ANYWHERE] : places;
    pathsByStage.set(stage, limited);
    return limited;
  };
  return placesIn;
}

function findPathsAfterCopy(place: string, { from, to }: StageCopy): readonly string[] {
  if (place === ANYWHERE) return [ANYWHERE];
  const rest = pathBelow(`/${from}`, place);
  if (rest === undefined && !matchesPath(from, place)) return [];
  if (to === undefined) return [ANYWHERE];
  if (rest) return [posix.join(to, rest)];
  // Returns all paths that the file may have after this `COPY`: its target can be the file's new name or its folder,
  // and a pattern may match a folder above the file.
  const parts = place.split('/');
  return parts.map((_, index) => posix.join(to, ...parts.slice(index + 1)));
}
