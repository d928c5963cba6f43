import { shortList } from '../../../base/text/few.ts';
import { readRequestedAddress } from '../../../cluster/addresses/labels.ts';

/** Asks the reader of `deploy` why it would refuse labels with these hosts and this path, and what it allows. */
export function findLabelRefusal(hosts: readonly string[], path: string): string | undefined {
  const [problem] = readRequestedAddress({
    id: '',
    name: '',
    createdAt: 0,
    labels: { host: hosts.join() || '*', path, port: '', health: '', protocol: '' },
    ports: [{ target: 80, published: 80, mode: 'ingress' }],
  }).problems;
  return problem && `${problem.value} ${problem.found} (use ${problem.remedy})`;
}

/** Selects as many hosts as `deploy` accepts beside a path. The `notes` name the other hosts. */
export function selectAcceptedHosts(
  service: string,
  hosts: readonly string[],
  path: string,
): { readonly hosts: readonly string[]; readonly notes: readonly string[] } {
  const refusal = findLabelRefusal(hosts, path);
  if (refusal === undefined || hosts.length === 0) return { hosts, notes: [] };
  // The `www` of another host is left out first, because the load balancer can redirect it without a label.
  const canRedirect = (host: string): boolean => host.startsWith('www.') && hosts.includes(host.slice('www.'.length));
  const accepted: string[] = [];
  for (const host of hosts.toSorted((one, other) => Number(canRedirect(one)) - Number(canRedirect(other)))) {
    if (findLabelRefusal([...accepted, host], path) === undefined) accepted.push(host);
  }
  const leftOut = hosts.filter((host) => !accepted.includes(host));
  const remedy = leftOut.some(canRedirect)
    ? " A domain's www needs no label with `www: redirect` in swarm.yaml (`everswarm docs addresses`)."
    : '';
  return {
    hosts: accepted,
    notes: [`The labels of ${service} leave out ${shortList(leftOut)}, because ${refusal}.${remedy}`],
  };
}
