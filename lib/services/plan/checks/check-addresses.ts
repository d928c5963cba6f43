import { addressesOf } from '../../../cluster/addresses/addresses.ts';
import { siteProblemsOf } from '../../../cluster/addresses/labels.ts';
import { lostToRedirects } from '../../../cluster/addresses/redirected.ts';
import { howToCover, NOT_COVERED } from '../../../cluster/addresses/secure-hosts.ts';
import { sitePortsOf } from '../../../cluster/addresses/sites.ts';
import type { AddressedService } from '../../../cluster/seen/services-seen.ts';
import { NO_BALANCER } from '../../../operate/addresses/ingress-overview.ts';
import type { Bundle } from '../../compose/bundle.ts';
import { addressLabelsOf, wantsAddress } from '../../compose/checks/address-labels.ts';
import { portsOf } from '../../compose/ports.ts';
import { fieldAt, fieldsOf, itemsOf, type Tree, textOf } from '../../compose/values/tree.ts';
import type { StackPlanInput } from '../../model/plan-input.ts';
import { addressedServiceOf, addressLabels } from '../../swarm/addressed-service.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { privateProblems } from './check-private.ts';

/** Stands for a port that Swarm chooses when it creates the service. It chooses from 30000 on. */
const CHOSEN_BY_SWARM = 30_000;
/** Later than any service that exists. */
const NOT_CREATED = Number.MAX_SAFE_INTEGER / 2;

/** Reports labels of the files' services that can't give them an address, also because another service has it. */
export function checkAddresses(
  { tree, stack, problems }: Pick<Bundle, 'tree' | 'stack' | 'problems'>,
  known: Pick<SwarmInventory, 'addressed'>,
  { intent, cluster }: StackPlanInput,
): void {
  const { balancer, ingress } = cluster;
  const { secureHosts, redirects } = ingress?.deployment ?? {};
  const declared = [...fieldsOf(tree.fields.get('services'))].map(([key, service]) => {
    return { key, service, name: `${stack}_${key}`, labels: addressLabelsOf(service) };
  });
  const wanted = declared.filter(({ service }) => wantsAddress(service));
  if (wanted.length === 0) return;
  const existing = known.addressed.flatMap((service) => addressedServiceOf(service) ?? []);
  const others = existing.filter(
    ({ name }) => !declared.some((own) => own.name === name) && !(intent.prune && name.startsWith(`${stack}_`)),
  );
  const own = wanted.map(({ name, service, labels }, index): AddressedService => {
    const { id = name, createdAt = NOT_CREATED + index } = existing.find((one) => one.name === name) ?? {};
    return {
      id,
      name,
      createdAt,
      labels: addressLabels((label) => (labels.has(label) ? (textOf(labels.get(label)) ?? '') : undefined)),
      ports: publishedBy(service),
    };
  });
  const all = addressesOf([...own, ...others], balancer?.seen === true ? balancer.value : undefined, secureHosts);
  const hasSites = sitePortsOf(cluster.spec).length > 0;
  const found = hasSites
    ? own.flatMap(siteProblemsOf)
    : [...all.problems, ...lostToRedirects(all.addresses, redirects)];
  for (const { key, service, name, labels } of wanted) {
    const report = (at: string, value: string | undefined, what: string, remedy: string): void => {
      const label = labels.get(at);
      const path = ['services', key, ...(label === undefined ? [at] : ['deploy', 'labels', at])];
      problems.add((label ?? fieldAt(service, at) ?? service).place, path, value, what, remedy);
    };
    const mistakes = found.filter((problem) => problem.service === name);
    const obstacles = privateProblems(service, cluster);
    const lacks = balancer === undefined && !hasSites ? [NO_BALANCER] : [];
    for (const { place, value, found: what, remedy } of obstacles.length > 0 ? obstacles : [...lacks, ...mistakes]) {
      const lines = what === NOT_COVERED ? howToCover(value, secureHosts ?? []) : '';
      report(place, value === '' ? undefined : value, what, `${remedy}${lines}`);
    }
  }
}

/** Entries that Docker can't read are reported elsewhere. */
function publishedBy(service: Tree): AddressedService['ports'] {
  return itemsOf(fieldAt(service, 'ports'))
    .flatMap((entry) => portsOf(entry) ?? [])
    .filter(({ protocol }) => protocol === 'tcp')
    .map(({ target, published = CHOSEN_BY_SWARM, mode }) => ({
      target,
      published,
      mode: mode === 'host' ? 'host' : 'ingress',
    }));
}
