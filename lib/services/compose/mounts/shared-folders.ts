import { fieldAt, textOf } from '../values/tree.ts';
import { type BindMount, costOfDisk } from './binds.ts';
import { isForUploads, isScratch } from './evidence/signs.ts';
import type { MountFacts } from './facts.ts';
import { hintOf, isPlaceholder } from './hints.ts';
import { deployedIn, isLasting } from './labels.ts';
import { below } from './paths.ts';
import { knownImage } from './unnamed/known-images.ts';

/** A folder that a service writes through a mount of its sources, and that another service mounts, too. */
export interface SharedFolder extends BindMount {
  /** The service runs without it, and keeps what it writes to itself. */
  readonly isApart: boolean;
}

/**
 * An application with `.:/app` writes the uploads that a proxy with `./media:/media` serves. It doesn't write to the
 * `./data` of a database, and must not be tied to that one's disk.
 * @param leftOut the mounts of sources that the images have
 */
export function sharedFolders(leftOut: readonly BindMount[], facts: MountFacts): readonly SharedFolder[] {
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
      const writes = facts.hasLine(outer.service, target) ? undefined : writtenByApp(others, target, facts);
      if (writes === undefined) return [];
      const running = facts.running.find(({ name }) => name === `${facts.stack}_${outer.service}`);
      const isApart =
        running === undefined
          ? writes === 'likely' && costOfDisk({ ...outer, source }, facts.tree) !== undefined
          : !deployedIn(running.labels).some((one) => one.target === target);
      return [{ ...outer, source, target, isApart }];
    }),
  );
}

const BACKUP = /backup|dump|restic|borg|rclone|kopia|duplica/i;

function writtenByApp(
  others: readonly BindMount[],
  target: string,
  { surveys, answers, tree }: MountFacts,
): 'surely' | 'likely' | undefined {
  const { path = '', name = '' } = others[0]?.source ?? {};
  const survey = surveys.get(path);
  const hasTracked = survey?.files.some((one) => one.git === 'tracked' && !isPlaceholder(one.path));
  const answer = answers.given.get(name)?.answer ?? 'volume';
  if (survey === undefined || survey.kind === 'file' || !isLasting(answer)) return undefined;
  if (isForUploads(target)) return !hasTracked || others.some(({ isReadOnly }) => !isReadOnly) ? 'surely' : undefined;
  const hint = hintOf(name);
  if (hasTracked || isScratch(target)) return undefined;
  if (hint === 'data' && others.every((one) => one.isReadOnly || one.target === target)) return 'surely';
  // People leave out the `:ro` of a backup service. A server has its own data at a path that says so.
  const mayOnlyRead = (one: BindMount): boolean => {
    const image = textOf(fieldAt(tree, 'services', one.service, 'image')) ?? '';
    if (one.isReadOnly || BACKUP.test(`${one.service} ${image} ${one.target}`)) return true;
    return hint === 'data' && hintOf(one.target) === undefined && knownImage(image) === undefined;
  };
  const isUnfilled = survey.files.every((one) => one.git === 'ignored' || isPlaceholder(one.path));
  const mayBeData =
    hint === 'data' ||
    (hint === undefined && isUnfilled && others.some((one) => !one.isReadOnly || BACKUP.test(one.service)));
  return mayBeData && !BACKUP.test(name) && others.every(mayOnlyRead) ? 'likely' : undefined;
}
