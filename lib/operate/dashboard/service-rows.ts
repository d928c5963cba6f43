import { describeUnknownWithLastKnown } from '../../base/text/words.ts';
import { findExplainingFinding, SYMPTOM } from '../../cluster/diagnosis/finding.ts';
import type { VolumeOverview } from '../disks/volume-overview.ts';
import type { ClusterOverview } from '../overview/overview.ts';
import type { AppOverview } from '../services/apps.ts';
import { describeAppBackup, isInTrouble, nameOfApp, newsInWords, releaseInWords } from '../services/in-words.ts';
import type { ServiceCondition, ServiceOverview } from '../services/services-overview.ts';
import { selectCardFindings } from './finding-cards.ts';
import { type DashboardTone, SIGNS } from './tones.ts';

/** The table of services, the worst first. */
export interface ServiceTable {
  readonly rows: readonly ServiceRow[];
  /**
   * How many of the Swarm's services the table leaves out, for example because it has reached its maximum number of
   * rows.
   */
  readonly more: number;
  /**
   * Whether any service has a URL. If none has, the dashboard leaves out the column for URLs. `hasVolumes` does the
   * same for the column of volumes.
   */
  readonly hasAddresses: boolean;
  readonly hasVolumes: boolean;
}

interface AddressLink {
  readonly text: string;
  /** The link's target, or `undefined` if no browser can open the URL, as with a wildcard. */
  readonly href: string | undefined;
  /** Whom a private host admits, such as `key or 203.0.113.0/24`. The text never contains the key itself. */
  readonly admits: string | undefined;
}

interface ServiceRow {
  readonly tone: DashboardTone | 'off';
  readonly sign: string;
  readonly name: string;
  readonly tasks: string;
  /** True if fewer tasks run than should, so that their number gets the row's colour. */
  readonly lacksTasks: boolean;
  readonly news: string | undefined;
  /** The `everswarm` command that the dashboard suggests for finding out why the service is in trouble. */
  readonly next: string | undefined;
  readonly addresses: readonly AddressLink[];
  readonly volumes: readonly { readonly name: string; readonly about: string; readonly isFull: boolean }[];
}

const MAX_ROWS = 500;
/** The maximum number of URLs, and of volumes, that one row shows. */
const MAX_ITEMS_IN_ROW = 4;

const TONES: Readonly<Record<ServiceCondition, ServiceRow['tone']>> = {
  down: 'bad',
  failing: 'bad',
  starting: 'busy',
  recovering: 'busy',
  repeating: 'busy',
  unknown: 'unsure',
  healthy: 'good',
  done: 'off',
  scheduled: 'off',
  stopped: 'off',
};

export interface AppRow {
  readonly name: string;
  readonly addresses: readonly AddressLink[];
  readonly release: string | undefined;
  readonly backup: string | undefined;
  /** The mark beside a missing or overdue backup, or `undefined` if each disk has a backup that is on time. */
  readonly backupWarning: { readonly tone: DashboardTone; readonly sign: string } | undefined;
}

export function appRows({ apps, ingress, at }: ClusterOverview): readonly AppRow[] {
  return apps.slice(0, MAX_ROWS).map((app) => ({
    name: nameOfApp(app, apps),
    addresses: buildLinks(app.urls, ingress),
    release: releaseInWords(app, at),
    backup: describeAppBackup(app, at),
    backupWarning: chooseBackupWarning(app),
  }));
}

function chooseBackupWarning({ backup }: AppOverview): AppRow['backupWarning'] {
  if (backup === undefined) return undefined;
  if (backup.isOverdue) return { tone: 'bad', sign: SIGNS.bad };
  return backup.at === undefined ? { tone: 'unsure', sign: '!' } : undefined;
}

/** Only a plain web URL becomes a link, because machines report the URLs and could forge them. */
const WEB_ADDRESS = /^https?:\/\/[a-z0-9.-]+(:\d+)?(\/[^\s*]*)?$/i;

function buildLinks(urls: readonly string[], ingress: ClusterOverview['ingress']): readonly AddressLink[] {
  return shortenList(urls).map((text) => ({
    text,
    href: WEB_ADDRESS.test(text) ? text : undefined,
    admits: ingress?.addresses?.find((address) => address.urls.includes(text))?.admits?.join(' or '),
  }));
}

/** Builds the table of services, or returns `undefined` if no service is known. */
export function serviceTable({ services, volumes, ingress, findings, at }: ClusterOverview): ServiceTable | undefined {
  const { list, total = list.length, restoredStacks = [], lastKnownAt = at } = services;
  const disks = new Map(volumes.map((volume) => [volume.name, volume]));
  const cards = selectCardFindings(findings);
  const rows = list.slice(0, MAX_ROWS).map((service): ServiceRow => {
    const tone = isInTrouble(service) && !service.isWatched ? 'unsure' : TONES[service.condition];
    const hasCard = findExplainingFinding(cards, SYMPTOM.service(service.name)) !== undefined;
    const { running = 0, wanted = 0 } = service.tasks ?? {};
    return {
      tone,
      sign: SIGNS[isInTrouble(service) ? 'bad' : tone],
      name: service.name,
      tasks: describeTasks(service, at - lastKnownAt),
      lacksTasks: running < wanted,
      news: hasCard ? undefined : newsInWords(service, at),
      next: service.explainedBy === undefined ? service.next : undefined,
      addresses: buildLinks(service.urls, ingress),
      volumes: shortenList(service.volumes).map((name) => ({
        name,
        about: service.volumes.includes(name) ? describeDisk(disks.get(name)) : '',
        isFull: disks.get(name)?.isAlmostFull === true,
      })),
    };
  });
  const outdated = restoredStacks.map((stack) => buildStackRow(stack, 'outdated', stack.why));
  if (rows.length + outdated.length === 0) return undefined;
  return {
    rows: [...outdated, ...rows],
    more: Math.max(0, total - rows.length),
    hasAddresses: rows.some(({ addresses }) => addresses.length > 0),
    hasVolumes: rows.some((row) => row.volumes.length > 0),
  };
}

function buildStackRow({ stack, next }: { stack: string; next: string }, tasks: string, news: string): ServiceRow {
  return {
    tone: 'bad',
    sign: SIGNS.bad,
    name: stack,
    tasks,
    lacksTasks: false,
    news,
    next,
    addresses: [],
    volumes: [],
  };
}

function describeTasks({ condition, tasks, isJob, lastKnown }: ServiceOverview, knownAge: number): string {
  if (isJob) return 'failing job';
  if (lastKnown !== undefined)
    return describeUnknownWithLastKnown(`${lastKnown.running} of ${lastKnown.wanted} ran`, knownAge);
  if (tasks === undefined) return 'unknown';
  return ['scheduled', 'done', 'stopped'].includes(condition) ? condition : `${tasks.running} of ${tasks.wanted}`;
}

function describeDisk(disk: VolumeOverview | undefined): string {
  if (disk === undefined) return 'no disk';
  return disk.use === undefined ? `${disk.sizeGiB} GiB` : `${disk.use.percent} % of ${disk.sizeGiB} GiB`;
}

function shortenList(all: readonly string[]): readonly string[] {
  return all.length <= MAX_ITEMS_IN_ROW
    ? all
    : [...all.slice(0, MAX_ITEMS_IN_ROW - 1), `and ${all.length - MAX_ITEMS_IN_ROW + 1} more`];
}
