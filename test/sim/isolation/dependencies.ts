import assert from 'node:assert/strict';
import { clusterKey } from '../../../lib/aws/store/keys.ts';
import { recordKey } from '../../../lib/aws/store/record-kinds.ts';
import type { Store } from '../../../lib/aws/store/store.ts';
import type { PassDependencies } from '../../../lib/controller/loop/pass.ts';
import type { ReconcileDependencies } from '../../../lib/controller/loop/reconcile.ts';
import { awsError } from '../aws-error.ts';
import { SIDE_FAULTS, type SideFault, type SideFaultKind } from '../side/faults.ts';
import type { SideApi, Trouble } from '../side/troubles.ts';
import { OF_MANAGERS } from './records.ts';
import { type Breakage, REPAIRS } from './trial.ts';

function bug(): never {
  throw new TypeError('a bug');
}

const throwing = (name: keyof ReconcileDependencies): Breakage => ({
  overrides: () => ({ dependencies: (real) => ({ ...real, [name]: bug }) }),
  told: /TypeError: a bug/,
});

const denied = (call: string): Breakage => ({
  overrides: () => ({
    carry:
      (real) =>
      (...given) =>
        given[1] === call ? Promise.reject(awsError('UnauthorizedOperation', 403)) : real(...given),
  }),
  told: new RegExp(`${call} failed`),
});

const deniedInTable = (method: keyof Store): Breakage => ({
  overrides: () => ({
    store: (real) => ({ ...real, [method]: () => Promise.reject(awsError('AccessDeniedException', 400)) }),
  }),
  failsFunction: true,
});

/** A fault of the seeds, with these troubles of APIs instead of drawn ones. */
const lasting = (kind: SideFaultKind, ...troubles: readonly (readonly [SideApi, Trouble])[]): Breakage => ({
  begin(world) {
    const fault: SideFault = SIDE_FAULTS[kind];
    void fault.begin(world, world.dice(99));
    for (const [api, trouble] of troubles) world.troubles.apis.set(api, trouble);
  },
});

/** Values, and what reports a pass that has failed anyway. */
type Unbreakable = 'clock' | 'owner' | 'cluster' | 'correlationId' | 'onFailedPass';

/** The ways in which each dependency of the controller breaks. */
const DEPENDENCIES: {
  readonly [K in Exclude<keyof ReconcileDependencies, Unbreakable>]: Readonly<Record<string, Breakage>>;
} = {
  store: {
    'the table refuses to give the records': { ...deniedInTable('load'), holds: REPAIRS },
    'the table refuses to give the status': deniedInTable('status'),
    'the table refuses to take the status': deniedInTable('putStatus'),
    'the event log hangs, and a volume gives it news': {
      ...lasting('volume-in-unknown-state', ['event-log', 'hangs']),
      failsFunction: true,
      shown: /logging events/,
    },
  },
  observe: {
    'EC2 refuses to list instances': {
      ...denied('DescribeInstances'),
      told: undefined,
      failsFunction: true,
      holds: REPAIRS,
    },
    'EC2 refuses to list volumes': { ...denied('DescribeVolumes'), holds: OF_MANAGERS },
    'EC2 refuses to list interfaces': { ...denied('DescribeNetworkInterfaces'), holds: OF_MANAGERS },
    'EC2 refuses to list status checks': denied('DescribeInstanceStatus'),
    'SSM refuses to list its agents': denied('DescribeInstanceInformation'),
    'a volume has an unknown state': { ...lasting('volume-in-unknown-state'), told: /a state of vol-\w+ that/ },
  },
  probe: { 'all probes take over 12 s': lasting('probes-slow') },
  listAddresses: {
    'the reader of addresses throws': throwing('listAddresses'),
    'the list of addresses takes 10 s': { begin: ({ troubles }) => troubles.delays.set('addresses', 10_000) },
  },
  askAboutNetwork: { 'the check of the networks throws': throwing('askAboutNetwork') },
  // It is asked only during a refresh. `../amis/stories.long.test.ts` breaks it.
  askAboutTrial: {},
  // It is asked only during a rollout. `../stories/ebs-key.test.ts` breaks it.
  askAboutKey: {},
  // It is asked only before a disruption. `../visitors/stories.test.ts` breaks it.
  askAboutImpact: {},
  askAboutLoads: {
    'the reader of reservations throws': throwing('askAboutLoads'),
    'the list of reservations takes 10 s': lasting('loads-slow'),
  },
  observeBalancer: {
    'the reader of the load balancer throws': throwing('observeBalancer'),
    'the load balancer hangs': { ...lasting('balancer-fails', ['balancer', 'hangs']), told: /load balancer/ },
  },
  plan: {
    'the planner of addresses throws': {
      overrides: () => ({ dependencies: (real) => ({ ...real, observeBalancer: withEmptyRoute }) }),
      told: /planning addresses/,
    },
  },
  perform: {
    'EC2 refuses to terminate a stopped worker': {
      ...lasting('stopped-worker-is-protected'),
      told: /terminate the machine \(i-\w+\): OperationNotPermitted/,
    },
    'snapshots hang': { ...lasting('snapshots-fail', ['snapshots', 'hangs']), told: /backups/ },
    'the second Region hangs': {
      ...lasting('second-region-fails', ['second-region', 'hangs']),
      check({ table }) {
        const record = table.get({ pk: clusterKey('sim'), sk: recordKey('backupCheck', undefined) });
        assert.match(JSON.stringify(record), /did not answer in time/);
      },
    },
    'tags for backups and the event log are denied': {
      ...lasting('backup-tags-fail', ['backup-tags', 'denied'], ['event-log', 'denied']),
      shown: /looking after backups/,
      failsFunction: true,
    },
  },
  watch: {
    'a service stays down': { ...lasting('service-stays-down'), told: /Service Down/ },
    'the list of services never comes': {
      begin: ({ troubles }) => troubles.delays.set('services', 15_000),
      told: /checking the services/,
    },
  },
  sender: {
    'EventBridge refuses events': {
      ...lasting('service-stays-down', ['event-bus', 'denied']),
      shown: /sending events/,
    },
  },
  onPass: { 'the metrics throw': throwing('onPass') },
  updateRoutingAlgorithms: { 'the update of target groups throws': throwing('updateRoutingAlgorithms') },
};

/** A load balancer with a target group on which every planner fails. */
function withEmptyRoute(): ReturnType<NonNullable<PassDependencies['observeBalancer']>> {
  return Promise.resolve({ seen: true, value: Object({ routes: [{}] }) });
}

export const BROKEN: Readonly<Record<string, Breakage>> = Object.assign({}, ...Object.values(DEPENDENCIES));
