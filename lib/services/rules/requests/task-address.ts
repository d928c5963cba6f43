import { fieldAt, textOf } from '../../compose/values/tree.ts';
import { ignoresTaskSuffix, storesFullHostName, withTaskSuffix } from '../../docker/host-names.ts';
import { containerOf, imageOf } from '../../docker/service-spec.ts';
import { asNote } from '../findings.ts';
import type { PlannedService, RuleContext, ServiceCheck } from '../rule.ts';
import { listDependencies, listMentionedHosts, listUpstreamHosts } from './mentions.ts';

/** Matches the images of proxies that look up a name only when they start. */
const REMEMBERING_PROXY = /(nginx|openresty|haproxy|httpd|varnish)[^/]*$/;

/**
 * Says how to change a host name by which a proxy reaches the service. Such a name also leads to the task's own IP
 * address, which ends with the task. `deploy` doesn't change the name itself, because of Safety 34.
 */
export const noteTaskAddressBehindProxy: ServiceCheck = (service, context) => {
  const { name, spec, entry } = service;
  const hostname = containerOf(spec).Hostname;
  if (!hostname || withTaskSuffix(hostname) === hostname) return [];
  const hasStableAddress = textOf(fieldAt(entry, 'deploy', 'endpoint_mode')) !== 'dnsrr';
  if (!hasStableAddress || needsItsHostName(service, context)) return [];
  const proxy = context.planned.find(
    (other) => other.name !== name && listProxiedHosts(other, context).includes(hostname.toLowerCase()),
  );
  if (proxy === undefined) return [];
  const alias = [name, spec.Name].includes(hostname) ? '' : ` and the network alias ${hostname}`;
  const note =
    `${proxy.name} may keep sending requests to an old task of ${name}, because the host name ${hostname} also ` +
    `leads to the task's own IP address. Unless ${name} stores data under its host name, give it ` +
    `\`hostname: ${withTaskSuffix(hostname)}\`${alias}, deploy, and then run ` +
    `\`everswarm restart ${proxy.spec.Name}\``;
  return [asNote(note)];
};

function needsItsHostName({ name, spec }: PlannedService, { evidence }: RuleContext): boolean {
  const folders = (evidence.tasks.get(name) ?? []).flatMap(({ container }) => container?.byHostName ?? []);
  return storesFullHostName(spec) || folders.some((folder) => !ignoresTaskSuffix(spec, folder));
}

function listProxiedHosts({ name, spec }: PlannedService, { results }: RuleContext): readonly string[] {
  const upstreams = listUpstreamHosts(name, results);
  if (!REMEMBERING_PROXY.test(results.proxyFiles?.get(name)?.image ?? imageOf(spec))) return upstreams;
  return [...listMentionedHosts(spec), ...(upstreams.length > 0 ? upstreams : listDependencies(name, results))];
}
