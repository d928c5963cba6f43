import { isDeepStrictEqual } from 'node:util';
import { EVERSWARM_PROFILE } from '../../base/names.ts';
import { asFields } from '../../services/compose/read/merge.ts';
import { fieldsOf } from '../../services/compose/values/tree.ts';
import type { ServiceFacts } from '../../services/compose/visitors/service-facts.ts';
import { changeAt, type NewAddress, parseComposeData } from './compose-file.ts';
import { scalar } from './spec-file.ts';
import { insertYaml } from './yaml-insert.ts';

/*
 * The name of the Compose service that runs the web server Caddy, which gives a cluster with one machine HTTPS without
 * a load balancer. examples/one-machine has the same service, and says why Caddy needs each field.
 */

export const CADDY = 'caddy';
const VOLUME = 'certificates';

/** The path of Caddy's configuration, relative to the Compose file. */
export const CADDYFILE = 'caddy/Caddyfile';
/** The folder of the machine configuration (flavor) that opens Caddy's ports, relative to `swarm.yaml`. */
export const FLAVOR = './flavors/web-ports';
export const FLAVOR_FILE = `${FLAVOR}/flavor.yaml`;
export const FLAVOR_TEXT =
  '# The internet reaches these ports on every machine of the cluster.\nports: { 0.0.0.0/0: [80, 443] }\n';

export function caddyfile({ service, host, port }: NewAddress): string {
  return [
    '# Caddy gets the certificate, renews it, and redirects HTTP to HTTPS.',
    `${host} {`,
    `\treverse_proxy ${service.name}:${port} {`,
    '\t\tlb_try_duration 10s # a request waits while the service changes its task',
    '\t\ttransport http {',
    '\t\t\tkeepalive off # an open connection would lead to a task that stops',
    '\t\t}',
    '\t}',
    '}\n',
  ].join('\n');
}

/** Why Caddy can't run beside these services, as a clause. Returns `undefined` if it can. */
export function whyNoCaddy(services: readonly ServiceFacts[]): string | undefined {
  return services.flatMap(({ name, host, ports }) => {
    if (name === CADDY) return [`a service is called ${CADDY} already`];
    if (host !== undefined) return [`${name} has an address on the load balancer`];
    const taken = ports.find(({ outside }) => outside === 80 || outside === 443);
    return taken === undefined ? [] : [`${name} publishes port ${taken.outside}, which Caddy needs`];
  })[0];
}

/** The YAML to add for Caddy, as pairs of a path in the Compose file and a field to add there. */
function listCaddyFields(behind: ServiceFacts | undefined): readonly (readonly [readonly string[], string])[] {
  const networksField = behind?.tree.fields.get('networks');
  const networks = [...fieldsOf(networksField && asFields(networksField)).keys()].map(scalar);
  const [servicePath, healthcheckPath, deployPath] = [
    ['services', CADDY],
    ['services', CADDY, 'healthcheck'],
    ['services', CADDY, 'deploy'],
  ];
  const port = (number: number) => `{ target: ${number}, published: ${number}, mode: host }`;
  return [
    [servicePath, 'image: caddy:2'],
    [servicePath, `profiles: [${EVERSWARM_PROFILE}] # \`everswarm deploy\` starts it, and \`docker compose\` doesn't`],
    [servicePath, `ports: [${port(80)}, ${port(443)}]`],
    [servicePath, `volumes: ["./caddy:/etc/caddy:ro", "${VOLUME}:/data"]`],
    ...(networks.length === 0 ? [] : [[servicePath, `networks: [${networks.join(', ')}]`] as const]),
    [healthcheckPath, 'test: wget -q -O /dev/null http://127.0.0.1:2019/metrics'],
    [healthcheckPath, 'interval: 2s'],
    [healthcheckPath, 'start_period: 1m'],
    [deployPath, 'labels: { everswarm.release: caddy validate --config /etc/caddy/Caddyfile }'],
    [deployPath, 'update_config: { failure_action: rollback }'],
    [['volumes', VOLUME], 'labels: { everswarm.size: 1G }'],
  ];
}

/**
 * Adds Caddy and its volume to the text of a Compose file.
 * @param behind the service to which Caddy passes the requests
 * @returns `undefined` if the addition would change anything else in the file
 */
export function withCaddy(text: string, behind?: ServiceFacts): string | undefined {
  let changed: string | undefined = text;
  let expected = parseComposeData(text);
  if (Object.hasOwn(Object(Object(expected).volumes), VOLUME)) return undefined;
  for (const [path, field] of listCaddyFields(behind)) {
    changed &&= insertYaml(changed, path, { field });
    expected = changeAt(expected, path, (before) => ({ ...Object(before), ...Object(parseComposeData(field)) }));
  }
  return changed !== undefined && isDeepStrictEqual(parseComposeData(changed), expected) ? changed : undefined;
}
