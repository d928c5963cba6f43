import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../lib/cluster/cluster.ts';
import type { MachinesNoted } from '../../../../../lib/cluster/machine.ts';
import { noteMachines } from '../../../../../lib/controller/loop/events/losses.ts';
import {
  changeGroup,
  instanceId,
  NOW,
  planInput,
  probeAll,
  type TestCluster,
  terminate,
  wholeCluster,
} from '../../../../support/cluster.ts';
import { setState } from '../../plan/worlds.ts';

const note = (cluster: TestCluster, before?: MachinesNoted) => noteMachines(new Cluster(planInput(cluster)), before);
const lostIn = ({ lost }: MachinesNoted) => lost.map(({ instanceId: id }) => id);

describe('a machine that ended', () => {
  it('is lost if it was in service', () => {
    const cluster = wholeCluster();
    const before = note(cluster);
    assert.equal(before.inService.length, 5);
    terminate(cluster, instanceId(1));
    terminate(cluster, instanceId(101));
    const after = note(cluster, before);
    assert.deepEqual(lostIn(after), [instanceId(1), instanceId(101)]);
    assert.equal(after.inService.length, 3);
    assert.deepEqual(note(cluster, after), after);
  });

  it('is not lost if it never was in service, or if the controller removed it', () => {
    const cluster = wholeCluster();
    const before = note(cluster);
    terminate(cluster, instanceId(1));
    terminate(cluster, instanceId(101));
    const operation = { instanceId: instanceId(1), kind: 'rolling', since: NOW } as const;
    cluster.records.operations.set(instanceId(1), operation);
    const inService = before.inService.filter((id) => id !== instanceId(101));
    assert.deepEqual(lostIn(note(cluster, { ...before, inService })), []);
  });

  it('is not lost if a person has stopped it during a pause', () => {
    const cluster = wholeCluster();
    const before = note(cluster);
    setState(cluster, instanceId(1), 'stopped');
    assert.deepEqual(lostIn(note(cluster, before)), [instanceId(1)]);
    cluster.records.pause = { by: 'ana', reason: 'night', at: NOW };
    terminate(cluster, instanceId(101));
    assert.deepEqual(lostIn(note(cluster, before)), [instanceId(101)]);
  });

  it('is not lost if the whole cluster is being removed', () => {
    const cluster = wholeCluster();
    const before = note(cluster);
    terminate(cluster, instanceId(1));
    cluster.records.mode = 'removing';
    assert.deepEqual(note(cluster, before), before);
  });

  it('stays lost while the other machines are not asked', () => {
    const cluster = wholeCluster();
    const before = note(cluster);
    terminate(cluster, instanceId(101));
    const after = note(cluster, before);
    cluster.probes = undefined;
    assert.deepEqual(lostIn(note(cluster, after)), [instanceId(101)]);
  });

  it('is no longer missing once the group needs fewer machines', () => {
    const cluster = wholeCluster();
    const before = note(cluster);
    terminate(cluster, instanceId(101));
    probeAll(cluster);
    const after = note(cluster, before);
    changeGroup(cluster, 'workers', { allocation: { kind: 'size', size: 1 } });
    assert.deepEqual(lostIn(note(cluster, after)), []);
  });
});
