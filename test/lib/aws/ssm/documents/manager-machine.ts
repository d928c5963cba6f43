import { createHash } from 'node:crypto';
import { StubMachine } from '../../machine.ts';

export const ME = 'i-0000000a';

/** Ids as random as real node ids, so that they compress equally badly. */
export const idOf = (index: number) =>
  BigInt(`0x${createHash('md5').update(String(index)).digest('hex')}`)
    .toString(36)
    .padStart(25, '0');

/** The engine's list of tasks, with its order of fields. @param all the node, state and grace period of each */
export function tasks(
  all: readonly { readonly node?: string; readonly state?: string; readonly seconds?: number }[],
): string {
  return JSON.stringify(
    all.map(({ node, state = 'running', seconds }, index) => ({
      ID: `task${index}`,
      Spec: {
        ContainerSpec: {
          Args: ['"NodeID":"no","Status":{"State":"running"}'],
          StopGracePeriod: seconds && seconds * 1e9,
          Mounts: [{ Type: 'volume' }, { Type: 'bind' }],
        },
      },
      ServiceID: 's',
      NodeID: node,
      Status: { Timestamp: '2026-01-05T12:00:00Z', State: state, ContainerStatus: { PID: 7 } },
      DesiredState: 'running',
      NetworksAttachments: [{ Network: { ID: 'n' } }, { Network: { ID: 'm' } }],
    })),
  );
}

/** A manager of a Swarm with this many nodes. Docker lists its three managers last. */
export async function manager(nodes: number, leader = ME): Promise<StubMachine> {
  const made = await StubMachine.create();
  await made.serveEngine();
  const lines = Array.from({ length: nodes }, (_, index) => {
    const place = index - (nodes - 3);
    const hostname = place < 0 ? `i-${idOf(-index).slice(0, 17)}` : `i-0000000${'abc'[place]}`;
    const raft = { reachability: 'reachable', leader: hostname === leader, addr: `10.42.0.${place}:2377` };
    return JSON.stringify({
      id: idOf(index),
      version: 20 + index,
      hostname,
      role: place < 0 ? 'worker' : 'manager',
      availability: 'active',
      state: 'ready',
      addr: `10.42.${index >> 8}.${index & 255}`,
      logicalId: '',
      settings: '0123456789ab',
      drained: index === 0 ? '12' : '',
      labelled: '0123456789ab',
      manager: place < 0 ? null : raft,
    });
  });
  const own = idOf(nodes - 3);
  await made.put('nodes', `${lines.join('\n')}\n`);
  await made.put(
    'info',
    `{"version":"1","nodeId":"${own}","nodeAddr":"10.42.0.10","localState":"active","controlAvailable":true,"error":"","clusterId":"c"}`,
  );
  await made.put('run/boot', 'done\n');
  await made.put('unit', 'active');
  await made.stub('systemctl', 'cat unit');
  await made.stub('uname', `echo ${ME}`);
  await made.stub('docker', 'case "$*" in info*) cat info ;; *inspect*) cat nodes ;; *) echo id ;; esac');
  await made.put('tasks', tasks([{ node: own }, { node: own }, { node: idOf(0) }, {}]));
  await made.stub(
    'curl',
    `case "$*" in
      */api/token*) echo token ;; */instance-id*) echo ${ME} ;; */_ping*) echo -n OK ;;
      *'"node":['*) cat drained-tasks ;; */tasks*) cat tasks ;;
    esac`,
  );
  return made;
}
