import { fieldAt, type TreeFields, textOf } from '../values/tree.ts';
import { type BindMount, describeCostOfDisk } from './binds.ts';
import { isForUploads, isScratch } from './evidence/signs.ts';
import type { SourceSurvey } from './evidence/survey.ts';
import type { MountFacts } from './facts.ts';
import { type FolderNameHint, guessFolderContent, isPlaceholder } from './hints.ts';
import { isLasting, readDeployedMounts } from './labels.ts';
import { pathBelow } from './paths.ts';
import { findKnownImage } from './unnamed/known-images.ts';

/**
 * A subfolder of mounted source code that an application writes to and another service also mounts, such as `./media`
 * below `.:/app`.
 */
export interface SharedFolder extends BindMount {
  /**
   * Whether the application is deployed without this subfolder's volume. The other services that mount the subfolder
   * then don't see what the application writes there, although they do under Compose.
   */
  readonly isApart: boolean;
}

/**
 * Finds the folders that services share through a mount of their sources. An application with `.:/app` writes the
 * uploads that a proxy with `./media:/media` serves. But it doesn't write to a database's `./data`, and must not be
 * tied to that disk.
 * @param leftOut the mounts of sources that are left out because the images have them
 */
export function findSharedFolders(leftOut: readonly BindMount[], facts: MountFacts): readonly SharedFolder[] {
  const bySource = Map.groupBy(
    facts.binds.filter((bind) => !leftOut.includes(bind)),
    ({ source }) => source.path,
  );
  return leftOut.flatMap((outer) =>
    [...bySource.values()].flatMap((others): SharedFolder[] => {
      const { source } = others[0] ?? outer;
      const rest = pathBelow(outer.source.path, source.path);
      const target = `${outer.target}/${rest}`;
      if (!rest || outer.isReadOnly || others.some(({ service }) => service === outer.service)) return [];
      const writeLikelihood = facts.hasLine(outer.service, target)
        ? undefined
        : estimateAppWrites({ source, target }, others, facts);
      if (writeLikelihood === undefined) return [];
      const running = facts.running.find(({ name }) => name === `${facts.stack}_${outer.service}`);
      const isApart =
        running === undefined
          ? writeLikelihood === 'likely' && describeCostOfDisk({ ...outer, source }, facts.tree) !== undefined
          : !readDeployedMounts(running.labels).some((entry) => entry.target === target);
      return [{ ...outer, source, target, isApart }];
    }),
  );
}

const BACKUP = /backup|dump|restic|borg|rclone|kopia|duplica/i;

/**
 * Estimates whether an application that mounts its source code writes to a subfolder of it, such as `./media`.
 * @param others the mounts with which other services mount that subfolder
 */
function estimateAppWrites(
  { source: { path, name }, target }: Pick<BindMount, 'source' | 'target'>,
  others: readonly BindMount[],
  { surveys, answers, tree }: MountFacts,
): 'surely' | 'likely' | undefined {
  const listing = surveys.get(path);
  const hasTracked = listing?.files.some((entry) => entry.git === 'tracked' && !isPlaceholder(entry.path));
  const answer = answers.given.get(name)?.answer ?? 'volume';
  if (listing === undefined || listing.kind === 'file' || !isLasting(answer)) return undefined;
  if (isForUploads(target)) return 'surely';
  const hint = guessFolderContent(name);
  if (hasTracked || isScratch(target)) return undefined;
  if (hint === 'data' && others.every((entry) => entry.isReadOnly || entry.target === target)) return 'surely';
  const mayBeData = hint === undefined ? looksLikeOutput(listing, others) : hint === 'data';
  return mayBeData && !BACKUP.test(name) && others.every((entry) => mayOnlyRead(entry, hint, tree))
    ? 'likely'
    : undefined;
}

/**
 * Whether a mounted folder seems to be filled by a program: it has only files that Git ignores or placeholders such as
 * `.gitkeep`, and a service mounts it writable or backs it up.
 */
function looksLikeOutput({ files }: SourceSurvey, binds: readonly BindMount[]): boolean {
  const isUnfilled = files.every((entry) => entry.git === 'ignored' || isPlaceholder(entry.path));
  return isUnfilled && binds.some((entry) => !entry.isReadOnly || BACKUP.test(entry.service));
}

/**
 * Whether a service probably only reads a mount. People leave out the `:ro` of a backup service, and a server keeps its
 * own data at a path that is named for data.
 */
function mayOnlyRead(bind: BindMount, hint: FolderNameHint | undefined, tree: TreeFields): boolean {
  const image = textOf(fieldAt(tree, 'services', bind.service, 'image')) ?? '';
  if (bind.isReadOnly || BACKUP.test(`${bind.service} ${image} ${bind.target}`)) return true;
  return hint === 'data' && guessFolderContent(bind.target) === undefined && findKnownImage(image) === undefined;
}
