import { shortList } from '../../../base/text/few.ts';
import type { Timestamp } from '../../../base/time.ts';
import { type ClusterFinding, findExplainingFinding, SYMPTOM } from '../../../cluster/diagnosis/finding.ts';
import type { ClusterOverview } from '../../../operate/overview/overview.ts';
import type { AppOverview } from '../../../operate/services/apps.ts';
import {
  describeAppBackup,
  isInTrouble,
  nameOfApp,
  newsInWords,
  releaseInWords,
  servicesInWords,
} from '../../../operate/services/in-words.ts';
import type { ServiceOverview, ServicesOverview } from '../../../operate/services/services-overview.ts';
import { wrapAdvice, wrapAfterLead, wrapList } from '../../terminal/layout.ts';
import type { Paint, TextTone } from '../../terminal/style.ts';

interface ViewOptions {
  readonly paint: Paint;
  readonly columns: number | undefined;
  readonly all: boolean;
  readonly now: Timestamp;
}

/** The most services that `status` names without `--all`, so that the list of machines stays on the screen. */
const MAX_NAMED = 6;

/** Formats each stack for `status`: its URLs, and below them its release and its last backup. */
export function appLines(apps: readonly AppOverview[], { paint, columns, all, now }: ViewOptions): readonly string[] {
  const named = all || apps.length <= MAX_NAMED / 2 + 1 ? apps : apps.slice(0, MAX_NAMED / 2);
  const width = Math.max('services'.length, ...named.map((app) => nameOfApp(app, apps).length));
  const lines = named.flatMap((app) => {
    const [release, backup] = [releaseInWords(app, now), describeAppBackup(app, now)];
    const facts = [
      ...(release === undefined ? [] : [`release ${release}`]),
      ...(backup === undefined ? [] : [`last backup ${paint(app.backup?.isOverdue ? 'bad' : 'plain', backup)}`]),
    ];
    const lead = `${paint('strong', nameOfApp(app, apps).padEnd(width))}  `;
    return [shortList(app.urls), facts.join('; ')]
      .filter((text) => text !== '')
      .flatMap((text, row) => wrapAfterLead(row === 0 ? lead : ' '.repeat(width + 2), text, columns));
  });
  const hiddenCount = apps.length - named.length;
  return hiddenCount === 0 ? lines : [...lines, paint('faint', `… and ${hiddenCount} more stacks (--all shows them)`)];
}

/**
 * Formats the services for `status`: a summary line, then each service that has a problem or is changing, the worst
 * first. Empty if there are no services.
 */
export function serviceStatusLines(overview: ClusterOverview, viewOptions: ViewOptions): readonly string[] {
  return [...newsLines(overview, viewOptions), ...restoredLines(overview.services, viewOptions)];
}

function restoredLines({ restoredStacks = [] }: ServicesOverview, { paint, columns }: ViewOptions): readonly string[] {
  if (restoredStacks.length === 0) return [];
  const items = restoredStacks.map(({ stack, why, next }) => ({
    lead: paint('bad', `✗ ${stack}`),
    text: `${why}. Run \`${next}\` again.`,
  }));
  return [`${paint('strong', 'stacks')}    ${items.length} outdated`, ...wrapList(items, columns)];
}

/** A single service gets the whole advice of the diagnosis. Several get only its commands, to keep the list short. */
function describeNextStep(
  services: readonly ServiceOverview[],
  findings: readonly ClusterFinding[],
): string | undefined {
  const [first, ...others] = services.filter(
    ({ explainedBy, next }) => explainedBy === undefined && next !== undefined,
  );
  if (first === undefined) return undefined;
  const finding = others.length === 0 ? findExplainingFinding(findings, SYMPTOM.service(first.name)) : undefined;
  const commands = new Set([first, ...others].map(({ next }) => `\`${next}\``));
  return finding?.nextStep.text ?? `Run ${[...commands].join(' and ')}.`;
}

function newsLines(
  { services, findings }: ClusterOverview,
  { paint, columns, all, now }: ViewOptions,
): readonly string[] {
  const summary = servicesInWords(services, now);
  if (summary === undefined) return [];
  const news = services.list.flatMap((service) => {
    const text = newsInWords(service, now);
    return text === undefined ? [] : [{ service, text }];
  });
  const named = all || news.length <= MAX_NAMED + 1 ? news : news.slice(0, MAX_NAMED);
  const items = named.map(({ service, text }) => {
    const { mark, tone } = chooseMark(service);
    return { lead: paint(tone, `${mark} ${service.name}`), text };
  });
  const hiddenCount = news.length - named.length;
  const step = describeNextStep(
    named.map(({ service }) => service),
    findings,
  );
  return [
    ...wrapAfterLead(`${paint('strong', 'services')}  `, summary, columns),
    ...wrapList(items, columns),
    ...(hiddenCount === 0 ? [] : [paint('faint', `  … and ${hiddenCount} more (--all shows them)`)]),
    ...(step === undefined ? [] : wrapAdvice('  → ', step, columns)),
  ];
}

function chooseMark(service: ServiceOverview): { readonly mark: string; readonly tone: TextTone } {
  if (!isInTrouble(service)) return { mark: '…', tone: 'busy' };
  return { mark: '✗', tone: service.isWatched ? 'bad' : 'busy' };
}
