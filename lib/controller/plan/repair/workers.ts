import { MINUTE } from '../../../base/time.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import type { HeldSymptom } from '../../../cluster/held-rules.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { machineNameOf } from '../../../cluster/machine.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { workerRefusal } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { planWorkerJoins } from '../swarm/membership.ts';
import { askInTurn } from './ask-in-turn.ts';
import { planRepair } from './repair.ts';
import { isWave, waveRefusal } from './wave.ts';

/** Repairs workers that stay, and joins new ones to the Swarm. */
export function planWorkers(cluster: ClusterWithQuorum, draft: Draft): void {
  const workers = cluster.machines
    .filter(({ group, isUsable }) => isUsable && group.spec.flavor === 'swarm-worker')
    .map((machine) => ({ ...machine, health: cluster.workerHealth(machine.instance) }));
  // Workers with extra software (flavors) are asked directly, because the Swarm doesn't know whether that software
  // works.
  askInTurn(
    cluster,
    draft,
    workers.filter(({ group }) => group.spec.flavors.length > 0),
  );
  const down = workers.filter(({ health }) => health.kind === 'broken' && NETWORK_SYMPTOMS.has(health.symptom)).length;
  const isInWave = isWave(down, workers.length);
  if (isInWave) {
    const share = `${down} of ${workers.length} workers are down at once`;
    const next = `after ${LIMITS.wave / MINUTE} min the controller replaces them one at a time`;
    draft.hold('wave', 'workers', `${share}; check the network between the zones; ${next}`);
  }
  for (const worker of workers) {
    const { instance, health } = worker;
    if (health.kind === 'notAsked') draft.ask(instance.id);
    const since = cluster.records.suspicions.get(instance.id)?.since ?? cluster.now;
    planRepair(cluster, draft, {
      name: machineNameOf(worker),
      instance,
      health,
      restart: () => workerRefusal(cluster, draft, instance),
      replace: () =>
        workerRefusal(cluster, draft, instance) ?? (isInWave ? waveRefusal(cluster, draft, since) : undefined),
    });
  }
  const blank = workers.filter(({ health }) => health.kind === 'blank');
  for (const { instance } of blank) recordNotJoined(cluster, draft, instance);
  planWorkerJoins(
    cluster,
    draft,
    blank.map(({ instance }) => instance.id),
  );
}

/** Records since when a booted worker has been outside the Swarm. New workers are not asked, and need no record. */
function recordNotJoined(cluster: ClusterWithQuorum, draft: Draft, { id }: InstanceSeen): void {
  if (cluster.answerOf(id)?.kind !== 'answered' || cluster.records.suspicions.get(id)?.symptom === 'not-joined') return;
  const suspicion = {
    instanceId: id,
    symptom: 'not-joined' satisfies HeldSymptom,
    since: cluster.now,
    restartedAt: undefined,
  };
  draft.act({ kind: 'suspect', suspicion, reason: `the engine of ${id} works, but is in no Swarm` });
}

/** The problems of a worker that a network failure can cause. */
const NETWORK_SYMPTOMS: ReadonlySet<string> = new Set<HeldSymptom>(['node-down', 'engine-down']);
