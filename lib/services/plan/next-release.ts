import { createHash } from 'node:crypto';
import type { Mask } from '../../base/text/mask.ts';
import { nameOf, type ServiceSpec, shortName } from '../docker/service-spec.ts';
import { withNamedNetworks } from '../docker/spec-parts.ts';
import type { NextRelease } from '../model/planned.ts';
import { formatChangeLabel, listWrittenServiceChanges, type StackChange, type StackNow } from '../model/stack-plan.ts';
import type { ReleaseSource } from '../project/source/release-source.ts';
import { onlyForcesNewTasks } from '../rules/updates/force-new-tasks.ts';
import type { ReleaseMetadata } from '../swarm/about.ts';
import {
  findStandingRelease,
  isBlindReturn,
  listExpiredReleases,
  type NumberedRelease,
  numberReleases,
} from '../swarm/history.ts';
import { neverRestarts } from '../swarm/specs/condition.ts';
import { type KeptService, packReleaseSpecs } from './record/content.ts';
import type { Settlement } from './record/settle.ts';

/** What a command knows about its release, from which the release's entry in the stack's history is made. */
export interface ReleaseContent
  extends Omit<ReleaseMetadata, 'number' | 'changes' | 'hasSpecs' | 'isSame' | 'replaces' | 'files' | 'continues'>,
    Settlement {
  readonly changes: readonly StackChange[];
  /** The stack's services that still run, but are no longer in the Compose files. @default none */
  readonly orphans?: readonly string[];
  /**
   * The specs that the stack's services should have after this release. They are stored, so that a later rollback can
   * return to them. @default the stack's present specs with the changes applied
   */
  readonly asked?: readonly ServiceSpec[];
  /** What the release was made from, for `deploy --from`. @default no release can start from this one */
  readonly source?: ReleaseSource | undefined;
  /** The text of the release's Compose files. Absent for a command without files. */
  readonly text?: string;
  /**
   * True if a history entry must be stored even if no service changes, because the command has learnt something that
   * later commands need, such as that an earlier release has worked.
   * @default false
   */
  readonly hasNews?: boolean;
  readonly mask?: Mask | undefined;
}

const hashText = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

/**
 * Creates the entry for the stack's next release in its history. The entry is stored as a Docker config.
 * @returns `undefined` if no entry is needed, because nothing changes, and the last release has succeeded with the same
 * Compose files or rollback target
 */
export function createNextRelease(now: StackNow, content: ReleaseContent): NextRelease | undefined {
  const {
    changes,
    orphans: _,
    asked = listAskedSpecs(now, content),
    text,
    source,
    hasNews,
    isWhole,
    mask,
    ...intent
  } = content;
  const { stack, kept } = now;
  const history = numberReleases(kept, intent);
  const [after] = history;
  const restored = Object.keys(intent.replacedDisks ?? {}).map((volume) => `${volume}: restored`);
  if (changes.length + restored.length === 0 && !hasNews && repeatsLastRelease(history, content)) return undefined;
  const isSame = intent.isByHand === true || !changesVersion(changes, restored);
  const data = intent.isByHand ? packReleaseSpecs([], []) : packWhatFits(listRunningSpecs(now), asked, source);
  const holdsSpecs = !isSame && data !== undefined && now.services.length > 0;
  const { hasSpecs, replaces } = describeReplacedVersion(history, { holdsSpecs, isWhole });
  const continues = findFirstRun(history, content);
  // The new release gets the next free number. If the stack already runs without any recorded release, its running
  // version counts as release 1, so the new release is number 2.
  const number = Math.max(now.services.length > 0 ? 1 : 0, ...history.map((one) => one.number)) + 1;
  const target = history.find((one) => one.number === intent.from);
  const neededReleaseNumbers = [intent.from, target?.about?.replaces, continues];
  return {
    stack,
    name: `everswarm-kept-${hashText(stack)}-${number}`,
    about: {
      ...intent,
      number,
      hasSpecs,
      continues,
      isSame,
      changes: [...restored, ...summariseChanges(changes, intent.isByHand)].map((words) => mask?.hide(words) ?? words),
      replaces,
      files: text && hashText(intent.id + text),
    },
    data: data ?? packReleaseSpecs([], []) ?? '',
    after: after && { name: after.name, version: after.version },
    drop: listExpiredReleases(history).flatMap((one) => (neededReleaseNumbers.includes(one.number) ? [] : [one.name])),
    isTooLarge: data === undefined,
  };
}

/** A config has a maximum size, and the specs that ran before matter most, because a rollback needs them. */
function packWhatFits(before: readonly KeptService[], asked: readonly ServiceSpec[], source?: ReleaseSource) {
  return packReleaseSpecs(before, asked, source) ?? packReleaseSpecs(before, asked) ?? packReleaseSpecs(before, []);
}

/**
 * Whether a release changes the spec of any service, other than by restarting its tasks. A restore of volumes also
 * counts as such a change, because it may stop services.
 */
function changesVersion(changes: readonly StackChange[], restored: readonly string[]): boolean {
  return restored.length > 0 || changes.some((change) => change.kind === 'service' && !onlyForcesNewTasks(change));
}

/**
 * Says which earlier release a new release replaces, and whether a rollback may return to that earlier release.
 * @param facts `holdsSpecs`: the new release changes running services, and stores their previous specs
 */
function describeReplacedVersion(
  history: readonly NumberedRelease[],
  facts: { readonly holdsSpecs: boolean; readonly isWhole: boolean | undefined },
): Pick<ReleaseMetadata, 'hasSpecs' | 'replaces'> {
  const currentRelease = findStandingRelease(history);
  const isBlind = currentRelease !== undefined && isBlindReturn(history, currentRelease);
  if (!facts.holdsSpecs || isBlind) return { hasSpecs: false, replaces: undefined };
  const hasServed = currentRelease === undefined || currentRelease.verdict === 'served';
  const wasWritten = hasServed || facts.isWhole || currentRelease.end === 'unjudged';
  return { hasSpecs: hasServed, replaces: wasWritten ? currentRelease?.number : undefined };
}

/**
 * Whether the stack's last release has succeeded, and had the same Compose files or rollback target as this command.
 * The text of the Compose files is compared, because it can change without changing any spec: in `depends_on`, or to
 * follow a change that was made by hand.
 */
function repeatsLastRelease(history: readonly NumberedRelease[], { from, text }: ReleaseContent): boolean {
  const { end = 'good', about } = history.find((one) => !one.about?.isByHand) ?? {};
  if (end !== 'good' || about === undefined) return end === 'good';
  if (from !== undefined) return from === about.from && !history[0]?.isOpen;
  return text === undefined || hashText(about.id + text) === about.files;
}

function listAskedSpecs(
  { stack, services, networks }: StackNow,
  { changes, orphans = [] }: ReleaseContent,
): readonly ServiceSpec[] {
  const others = [...orphans, ...changes.flatMap(({ kind, name }) => (kind === 'service' ? [name] : []))];
  const unchanged = services.filter((one) => !others.includes(shortName(nameOf(one), stack))).map(({ Spec }) => Spec);
  const written = listWrittenServiceChanges({ changes }).flatMap(({ spec }) => spec ?? []);
  return [...written, ...unchanged].map((spec) => withNamedNetworks(spec, networks));
}

function listRunningSpecs({ stack, services, conditions, networks }: StackNow): readonly KeptService[] {
  return services.map(({ Spec, PreviousSpec, UpdateStatus }) => {
    const condition = conditions.get(shortName(nameOf({ Spec }), stack));
    // If Swarm has paused a service's update, the new spec has failed. So the previous spec is stored as the one to
    // which a rollback returns, even if this command didn't start that update.
    const hasFailed = condition === 'paused' && UpdateStatus?.State === 'paused';
    const spec = withNamedNetworks(hasFailed ? (PreviousSpec ?? Spec) : Spec, networks);
    return { spec, isFinished: condition === 'finished' || (condition === 'failed' && neverRestarts(spec)) };
  });
}

/**
 * If the user repeats an interrupted `deploy`, finds the release number of the command's first run. On a
 * failure, the command must return to what ran before that first run.
 */
function findFirstRun(history: readonly NumberedRelease[], { command, text }: ReleaseContent): number | undefined {
  const [newest, former] = history;
  if (command !== 'deploy --rollback' || !newest?.isCutShort) return undefined;
  if (findStandingRelease(history)?.verdict === 'served') return undefined;
  const { about } = (newest.about?.command === 'undo' ? former : newest) ?? {};
  if (about?.command !== command || hashText(about.id + text) !== about.files) return undefined;
  return about.continues ?? (about.isSame ? undefined : about.number);
}

/**
 * The limits for the stored summary of a release's changes: the number of entries, and the length of each entry. The
 * summary is kept short, because every request for the releases returns it.
 */
const MAX_CHANGES = 12;
const MAX_CHARACTERS = 200;

/**
 * Summarises the changes for the history, as in `web: image, variable KEY`. A new version of a secret or config shows
 * as a change of its services.
 */
function summariseChanges(changes: readonly StackChange[], isByHand = false): string[] {
  const services = changes.filter(({ kind }) => kind === 'service');
  const entries = (services.length > 0 ? services : changes).map((change) => {
    const { verb, differences } = change;
    const parts = differences.map(({ kind, what, to = '', digestChange }) =>
      (kind === 'image' && digestChange === undefined) || isByHand ? `${what} ${to}`.trim() : what,
    );
    const text = { add: 'added', remove: 'removed', change: [...new Set(parts)].join(', ') }[verb];
    return `${formatChangeLabel(change)}: ${text}`.slice(0, MAX_CHARACTERS);
  });
  return entries.length > MAX_CHANGES
    ? [...entries.slice(0, MAX_CHANGES - 1), `${entries.length - MAX_CHANGES + 1} more`]
    : entries;
}
