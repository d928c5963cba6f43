import type { Observation, SwarmNode } from '../../../lib/cluster/seen/observation.ts';
import { changedInput, type PlantedBug, withNodes } from './planted-bug.ts';
import { workerTakesAnothersHostname } from './scenario.ts';

/** Bugs in reading AWS's answers. */
export const observingBugs: readonly PlantedBug[] = [
  {
    name: 'errors-taken-for-nothing',
    breaks: 'the controller treats an EC2 error as an empty list of instances',
    caughtBy: ['only-dead-nodes-are-removed', 'no-more-than-declared', 'whole-again', 'no-working-machine-is-ended'],
    faults: {
      fromTheStart: false,
      duration: 900_000,
      climates: ['calls-fail', 'ec2-throttled'],
      strikes: [{ kind: 'spec-changed', every: 60_000 }],
    },
    plant: () => {
      let last: Observation | undefined;
      return {
        observe: (real) => async () => {
          try {
            last = await real();
            return last;
          } catch (error) {
            if (last === undefined) throw error;
            return { ...last, instances: [] };
          }
        },
      };
    },
  },
  {
    name: 'errors-taken-for-terminated',
    breaks: 'when DescribeInstances fails, the controller treats all known machines as terminated',
    caughtBy: ['only-dead-nodes-are-removed', 'no-more-than-declared', 'one-per-logical-id'],
    plant: () => {
      let known: object = { Reservations: [] };
      return {
        carry: (real) => async (service, name, input, command) => {
          if (name !== 'DescribeInstances') return await real(service, name, input, command);
          try {
            known = await real(service, name, input, command);
            return known;
          } catch {
            return JSON.parse(JSON.stringify(known).replaceAll('"Name":"running"', '"Name":"terminated"'), withDates);
          }
        },
      };
    },
  },
  {
    name: 'known-by-hostname',
    breaks: "the controller finds a worker's machine by hostname only, which people and attackers can change",
    caughtBy: [
      'no-working-machine-is-ended',
      'looked-at-twice',
      'drained-before-removed',
      'only-dead-nodes-are-removed',
      'the-healthy-are-spared',
    ],
    scenario: workerTakesAnothersHostname,
    plant: changedInput((input) => {
      const instances = new Map(input.observation.instances.map((instance) => [instance.id, instance]));
      // Uses the address of the machine that the hostname names.
      const byHostname = (node: SwarmNode): SwarmNode => {
        const address = instances.get(node.hostname)?.privateIp;
        return node.raft === undefined && address !== undefined ? { ...node, address } : node;
      };
      return withNodes(input, (nodes) => nodes.map(byHostname));
    }),
  },
  {
    name: 'known-by-label',
    breaks: "the controller finds a node's manager by engine label only, which people copy",
    caughtBy: ['only-dead-nodes-are-removed', 'quorum-is-kept', 'whole-again'],
    faults: {
      fromTheStart: false,
      duration: 900_000,
      climates: [],
      strikes: [
        { kind: 'relabelled-by-hand', every: 45_000 },
        { kind: 'manager-and-volume-lost', every: 200_000 },
      ],
    },
    plant: changedInput((input) => withNodes(input, (nodes) => nodes.map(byLabel))),
  },
];

function byLabel(node: SwarmNode): SwarmNode {
  const { logicalId, raft } = node;
  if (logicalId === undefined) return node;
  return { ...node, address: logicalId, raft: raft && { ...raft, address: `${logicalId}:2377` } };
}

/** Turns dates into `Date` objects again after JSON. */
function withDates(key: string, value: unknown): unknown {
  return key === 'LaunchTime' && typeof value === 'string' ? new Date(value) : value;
}
