import type { Bind } from './binds.ts';
import { isForUploads, isScratch } from './evidence/signs.ts';
import type { MountFacts } from './facts.ts';
import { hintOf, isPlaceholder } from './hints.ts';
import { deployedIn, isLasting } from './labels.ts';
import { below } from './paths.ts';

/** A folder that a service writes through a mount of its sources, and that another service mounts, too. */
export interface SharedFolder extends Bind {
  /** The service runs without it, and keeps what it writes to itself. */
  readonly isApart: boolean;
}

/**
 * An application with `.:/app` writes the uploads that a proxy with `./media:/media` serves. It doesn't write to the
 * `./data` of a database, and must not be tied to that one's disk.
 * @param leftOut the mounts of sources that the images have
 */
export function sharedFolders(leftOut: readonly Bind[], facts: MountFacts): readonly SharedFolder[] {
  const bySource = Map.groupBy(
    facts.binds.filter((bind) => !leftOut.includes(bind)),
    ({ source }) => source.path,
  );
  return leftOut.flatMap((outer) =>
    [...bySource.values()].flatMap((others): SharedFolder[] => {
      const { source } = others[0] ?? outer;
      const rest = below(outer.source.path, source.path);
      const target = `${outer.target}/${rest}`;
      if (!rest || outer.isReadOnly || others.some(({ service }) => service === outer.service)) return [];
      if (facts.hasLine(outer.service, target) || !isWrittenByApp(others, target, facts)) return [];
      const running = facts.running.find(({ name }) => name === `${facts.stack}_${outer.service}`);
      const isApart = running !== undefined && !deployedIn(running.labels).some((one) => one.target === target);
      return [{ ...outer, source, target, isApart }];
    }),
  );
}

function isWrittenByApp(others: readonly Bind[], target: string, { surveys, answers }: MountFacts): boolean {
  const { path = '', name = '' } = others[0]?.source ?? {};
  const survey = surveys.get(path);
  const hasTracked = survey?.files.some((one) => one.git === 'tracked' && !isPlaceholder(one.path));
  const answer = answers.given.get(name)?.answer ?? 'volume';
  if (survey === undefined || survey.kind === 'file' || !isLasting(answer)) return false;
  if (isForUploads(target)) return !hasTracked || others.some(({ isReadOnly }) => !isReadOnly);
  const isOnlyWriter = others.every((one) => one.isReadOnly || one.target === target);
  return isOnlyWriter && !hasTracked && hintOf(name) === 'data' && !isScratch(target);
}
