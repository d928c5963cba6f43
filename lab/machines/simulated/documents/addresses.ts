import { ADDRESS_LABELS, BALANCER_CHECK_LABELS, HOST_LABELS, PRIVATE_LABELS } from '../../../../lib/base/names.ts';
import type { Machine } from '../machine.ts';
import type { SwarmState } from '../swarm/log.ts';
import type { Outcome, Script } from './document.ts';
import { listReport } from './list-report.ts';

/** `addresses` */
export function addresses(script: Script): Promise<Outcome> {
  return listReport(script, { name: 'services', timeout: 8_000 }, (state) => linesOf(script.machine, state));
}

function linesOf({ clockSkew }: Machine, state: SwarmState): readonly string[] {
  const own = [...state.services.values()].filter(({ labels }) => HOST_LABELS.some((name) => name in labels));
  return own.map(({ id, name, createdAt, labels, ports }) =>
    JSON.stringify({
      id,
      name,
      created: Math.floor((createdAt + clockSkew) / 1000),
      host: labels[ADDRESS_LABELS.host] ?? '',
      path: labels[ADDRESS_LABELS.path] ?? '',
      port: labels[ADDRESS_LABELS.port] ?? '',
      health: labels[ADDRESS_LABELS.health] ?? '',
      protocol: labels[ADDRESS_LABELS.protocol] ?? '',
      privateHost: labels[PRIVATE_LABELS.privateHost],
      key: labels[PRIVATE_LABELS.key],
      allow: labels[PRIVATE_LABELS.allow],
      balancerCheck: labels[BALANCER_CHECK_LABELS.balancerCheck],
      derivedCheck: labels[BALANCER_CHECK_LABELS.derivedCheck],
      ports: ports.map(({ target, published }) => `${target}:${published}:ingress `).join(''),
    }),
  );
}
