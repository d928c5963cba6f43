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
  return placesIn(moves).length > 0;
}

function findPathsAfterCopy(place: string, { from, to }: StageCopy): readonly string[] {
  if (place === ANYWHERE) return [ANYWHERE];
  const rest = pathBelow(`/${from}`, place);
  if (rest === undefined && !createIgnoreMatcher([from.replace(/^[!#]/, '[$&]')])(place.slice(1))) return [];
  if (to === undefined) return [ANYWHERE];
  if (rest) return [posix.join(to, rest)];
  // Returns all paths that the file may have after this `COPY`: its target can be the file's new name or its folder,
  // and a pattern may match a folder above the file.
  const parts = place.split('/');
  return parts.map((_, index) => posix.join(to, ...parts.slice(index + 1)));
}
