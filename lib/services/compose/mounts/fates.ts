import type { Json } from '../../../base/json-value.ts';
import { type BindMount, isDiskless } from './binds.ts';
import { offerAnswerLines } from './evidence/answers.ts';
import { mountsContext, mountsSources } from './evidence/built.ts';
import { NOTHING, type SourceSurvey, withoutSubfolders } from './evidence/survey.ts';
import type { MountFacts } from './facts.ts';
import { planFirstDisk } from './first-disk.ts';
import {
  guessMountContent,
  judgeMountSource,
  type SourceEvidence,
  type SourceRefusal,
  type SourceVerdict,
} from './judge.ts';
import { type DeployedMount, isLasting, readDeployedMounts } from './labels.ts';
import { TIME_ZONE_FILE } from './machine-paths.ts';
import { isHiddenInHome, locateMountSource, type MountSource, pathBelow } from './paths.ts';
import { hasKnownData, isNamedAsScratch, isOnlyScratch } from './scratch-folders.ts';
import { findSharedFolders } from './shared-folders.ts';

/** What a bind mount becomes in the cluster: a path of the machine, nothing, an error, or a volume or uploaded copy. */
export type MountFate =
  | { readonly kind: 'machine' }
  | { readonly kind: 'skipped'; readonly why: 'answered' | 'in image' | 'not on machines' }
  | SourceRefusal
  | AcceptedSource;

export type AcceptedSource = Exclude<SourceVerdict, SourceRefusal> & { readonly survey: SourceSurvey };

export interface BindWithFate extends BindMount {
  readonly fate: MountFate;
  /** Set if the Compose files don't have this mount. It was added to show a volume inside another mounted folder. */
  readonly isAdded?: true;
  /**
   * If the mount of the source code is left out because the image has it: the subfolders, such as uploads, that the
   * service shares with other services under Compose, but not in the cluster.
   */
  readonly apart?: readonly BindMount[];
  /** Why a folder that may get data has no disk. */
  readonly obstacle?: string;
  /** Set if the mounted folder gets a disk only as a precaution, because a service may write to it. */
  readonly isPrecaution?: true;
}

/**
 * Decides whether a bind mount means a path of the cluster's machine, and returns `undefined` if it means a path of
 * this computer. A path that the running stack already mounts from the machine keeps that meaning.
 */
export function decideMachineMount(
  { source }: BindMount,
  facts: Pick<MountFacts, 'answers' | 'running'>,
): MountFate | undefined {
  const answer = facts.answers.given.get(source.name)?.answer;
  if (answer !== undefined) return answer === 'machine' ? { kind: 'machine' } : undefined;
  const paths = facts.running.flatMap(({ mounts }) => mounts.map(boundPath));
  if (paths.some((path) => path?.replace(/\/+$/, '') === source.path)) return { kind: 'machine' };
  if (source.path === TIME_ZONE_FILE) return { kind: 'skipped', why: 'not on machines' };
  return source.where === 'machine' ? { kind: 'machine' } : undefined;
}

function boundPath(mount: Json): string | undefined {
  const text = (...path: readonly string[]) => {
    const found = path.reduce<unknown>((value, key) => Object(value)[key], mount);
    return typeof found === 'string' ? found : undefined;
  };
  return text('Type') === 'bind' ? text('Source') : text('VolumeOptions', 'DriverConfig', 'Options', 'device');
}

/**
 * Returns what a mounted file or folder has become in the running stack, such as a volume or a copy. If its services
 * differ, a kind that keeps data wins.
 */
export function findDeployedMountKind(
  { running }: MountFacts,
  { name }: MountSource,
): DeployedMount['kind'] | undefined {
  const kinds = running.flatMap(({ labels }) => readDeployedMounts(labels)).filter((one) => one.name === name);
  const lasting = (['both', 'writable', 'volume'] as const).find((one) => kinds.some(({ kind }) => kind === one));
  return lasting ?? kinds[0]?.kind;
}

/**
 * Decides what each bind mount becomes in the cluster, such as a volume or an uploaded copy. All mounts of the same
 * local path become the same.
 */
export function decideMountFates(facts: MountFacts): readonly BindWithFate[] {
  const early = new Map(facts.binds.map((bind) => [bind, decideWithoutEvidence(bind, facts)]));
  const undecided = facts.binds.filter((bind) => early.get(bind) === undefined);
  const leftOut = facts.binds.filter((bind) => isInImage(early.get(bind)));
  const shared = findSharedFolders(leftOut, facts);
  const joining = shared.filter(({ isApart }) => !isApart);
  const fates = withScratch(judgeSources([...undecided, ...joining], facts), [...undecided, ...joining], facts);
  const judged = facts.binds.flatMap((bind) => {
    const fate = early.get(bind) ?? fates.get(bind.source.path);
    const apart = shared.filter(({ isApart, entry }) => isApart && entry === bind.entry);
    return fate === undefined ? [] : [{ ...bind, fate, apart: apart.filter((one) => one.service === bind.service) }];
  });
  const bindsWithFate = withFirstDisks(judged, facts);
  const added = joining.flatMap((bind): BindWithFate[] => {
    const fate = fates.get(bind.source.path);
    return fate !== undefined && isLasting(fate.kind) ? [{ ...bind, fate, isAdded: true }] : [];
  });
  return [...bindsWithFate, ...added, ...findInnerVolumeMounts(bindsWithFate, facts)];
}

function withFirstDisks(judged: readonly BindWithFate[], facts: MountFacts): readonly BindWithFate[] {
  const sentBy = (some: readonly BindWithFate[]) => [
    ...new Set(some.flatMap(({ fate }) => ('sent' in fate ? fate.sent : []))),
  ];
  let all = judged;
  for (const [path, bindsOfPath] of Map.groupBy(judged, ({ source }) => source.path)) {
    const [first, ...more] = bindsOfPath;
    const isOpen = bindsOfPath.every(({ fate }) => fate.kind === 'files' || isInImage(fate));
    if (first === undefined || !isOpen || findDeployedMountKind(facts, first.source) !== undefined) continue;
    const binds = all.filter((one) => !bindsOfPath.includes(one) && 'sent' in one.fate);
    const disk = planFirstDisk(
      { binds: [first, ...more], copied: sentBy(bindsOfPath), others: { binds, sent: sentBy(binds) } },
      facts,
    );
    const survey = facts.surveys.get(path) ?? NOTHING;
    const change =
      disk && 'sent' in disk
        ? { fate: { kind: 'writable' as const, ...disk, survey }, isPrecaution: true as const }
        : disk;
    all = all.map((one) => (bindsOfPath.includes(one) ? { ...one, ...change } : one));
  }
  return all;
}

/**
 * Whether a bind mount is left out of the deployment because it mounts source code that the built image already
 * contains.
 */
export function isInImage(fate: MountFate | undefined): boolean {
  return fate?.kind === 'skipped' && fate.why === 'in image';
}

function decideWithoutEvidence(bind: BindMount, facts: MountFacts): MountFate | undefined {
  const { source, service, target } = bind;
  const answer = facts.answers.given.get(source.name)?.answer;
  const onMachine = decideMachineMount(bind, facts);
  if (onMachine !== undefined) return onMachine;
  if (!target.startsWith('/') || target === '/') {
    return { kind: 'refused', found: `has the target "${target}"`, remedy: 'an absolute path below / as the target' };
  }
  if (answer === 'skip') return { kind: 'skipped', why: 'answered' };
  const built = facts.built.get(service);
  if (built === undefined || answer !== undefined || isLasting(findDeployedMountKind(facts, source))) return undefined;
  const isBuiltIn = mountsContext(bind, built) || mountsSources(bind, built, facts.surveys.get(source.path) ?? NOTHING);
  return isBuiltIn ? { kind: 'skipped', why: 'in image' } : undefined;
}

/** What each mounted local file or folder becomes in the cluster, or why it is refused, by its absolute path. */
type SourceFates = ReadonlyMap<string, SourceRefusal | AcceptedSource>;

/**
 * Gives mounted folders for logs and caches no disk, but a temporary folder that ends with the task (`scratch`), unless
 * the stack already runs with volumes for them.
 */
function withScratch(fates: SourceFates, binds: readonly BindMount[], facts: MountFacts): SourceFates {
  const candidates = binds.filter(({ source }) => {
    const former = findDeployedMountKind(facts, source);
    const isFree = former === undefined ? !hasKnownData(source, facts) : former === 'scratch';
    const bindsOfPath = binds.filter((one) => one.source.path === source.path);
    return fates.get(source.path)?.kind === 'volume' && isFree && isOnlyScratch(source, bindsOfPath, facts);
  });
  // Finds the mounts that may show a parent of a folder for logs. A folder for logs below such a mount keeps its
  // volume, because the other service, e.g. a backup, must see its files.
  const outerBinds = binds
    .filter((bind) => !candidates.includes(bind))
    .filter(({ source }) => isLasting(fates.get(source.path)?.kind) || isNamedAsScratch(source.name));
  const changed = candidates
    .filter(({ source }) => !outerBinds.some((outer) => pathBelow(outer.source.path, source.path)))
    .map(({ source }): [string, AcceptedSource] => [source.path, { kind: 'scratch', sent: [], survey: NOTHING }]);
  return new Map([...fates, ...changed]);
}

function judgeSources(binds: readonly BindMount[], facts: MountFacts): SourceFates {
  const sources = [...new Map(binds.map(({ source }) => [source.path, source])).values()];
  const collectEvidence = (source: MountSource) => ({
    source,
    binds: binds.filter((one) => one.source.path === source.path),
    answer: facts.answers.given.get(source.name)?.answer,
    former: findDeployedMountKind(facts, source),
    isDiskless: binds.some((one) => one.source.path === source.path && isDiskless(one, facts.tree)),
  });
  const fates = new Map<string, SourceRefusal | AcceptedSource>();
  // Decides about nested mounted folders first (longest path first), because a subfolder that becomes a volume doesn't
  // count as content of its parent.
  for (const source of sources.toSorted((a, b) => b.path.length - a.path.length)) {
    const inner = [...fates].flatMap(([path, { kind }]) =>
      isLasting(kind) ? (pathBelow(source.path, path) ?? []) : [],
    );
    const survey = withoutSubfolders(facts.surveys.get(source.path) ?? NOTHING, inner);
    // A path in the project counts as outside it (`personal`) if it is a link into a hidden folder of the home folder,
    // such as `./keys` that leads to `~/.ssh`.
    const where =
      survey.realPath !== undefined && isHiddenInHome(survey.realPath, facts.origin) ? 'personal' : source.where;
    const verdict = judgeMountSource({ ...collectEvidence({ ...source, where }), survey });
    fates.set(source.path, verdict.kind === 'refused' ? verdict : { ...verdict, survey });
  }
  for (const source of sources) {
    const outer = sources.find(({ path }) => pathBelow(path, source.path) && isLasting(fates.get(path)?.kind));
    if (outer === undefined) continue;
    const fate = judgeInsideVolume(collectEvidence(source), { outer, kind: fates.get(source.path)?.kind }, facts);
    if (fate !== undefined) fates.set(source.path, fate);
  }
  return fates;
}

/**
 * Revises what a mounted folder becomes if it lies inside another mounted folder, `outer`, that becomes a volume. The
 * inner folder then usually needs a volume too, because under Compose it shows what a container writes to the outer
 * one.
 * @returns `undefined` if the earlier decision, `kind`, stays
 */
function judgeInsideVolume(
  evidence: Omit<SourceEvidence, 'survey'>,
  { outer, kind }: { readonly outer: MountSource; readonly kind: SourceVerdict['kind'] | undefined },
  facts: MountFacts,
): SourceRefusal | AcceptedSource | undefined {
  const { source, answer, former } = evidence;
  const survey = facts.surveys.get(source.path) ?? NOTHING;
  if (answer !== undefined || former !== undefined || survey.kind === 'file') return undefined;

  const hasTrackedFiles = survey.files.some(({ git }) => git === 'tracked') && kind === 'files';
  const isSettings = guessMountContent(evidence) === 'settings' && kind !== 'empty';
  if (!isLasting(kind) && (hasTrackedFiles || isSettings)) return undefined;

  if (isLasting(findDeployedMountKind(facts, outer))) {
    const found = `would be a new, empty volume that hides this part of the data of ${outer.name}`;
    return { kind: 'refused', found, remedy: `a copy of that data, and ${offerAnswerLines(source.name, ['volume'])}` };
  }
  return isLasting(kind) ? undefined : { kind: 'volume', sent: [], survey };
}

/**
 * Adds the mounts with which a service that mounts `./data` also sees `./data/uploads`. The inner folder is a volume of
 * its own if a service mounts it, or once did.
 */
function findInnerVolumeMounts(
  bindsWithFate: readonly BindWithFate[],
  { running, origin }: MountFacts,
): readonly BindWithFate[] {
  const former = running
    .flatMap(({ labels }) => readDeployedMounts(labels))
    .filter(({ kind }) => isLasting(kind))
    .map(({ name }) => ({
      source: locateMountSource(name, origin),
      fate: { kind: 'volume', sent: [], survey: NOTHING } as const,
    }));
  const all = new Map([...former, ...bindsWithFate].map(({ source, fate }) => [source.path, { source, fate }]));
  const added = bindsWithFate.flatMap((outer) => {
    // A mount of the whole project (`.`) that is uploaded as a copy doesn't get the volumes of its subfolders.
    // Otherwise its service would have to run on the machine of each database.
    if (!('sent' in outer.fate) || (outer.fate.kind === 'files' && /^[./]+$/.test(outer.source.name))) return [];
    return [...all.values()].flatMap(({ source, fate }): BindWithFate[] => {
      const rest = pathBelow(outer.source.path, source.path);
      if (!rest || !isLasting(fate.kind)) return [];
      return [{ ...outer, source, fate, target: `${outer.target}/${rest}`, isAdded: true }];
    });
  });
  return [...new Map(added.map((one) => [`${one.service} ${one.target}`, one])).values()];
}
