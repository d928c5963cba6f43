import { JOB_LABELS, REPLICA_LABELS } from '../../base/names.ts';
import { labelsIn } from './labels.ts';
import { type BuildEvidence, readBuilt } from './mounts/evidence/built.ts';
import { knownImage } from './mounts/unnamed/known-images.ts';
import { hostsIn } from './order/hosts.ts';
import { hasHealthcheck, knownDatabase, whyServer } from './order/once.ts';
import { NO_ORDER } from './order/start-order.ts';
import type { StartOrder } from './results.ts';
import type { Translation } from './translation.ts';
import { fieldAt, servicesOf, type TreeFields, textOf, textsOf } from './values/tree.ts';

const REPEATS = 'Swarm repeats it whenever it ends; add restart: always, or restart: "no" to run it once';

/** Names the services that may end for good on a laptop, and that Swarm starts again. Their policy would be a guess. */
export const repeats: Translation<ReadonlyMap<string, BuildEvidence>> = {
  gather: (_, files, { builds }) => readBuilt(builds, [...(builds?.keys() ?? [])], files),
  translate(tree, { results: { order = NO_ORDER, loopback, builds } }, built) {
    const needs = [...order.needs.values()].flat();
    const services = servicesOf(tree);
    const hosts = new Set(services.flatMap(([, service]) => settingsOf(service).flatMap(hostsIn)));
    const checks = Map.groupBy(services, ([, service]) => checkOf(service));
    const notes: string[] = [];
    const repeated: string[] = [];
    for (const [name, service] of services) {
      const awaited = needs.flatMap((need) => (need.service === name ? [need.until] : []));
      const isDecided =
        order.once.has(name) ||
        order.servers.has(name) ||
        // A migration has only one replica.
        Number(textOf(fieldAt(service, 'deploy', 'replicas') ?? service.fields.get('scale'))) > 1 ||
        ['restart_policy', 'mode'].some((field) => fieldAt(service, 'deploy', field) !== undefined) ||
        [JOB_LABELS.schedule, REPLICA_LABELS.range].some((one) =>
          labelsIn(fieldAt(service, 'deploy', 'labels')).has(one),
        );
      const hasLoopback = (loopback?.get(name) ?? []).length > 0;
      const isDatabase = knownDatabase(service, builds?.has(name) === true) !== undefined;
      const tool = bareTool(service);
      if (isDecided || (tool === undefined && whyServer(service, awaited, { hasLoopback, isDatabase }))) continue;
      // A migration often shares the check of its application.
      const hasOwnCheck = hasHealthcheck(service) && checks.get(checkOf(service))?.length === 1;
      if (textOf(service.fields.get('restart'))?.startsWith('on-failure')) {
        const remedy = 'if it should end, add to deploy: restart_policy: { condition: on-failure }';
        notes.push(`Swarm starts ${name} again also after exit code 0, in spite of restart: on-failure; ${remedy}`);
      } else if (tool !== undefined || isBareShell(service, built.get(name))) {
        const remedy = 'to leave it out, give it `profiles`';
        notes.push(`${name} only starts ${tool ?? 'a shell'}, which ends at once, and Swarm repeats that; ${remedy}`);
      } else if (!(hasOwnCheck || hosts.has(name) || runsServer(service, built.get(name)))) {
        repeated.push(name);
      }
    }
    const lines = repeated.map((service) => ({ service, line: REPEATS }));
    return { notes, lines, results: { order: { ...order, repeated } } };
  },
};

/** The same without a plan. */
export function repeatNotes({ repeated = [] }: StartOrder = NO_ORDER): readonly string[] {
  return repeated.length === 0 ? [] : [`${repeated.join(', ')}: ${REPEATS}`];
}

const checkOf = (service: TreeFields): string => textsOf(fieldAt(service, 'healthcheck', 'test')).join(' ');

/** Its variables as `NAME=value`, and its command. */
function settingsOf({ fields }: TreeFields): readonly string[] {
  const variables = [...labelsIn(fields.get('environment'))].map(([name, value]) => `${name}=${textOf(value) ?? ''}`);
  return [...variables, textsOf(fields.get('command')).join(' ')];
}

/** Whether the service or its image has a port, or the image is known as a server. */
function runsServer({ fields }: TreeFields, built: BuildEvidence | undefined): boolean {
  if (fields.has('expose')) return true;
  if (fields.has('entrypoint')) return false;
  const command = textsOf(fields.get('command')).join(' ');
  const known = knownImage(built?.image?.base ?? textOf(fields.get('image')) ?? '');
  if (command === '' && built?.image?.hasPort) return true;
  return built?.image?.hasEntrypoint !== true && known?.server.test(command || built?.image?.command || '-') === true;
}

/** Without arguments, these only print their help. A port is then for `docker compose run`. */
function bareTool({ fields }: TreeFields): string | undefined {
  if (fields.has('command')) return undefined;
  const entrypoint = textsOf(fields.get('entrypoint')).join(' ');
  return /^(?:php )?(?:\S*\/)?(npm|npx|yarn|pnpm|composer|artisan)(?: --\S+)*$/.exec(entrypoint)?.[1];
}

/** Such a service is a toolbox for `docker compose run`. */
function isBareShell({ fields }: TreeFields, built: BuildEvidence | undefined): boolean {
  if (['tty', 'stdin_open', 'entrypoint'].some((field) => fields.has(field))) return false;
  const command = textsOf(fields.get('command')).join(' ') || (built?.image?.command ?? '');
  return /^(\/bin\/)?(ba)?sh$/.test(command) && built?.image?.hasEntrypoint !== true;
}
