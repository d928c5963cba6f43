import type { EventRecord } from '../../aws/store/events.ts';
import { shortList } from '../../base/text/few.ts';
import { describeUnknownWithLastKnown, formatAge } from '../../base/text/words.ts';
import { SILENT_AFTER_MS } from '../../cluster/diagnosis/controller-findings.ts';
import { answersInWords, listSilentAddresses } from '../addresses/in-words.ts';
import type { IngressOverview } from '../addresses/ingress-overview.ts';
import { protectionsInWords } from '../disks/backup-protection.ts';
import { isVolumeReady, volumesInWords } from '../disks/in-words.ts';
import { chooseOverviewHeadline, judgeMachines, type OverviewHeadline } from '../overview/headline.ts';
import type { ClusterOverview, GroupOverview } from '../overview/overview.ts';
import { describeRequestedStates, isClusterStopped, withoutScheduledChanges } from '../overview/requested-states.ts';
import { describeGroupSize } from '../overview/size-in-words.ts';
import { isInTrouble, servicesInWords } from '../services/in-words.ts';
import { type FindingCard, findingCards, splitAtCommands, type TextPart } from './finding-cards.ts';
import { buildDashboardHistory, type DashboardHistory } from './history.ts';
import type { LastReport } from './last-report.ts';
import {
  addressTroubleLines,
  buildForeignNodeLines,
  type DashboardLine,
  formatViewerTime,
  heldLines,
  rolloutLines,
  stepLines,
  unplacedLines,
  volumeTroubleLines,
} from './lines.ts';
import { type ZoneColumn, zoneColumns } from './map.ts';
import { type OrderButton, orderButtons } from './order-button.ts';
import { type AppRow, appRows, type ServiceTable, serviceTable } from './service-rows.ts';
import { type DashboardTone, SIGNS } from './tones.ts';
import { REASON_FIELD, type Viewer } from './widget-event.ts';

/** The result of a pressed button, shown at the top of the CloudWatch dashboard's widget. */
export interface ButtonNotice {
  readonly tone: DashboardTone;
  readonly text: string;
  /** When the reported event happened. @default it happened as the button was pressed */
  readonly at?: number;
}

interface ShownNotice {
  readonly tone: DashboardTone;
  readonly sign: string;
  readonly when: string | undefined;
  readonly parts: readonly TextPart[];
}

/** Everything that the widget shows, as plain text and numbers. The template adds the markup and escapes the text. */
export interface ConsoleView {
  readonly theme: Viewer['theme'];
  readonly cluster: string;
  readonly notice: ShownNotice | undefined;
  /** The worst finding, or else a summary such as `All services run`. It comes before the headline about the machines. */
  readonly verdict: (OverviewHeadline & { readonly sign: string }) | undefined;
  readonly headline: ButtonNotice & { readonly sign: string };
  /**
   * The diagnosed causes of the cluster's trouble (findings). The widget shows them above the services and machines
   * that they affect.
   */
  readonly findings: readonly FindingCard[];
  /** One calm line for each state that a person has asked for, such as a service that is scaled to 0. */
  readonly requested: readonly string[];
  /** True if the cluster is paused and stopped, so that the state of its parts says nothing. */
  readonly isStopped: boolean;
  readonly apps: readonly AppRow[];
  readonly facts: readonly { readonly label: string; readonly text: string; readonly tone: DashboardTone | 'plain' }[];
  readonly buttons: readonly OrderButton[];
  /**
   * The name of the text field in which a viewer says why they pause the controller, or `undefined` if there is no
   * Pause button.
   */
  readonly reasonField: string | undefined;
  readonly services: ServiceTable | undefined;
  readonly zones: readonly ZoneColumn[];
  readonly strangers: readonly DashboardLine[];
  /** The URLs that don't answer, and the labels that can't give their service a URL. */
  readonly addresses: readonly DashboardLine[];
  readonly volumes: readonly DashboardLine[];
  readonly steps: readonly DashboardLine[];
  readonly rollouts: readonly DashboardLine[];
  readonly held: readonly DashboardLine[];
  readonly history: DashboardHistory;
  /**
   * The version of `swarm.yaml`, and the time of the controller's last report unless that is overdue. The widget shows
   * them at its bottom, because they need no attention.
   */
  readonly footnotes: ConsoleView['facts'];
  readonly footer: string;
}

export interface ViewOptions {
  readonly viewer: Viewer;
  /** The ARN of the Lambda function that the dashboard's buttons invoke. */
  readonly endpoint: string;
  readonly notice: ButtonNotice | undefined;
}

/** The widget's height in lines of the history, beside its fixed parts, and how many of them a finding's card takes. */
const [FREE_LINES, LINES_OF_CARD, MIN_HISTORY_LINES] = [14, 5, 3];

/** Builds everything that the widget shows. `events` must have the newest first. */
export function buildConsoleView(
  overview: ClusterOverview,
  events: readonly EventRecord[],
  { viewer, endpoint, notice }: ViewOptions,
): ConsoleView {
  const { cluster, mode, asked, at } = overview;
  const buttonContext = { cluster, mode, endpoint };
  const headline = chooseHeadline(overview);
  const controller = listControllerFacts(overview);
  const shown = withoutScheduledChanges(overview);
  const isStopped = isClusterStopped(overview);
  const present = { ...overview, services: overview.services.list, maxLines: countHistoryLines(overview) };
  const when = `at ${formatViewerTime(at, viewer)} (${viewer.timeZone})`;
  return {
    theme: viewer.theme,
    cluster,
    notice: notice && showNotice(notice, viewer),
    verdict: describeVerdict(overview),
    apps: appRows(overview),
    headline: { ...headline, sign: SIGNS[headline.tone] },
    findings: findingCards(overview.findings),
    requested: describeRequestedStates(overview),
    isStopped,
    facts: [
      ...listServiceFacts(overview),
      ...listClusterFacts(overview),
      ...controller.filter(({ tone }) => tone !== 'plain'),
    ],
    // A controller that is resumed before the machines have started would replace them.
    buttons: isStopped ? [] : orderButtons(buttonContext),
    reasonField: mode === 'active' || mode === 'recovering' ? REASON_FIELD : undefined,
    services: serviceTable(overview),
    zones: zoneColumns(shown, buttonContext),
    strangers: buildForeignNodeLines(overview),
    addresses: overview.ingress === undefined ? [] : addressTroubleLines(overview.ingress, overview.findings),
    volumes: volumeTroubleLines(overview),
    steps: stepLines(overview),
    rollouts: rolloutLines(shown),
    held: [...heldLines(shown), ...unplacedLines(overview)],
    history: buildDashboardHistory(events, present, viewer),
    footnotes: controller.filter(({ tone }) => tone === 'plain'),
    footer: asked
      ? `The machines answered ${when}`
      : `Only EC2 was read ${when}, because the machines did not answer in time`,
  };
}

function showNotice({ tone, text, at }: ButtonNotice, viewer: Viewer): ShownNotice {
  const when = at === undefined ? undefined : formatViewerTime(at, viewer);
  return { tone, sign: SIGNS[tone], when, parts: splitAtCommands(text) };
}

function describeVerdict(overview: ClusterOverview): ConsoleView['verdict'] {
  const verdict = chooseOverviewHeadline(overview);
  if (verdict === undefined) return undefined;
  const { tone, text } = verdict;
  return {
    ...verdict,
    sign: tone === 'unsure' ? '!' : SIGNS[tone],
    text: text.charAt(0).toUpperCase() + text.slice(1),
  };
}

/** How many lines the history may have, so that it ends inside the widget, whose height is fixed. */
function countHistoryLines({ findings, apps, services }: ClusterOverview): number {
  return Math.max(MIN_HISTORY_LINES, FREE_LINES - LINES_OF_CARD * findings.length - apps.length - services.list.length);
}

function listServiceFacts(overview: ClusterOverview): ConsoleView['facts'] {
  const text = servicesInWords(overview.services, overview.at);
  const isDoubtful = overview.services.total === undefined || overview.services.list.some(isInTrouble);
  if (text === undefined) return [];
  // The count of services is shown without colour if the widget's first line already sums up the services in colour.
  if (describeVerdict(overview)) return [{ label: 'services', text, tone: 'plain' }];
  return [{ label: 'services', text, tone: isDoubtful ? 'unsure' : 'good' }];
}

function chooseHeadline(overview: ClusterOverview): ButtonNotice {
  const { mode, pause, recovery, lastPass, at, quorum } = overview;
  if (mode === 'removing') return { tone: 'unsure', text: 'Being deleted' };
  if (mode === 'paused') {
    const by = pause === undefined ? '' : ` by ${pause.by}, ${formatAge(at - pause.at)} ago: ${pause.reason}`;
    return { tone: 'unsure', text: `Paused${by}` };
  }
  if (mode === 'recovering') {
    return { tone: 'bad', text: `Recovering from ${recovery?.survivor ?? 'one manager'}` };
  }
  if (quorum.state === 'lost' || quorum.state === 'split') return { tone: 'bad', text: 'No quorum' };
  if (quorum.state === 'electing') return { tone: 'busy', text: 'Electing a leader' };
  if (quorum.state === 'unknown') return { tone: 'unsure', text: 'No answer' };
  const state = judgeMachines(overview);
  if (state === 'healthy') return { tone: 'good', text: 'Healthy' };
  if (state === 'changing') return { tone: 'busy', text: 'Changing' };
  const since = lastPass?.notWholeSince;
  return { tone: 'busy', text: since === undefined ? 'Degraded' : `Degraded for ${formatAge(at - since)}` };
}

/** The dashboard's colours for the quorum while its state is unknown, or while the managers elect a leader. */
const UNSETTLED_QUORUM_TONES: Readonly<Partial<Record<ClusterOverview['quorum']['state'], DashboardTone>>> = {
  unknown: 'unsure',
  electing: 'busy',
};

function chooseIngressTone(ingress: IngressOverview): DashboardTone {
  if (listSilentAddresses(ingress).some(({ state }) => state === 'open')) return 'bad';
  if (addressTroubleLines(ingress).length > 0) return 'busy';
  const isUnknown = ingress.addresses === undefined || ingress.balancer?.unseen !== undefined;
  return isUnknown ? 'unsure' : 'good';
}

function chooseVolumesTone(volumes: ClusterOverview['volumes']): DashboardTone {
  if (volumes.some(({ state }) => state === 'held')) return 'bad';
  if (volumes.some(({ state }) => state === 'unknown')) return 'unsure';
  return volumes.every(isVolumeReady) ? 'good' : 'busy';
}

/** Counts a group's healthy machines. A machine whose state is unknown must not look like an unhealthy machine. */
function describeGroupHealth({ declared, healthy, machines }: GroupOverview): string {
  const count = healthy > declared ? `${healthy} healthy, ${declared} declared` : `${healthy} of ${declared} healthy`;
  const unknown = machines.filter(({ condition }) => condition === 'unknown').length;
  if (unknown === 0) return count;
  const starting = machines.filter(({ condition }) => condition === 'starting').length;
  const missing = machines.flatMap(({ condition, logicalId }) => (condition === 'missing' ? (logicalId ?? []) : []));
  return [
    ...(healthy === 0 ? [] : [count]),
    ...(missing.length === 0 ? [] : [`${shortList(missing)} missing`]),
    ...(starting === 0 ? [] : [`${starting} starting`]),
    `${unknown} unknown`,
  ].join(', ');
}

function buildGroupFact(group: GroupOverview, now: number): ConsoleView['facts'][number] {
  const { name, declared, healthy, size, lastKnown } = group;
  if (lastKnown !== undefined) {
    const text = describeUnknownWithLastKnown(`${lastKnown.healthy} of ${declared} healthy`, now - lastKnown.at);
    return { label: name, text, tone: 'unsure' };
  }
  const text = `${describeGroupHealth(group)}${size === undefined ? '' : `, ${describeGroupSize(size, now)}`}`;
  return { label: name, text, tone: healthy >= declared ? 'good' : 'busy' };
}

function chooseQuorumTone({ state, margin, voters }: ClusterOverview['quorum']): DashboardTone | 'plain' {
  // A cluster with a single manager gets a neutral colour, because that is the user's choice. It is no fault, but not
  // good either.
  if (state === 'quorum' && voters === 1) return 'plain';
  const unsettled = UNSETTLED_QUORUM_TONES[state];
  if (unsettled !== undefined) return unsettled;
  if (margin !== undefined && margin > 0) return 'good';
  // A quorum that can't lose another manager is shown as a warning and not as an error, because each routine
  // replacement of a manager leads to that state.
  return state === 'quorum' ? 'unsure' : 'bad';
}

function listClusterFacts({ quorum, groups, ingress, volumes, at }: ClusterOverview): ConsoleView['facts'] {
  const quorumText = quorum.state === 'unknown' ? 'unknown' : quorum.words;
  return [
    ...(quorum.state === 'absent' ? [] : [{ label: 'quorum', text: quorumText, tone: chooseQuorumTone(quorum) }]),
    ...groups.map((group) => buildGroupFact(group, at)),
    ...(ingress === undefined
      ? []
      : [{ label: 'ingress', text: answersInWords(ingress), tone: chooseIngressTone(ingress) }]),
    ...(volumes.length === 0
      ? []
      : [{ label: 'volumes', text: volumesInWords(volumes, at), tone: chooseVolumesTone(volumes) }]),
    ...protectionsInWords(volumes, at).map((text) => ({ label: 'backups', text, tone: 'plain' as const })),
  ];
}

function listControllerFacts({ spec, lastPass, at }: ClusterOverview): ConsoleView['facts'] {
  return [
    {
      label: 'swarm.yaml',
      text: `version ${spec.version}, ${formatAge(at - spec.committedAt)} ago by ${spec.committedBy}`,
      tone: 'plain',
    },
    {
      label: 'controller',
      text: lastPass === undefined ? 'has not reported yet' : `last reported ${formatAge(at - lastPass.at)} ago`,
      tone: lastPass === undefined || at - lastPass.at > SILENT_AFTER_MS ? 'unsure' : 'plain',
    },
  ];
}

/** What the dashboard's widget shows instead of the services and machines if the cluster can't be read. */
export interface ProblemView {
  readonly theme: Viewer['theme'];
  readonly notice: ButtonNotice | undefined;
  readonly message: string;
  readonly remedy: string;
  /**
   * The status that the controller stored last, or `undefined` if there is none or the DynamoDB table can't be read.
   */
  readonly report: LastReport | undefined;
}
