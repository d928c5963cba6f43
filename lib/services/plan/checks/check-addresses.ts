import { STACK_LABEL } from '../../../base/names.ts';
import { assignServiceAddresses } from '../../../cluster/addresses/addresses.ts';
import { findSiteProblems } from '../../../cluster/addresses/labels.ts';
import { findRedirectedHosts } from '../../../cluster/addresses/redirected.ts';
import { explainHowToCoverHost, NOT_COVERED } from '../../../cluster/addresses/secure-hosts.ts';
import { listSitePorts } from '../../../cluster/addresses/sites.ts';
import type { AddressedService } from '../../../cluster/seen/services-seen.ts';
import { NO_BALANCER } from '../../../operate/addresses/ingress-overview.ts';
import type { Bundle } from '../../compose/bundle.ts';
import { addressLabelsOf, wantsAddress } from '../../compose/checks/address-labels.ts';
import { parsePortEntry } from '../../compose/ports.ts';
import { stackLine } from '../../compose/read/stack-name.ts';
import { fieldAt, fieldsOf, itemsOf, type Tree, textOf } from '../../compose/values/tree.ts';
import type { ServiceSpec } from '../../docker/service-spec.ts';
import type { StackPlanInput } from '../../model/plan-input.ts';
import { addressLabels, toAddressedService } from '../../swarm/addressed-service.ts';
import type { SwarmInventory } from '../../swarm/answers.ts';
import { listHostsAndPaths } from '../../swarm/specs/private-host.ts';
import { findPrivateHostProblems } from './check-private.ts';

/** A stand-in for a published port that Swarm has yet to choose. Swarm chooses ports from 30000 on. */
const CHOSEN_BY_SWARM = 30_000;
/** The creation time of a service that doesn't exist yet. It is later than that of any existing service. */
const NOT_CREATED = Number.MAX_SAFE_INTEGER / 2;

/** Reports the labels that can't give a service its URL, for example because another service has that URL. */
export function checkAddresses(
  { tree, stack, problems, results }: Pick<Bundle, 'tree' | 'stack' | 'problems' | 'results'>,
  known: Pick<SwarmInventory, 'addressed'>,
  { intent, cluster }: StackPlanInput,
): void {
  const { balancer, ingress } = cluster;
  const { secureHosts, redirects } = ingress?.deployment ?? {};
  const declared = [...fieldsOf(tree.fields.get('services'))].map(([key, service]) => {
    return { key, service, name: `${stack}_${key}`, labels: addressLabelsOf(service) };
  });
  const servicesWithUrl = declared.filter(({ service }) => wantsAddress(service));
  if (servicesWithUrl.length === 0) return;
  const existing = known.addressed.flatMap((service) => toAddressedService(service) ?? []);
  const others = existing.filter(
    ({ name }) => !declared.some((own) => own.name === name) && !(intent.prune && name.startsWith(`${stack}_`)),
  );
  const own = servicesWithUrl.map(({ name, service, labels }, index): AddressedService => {
    const { id = name, createdAt = NOT_CREATED + index } = existing.find((one) => one.name === name) ?? {};
    return {
      id,
      name,
      createdAt,
      labels: addressLabels((label) => (labels.has(label) ? (textOf(labels.get(label)) ?? '') : undefined)),
      ports: listPublishedTcpPorts(service),
    };
  });
  const assignment = assignServiceAddresses(
    [...own, ...others],
    balancer?.seen === true ? balancer.value : undefined,
    secureHosts,
  );
  const hasSites = listSitePorts(cluster.spec).length > 0;
  const found = hasSites
    ? own.flatMap(findSiteProblems)
    : [...assignment.problems, ...findRedirectedHosts(assignment.addresses, redirects)];
  const balancerProblems = balancer === undefined && !hasSites ? [NO_BALANCER] : [];
  for (const one of servicesWithUrl) {
    const namesakes = results.origin?.isNamedByFolder
      ? known.addressed
          .map(({ Spec }) => Spec)
          .filter(({ Name, Labels }) => Name !== one.name && Name === `${Labels?.[STACK_LABEL]}_${one.key}`)
      : [];
    const mistakes = found
      .filter((problem) => problem.service === one.name)
      .map((problem) => withStackAdvice(problem, namesakes));
    const obstacles = findPrivateHostProblems(one.service, cluster);
    const reported = obstacles.length > 0 ? obstacles : [...balancerProblems, ...mistakes];
    for (const problem of reported) reportAtLabel(problems, one, withCoverAdvice(problem, secureHosts));
  }
}

type LabelProblem = Record<'place' | 'value' | 'found' | 'remedy', string>;

/**
 * A clone in another folder gets another stack name, and so meets its own service as the owner of its URL.
 * @param namesakes the services of other stacks that have the same name in their files
 */
function withStackAdvice(problem: LabelProblem, namesakes: readonly ServiceSpec[]): LabelProblem {
  const stack = namesakes.find((spec) => listHostsAndPaths(spec).includes(problem.value))?.Labels?.[STACK_LABEL];
  if (stack === undefined) return problem;
  const same = `\`everswarm deploy ${stack}\` if this is the same project, or write \`${stackLine(stack)}\` in the file`;
  return { ...problem, remedy: `${same}. For a second stack with its own data, use ${problem.remedy}` };
}

/** If no certificate covers a host, adds the lines for swarm.yaml that would cover it. */
function withCoverAdvice(problem: LabelProblem, secureHosts: readonly string[] = []): LabelProblem {
  if (problem.found !== NOT_COVERED) return problem;
  return { ...problem, remedy: `${problem.remedy}${explainHowToCoverHost(problem.value, secureHosts)}` };
}

/** Reports a problem at the label that it names, or else at the service's field of that name. */
function reportAtLabel(
  problems: Bundle['problems'],
  { key, service }: { readonly key: string; readonly service: Tree },
  { place, value, found, remedy }: LabelProblem,
): void {
  const label = addressLabelsOf(service).get(place);
  const path = ['services', key, ...(label === undefined ? [place] : ['deploy', 'labels', place])];
  const entry = label ?? fieldAt(service, place) ?? service;
  problems.add(entry.place, path, value === '' ? undefined : value, found, remedy);
}

/** Lists the TCP ports that a service publishes. Entries that Docker can't read are reported by another check. */
function listPublishedTcpPorts(service: Tree): AddressedService['ports'] {
  return itemsOf(fieldAt(service, 'ports'))
    .flatMap((entry) => parsePortEntry(entry) ?? [])
    .filter(({ protocol }) => protocol === 'tcp')
    .map(({ target, published = CHOSEN_BY_SWARM, mode }) => ({
      target,
      published,
      mode: mode === 'host' ? 'host' : 'ingress',
    }));
}
