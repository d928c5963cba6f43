import { SECOND, type Timestamp } from '../../../lib/base/time.ts';
import { SERVERS, STACK, type Visit } from './evidence.ts';
import { everswarm, type Shop } from './shop.ts';

/** Failed requests count as one outage if they are less than this far apart. */
const OUTAGE_GAP = 15 * SECOND;
const TASK_FORMAT = '{{.Name}} {{.Node}} {{.DesiredState}}: {{.CurrentState}} {{.Error}}';

interface Entry {
  readonly at: Timestamp;
  readonly text: string;
}

/** Prints the controller's actions, the mails and the outages since a time, in their order. */
export async function printHistory(
  { lab, stage, progress }: Shop,
  visits: readonly Visit[],
  since: Timestamp,
): Promise<void> {
  const events = (await stage.store.events(300)).toReversed();
  const entries: readonly Entry[] = [
    ...events.map(({ at, name, subject, reason }) => ({ at, text: `${name} ${subject}: ${reason}` })),
    ...lab.services.sns.topics.subscriptions.mails.map(({ at, subject }) => ({ at, text: `mail: ${subject}` })),
    ...listOutages(visits.filter(({ at }) => at >= since)),
  ];
  for (const { at, text } of entries.filter(({ at }) => at >= since).sort((a, b) => a.at - b.at))
    progress.say(`${new Date(at).toISOString().slice(11, 19)} ${text}`);
}

/** Prints what a person would look at after a failed round, because the lab is removed at the end. */
export async function printViews(shop: Shop): Promise<void> {
  for (const command of ['status', 'doctor']) await everswarm(shop, command);
  const listTasks = ['timeout', '20', 'docker', 'stack', 'ps', '--no-trunc', '--format', TASK_FORMAT, STACK];
  shop.progress.quote(await shop.stage.engines.onAnyManager(listTasks).catch(() => 'No manager lists the tasks.'));
}

function listOutages(visits: readonly Visit[]): readonly Entry[] {
  return SERVERS.flatMap((server) => {
    const failed = visits.filter((one) => one.server === server && one.answer === undefined);
    const outages: { at: Timestamp; until: Timestamp; count: number }[] = [];
    for (const { at } of failed.sort((a, b) => a.at - b.at)) {
      const last = outages.at(-1);
      if (last === undefined || at - last.until > OUTAGE_GAP) outages.push({ at, until: at, count: 1 });
      else Object.assign(last, { until: at, count: last.count + 1 });
    }
    return outages.map(({ at, until, count }) => ({
      at,
      text: `failed requests for ${server}: ${count} in ${Math.round((until - at) / SECOND)} s`,
    }));
  });
}
