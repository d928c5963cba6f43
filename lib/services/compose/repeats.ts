import { JOB_LABELS, REPLICA_LABELS } from '../../base/names.ts';
import { parseImageName } from '../docker/image-name.ts';
import { labelsIn } from './labels.ts';
import { type BuildEvidence, readBuildEvidence } from './mounts/evidence/built.ts';
import { findKnownImage } from './mounts/unnamed/known-images.ts';
import { findHostsInCommand } from './order/hosts.ts';
import { hasHealthcheck, recogniseDatabaseServer, whyServer } from './order/once.ts';
import { NO_ORDER } from './order/start-order.ts';
import type { StartOrder } from './results.ts';
import type { Translation } from './translation.ts';
import { fieldAt, servicesOfTree, type TreeFields, textOf, textsOf } from './values/tree.ts';

const ENDS =
  'it stays ended if it exits with 0 during its first release, but is repeated after a later exit; ' +
  'add restart: always, or restart: "no" to run it once';

/**
 * Finds the services that may end for good under Compose, and that Swarm would start again. Only their first release
 * shows which of them do end (`../follow/ends/finished-services.ts`).
 */
export const repeats: Translation<ReadonlyMap<string, BuildEvidence>> = {
  gather: (_, files, { builds }) => readBuildEvidence(builds, [...(builds?.keys() ?? [])], files),
  translate(tree, { results: { order = NO_ORDER, loopback, builds } }, built) {
    const needs = [...order.needs.values()].flat();
    const services = servicesOfTree(tree);
    const hosts = new Set(
      services.flatMap(([, service]) => listVariablesAndCommand(service).flatMap(findHostsInCommand)),
    );
    const servicesByHealthcheck = Map.groupBy(services, ([, service]) => healthcheckOf(service));
    const notes: string[] = [];
    const mayEnd = new Map<string, 'likely' | 'possibly'>();
    for (const [name, service] of services) {
      const awaited = needs.flatMap((need) => (need.service === name ? [need.until] : []));
      if (isRestartDecided(name, service, order)) continue;
      const hasLoopback = (loopback?.get(name) ?? []).length > 0;
      const isDatabase = recogniseDatabaseServer(service, builds?.has(name) === true) !== undefined;
      const tool = findToolWithoutArguments(service);
      if (tool === undefined && whyServer(service, awaited, { hasLoopback, isDatabase })) continue;
      // A healthcheck only suggests a server if no other service has the same one, because a migration often shares the
      // healthcheck of its application.
      const hasOwnCheck = hasHealthcheck(service) && servicesByHealthcheck.get(healthcheckOf(service))?.length === 1;
      const note = describeNeedlessRestarts(name, service, built.get(name));
      if (note !== undefined) notes.push(note);
      const isServer = hasOwnCheck || hosts.has(name) || runsServer(service, built.get(name));
      const chance = isServer ? undefined : judgeChanceOfEnd(name, service, built.get(name));
      if (chance !== undefined) mayEnd.set(name, chance);
    }
    const lines = listLikelyEnds(mayEnd).map((service) => ({ service, line: ENDS }));
    return { notes, lines, results: { order: { ...order, mayEnd } } };
  },
};

/** Whether the files already show if a service should stay up or end. */
function isRestartDecided(name: string, service: TreeFields, order: StartOrder): boolean {
  if (order.once.has(name) || order.servers.has(name)) return true;
  // A service with several replicas is meant to stay up, because a one-off task such as a migration has only one.
  const hasReplicas = Number(textOf(fieldAt(service, 'deploy', 'replicas') ?? service.fields.get('scale'))) > 1;
  const hasPolicy = ['restart_policy', 'mode'].some((field) => fieldAt(service, 'deploy', field) !== undefined);
  const labels = labelsIn(fieldAt(service, 'deploy', 'labels'));
  return hasReplicas || hasPolicy || labels.has(JOB_LABELS.schedule) || labels.has(REPLICA_LABELS.range);
}

/** Returns the note for a service that evidently can end, and that Swarm would start again anyway. */
function describeNeedlessRestarts(
  name: string,
  service: TreeFields,
  built: BuildEvidence | undefined,
): string | undefined {
  if (textOf(service.fields.get('restart'))?.startsWith('on-failure')) {
    const remedy = 'if it should end, add to deploy: restart_policy: { condition: on-failure }';
    return `Swarm starts ${name} again also after exit code 0, in spite of restart: on-failure; ${remedy}`;
  }
  const tool = findToolWithoutArguments(service);
  if (tool === undefined && !isBareShell(service, built)) return undefined;
  const remedy = 'to leave it out, give it `profiles`';
  return `${name} only starts ${tool ?? 'a shell'}, which ends at once; ${remedy}`;
}

function listLikelyEnds(mayEnd: StartOrder['mayEnd'] = new Map()): readonly string[] {
  return [...mayEnd].flatMap(([name, chance]) => (chance === 'likely' ? name : []));
}

/**
 * Returns one note that names the services which are likely to end. It is for commands that show no plan, because a
 * plan says that below each service.
 */
export function describeRepeatedServices({ mayEnd }: StartOrder = NO_ORDER): readonly string[] {
  const names = listLikelyEnds(mayEnd);
  return names.length === 0 ? [] : [`${names.join(', ')}: ${ENDS}`];
}

const healthcheckOf = (service: TreeFields): string => textsOf(fieldAt(service, 'healthcheck', 'test')).join(' ');

/** Lists a service's variables as `NAME=value`, and its command. */
function listVariablesAndCommand({ fields }: TreeFields): readonly string[] {
  const variables = [...labelsIn(fields.get('environment'))].map(([name, value]) => `${name}=${textOf(value) ?? ''}`);
  return [...variables, textsOf(fields.get('command')).join(' ')];
}

/** Whether the service or its image has a port, or the image is known as a server. */
function runsServer({ fields }: TreeFields, built: BuildEvidence | undefined): boolean {
  if (fields.has('expose')) return true;
  if (fields.has('entrypoint')) return false;
  const command = textsOf(fields.get('command')).join(' ');
  const knownImage = findKnownImage(built?.image?.base ?? textOf(fields.get('image')) ?? '');
  if (command === '' && built?.image?.hasPort) return true;
  return (
    built?.image?.hasEntrypoint !== true && knownImage?.server.test(command || built?.image?.command || '-') === true
  );
}

const matchAsWord = (words: string) => new RegExp(`(?<![a-z])(${words})(?![a-z])`, 'i');

/** Matches the names and commands of work that ends. */
const ENDING_WORK = matchAsWord(
  '[a-z]*(migrat|seed|init|setup|install)[a-z]*|bootstrap|provision|prepare|create[a-z]*|fixtures?|import|restore|' +
    'backups?|dump|upgrade|build(er)?(?!/)|compile|generate|collectstatic|tests?|e2e|lint|cli|once|job|schedule:run|' +
    'stop-when-empty|certbot|flyway|liquibase|dbmate',
);
/** Matches the names and commands of servers and workers. */
const LASTING_WORK = matchAsWord(
  '[a-z]*(workers?|server|scheduler)|serve|start|dev|watch|listen(er)?|daemon|work|(celery)?beat|(super)?cron(d|ic)?|' +
    'queue|consumer?|bot|celery|sidekiq|horizon|g?unicorn|uvicorn|uwsgi|puma|fpm|nginx|supervisord|tunnel|agent|proxy|' +
    '(main|index|app)\\.([cm]?js|ts|py|jar)|dist/(src/)?main',
);
const ENDLESS_COMMAND = /\bwhile (true|:|sleep)|\bsleep (inf|\d+d)|\btail -[fF]/;

/** @returns `undefined` for a service that has a `restart`, and for a known worker */
function judgeChanceOfEnd(name: string, { fields }: TreeFields, built: BuildEvidence | undefined) {
  if (textOf(fields.get('restart'))) return undefined;
  const ownCommand = [...textsOf(fields.get('entrypoint')), ...textsOf(fields.get('command'))].join(' ');
  const command = ownCommand || (built?.image?.command ?? '');
  if (ENDLESS_COMMAND.test(command)) return undefined;
  // In `migrate && gunicorn`, the last step decides.
  const lastStep = command.split(/&&|;|\n/).findLast((step) => /\w/.test(step)) ?? '';
  const image = built?.image?.base ?? textOf(fields.get('image')) ?? '';
  const imageName = parseImageName(image).name;
  // A worker's name wins over the work that it does, as in `import-worker`.
  if (LASTING_WORK.test(name) && !ENDING_WORK.test(lastStep)) return undefined;
  if (ENDING_WORK.test(`${name} ${imageName} ${lastStep}`)) return 'likely';
  return LASTING_WORK.test(`${name} ${lastStep}`) ? undefined : 'possibly';
}

/**
 * Returns the name of a tool such as npm that a service starts without arguments, so that it only prints its help. The
 * ports of such a service are meant for `docker compose run`.
 */
function findToolWithoutArguments({ fields }: TreeFields): string | undefined {
  if (fields.has('command')) return undefined;
  const entrypoint = textsOf(fields.get('entrypoint')).join(' ');
  return /^(?:php )?(?:\S*\/)?(npm|npx|yarn|pnpm|composer|artisan)(?: --\S+)*$/.exec(entrypoint)?.[1];
}

/** Whether a service only starts a shell, which makes it a toolbox for `docker compose run`. */
function isBareShell({ fields }: TreeFields, built: BuildEvidence | undefined): boolean {
  if (['tty', 'stdin_open', 'entrypoint'].some((field) => fields.has(field))) return false;
  const command = textsOf(fields.get('command')).join(' ') || (built?.image?.command ?? '');
  return /^(\/bin\/)?(ba)?sh$/.test(command) && built?.image?.hasEntrypoint !== true;
}
