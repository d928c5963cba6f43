import type { Cluster } from '../../cluster/cluster.ts';
import { isOnlyManager } from '../../cluster/groups/only-manager.ts';
import { AWAITS_CONSENT } from '../../cluster/held-rules.ts';
import { machineNameOf } from '../../cluster/machine.ts';
import { whyOutageIsDue } from '../../controller/plan/rollout/only-manager.ts';
import { windowText } from '../../spec/settings/disks.ts';
import type { AwaitedOutage, ChangeRefusal, FieldChange } from './change-preview.ts';
import type { Forecast } from './forecast/forecast.ts';

/**
 * Refuses the changed fields of `swarm.yaml` that the controller can't apply, because they need `cdk deploy` or a new
 * cluster.
 */
export function changeRefusals(changes: readonly FieldChange[]): readonly ChangeRefusal[] {
  return changes.flatMap(({ path, from, to, effect }) => {
    const what = `${path}: ${from} → ${to}`;
    if (effect === 'never') {
      const remedy = 'Undo this change. For other addresses, deploy a new cluster.';
      const why =
        path === 'network.cidr'
          ? 'new machines could not reach the others from another VPC'
          : 'Docker reads this setting only when it creates a Swarm';
      return [{ code: 'fixed', what, why, remedy }];
    }
    if (effect !== 'deploy') return [];
    const why = 'only CloudFormation can create or delete the AWS resources that this change needs';
    const remedy = 'Run `npx cdk deploy` with this change in swarm.yaml.';
    return [{ code: 'needs-deploy', what, why, remedy }];
  });
}

/**
 * Refuses every change of `swarm.yaml` while the cluster is being deleted, or while its Swarm is being rebuilt from one
 * manager (a recovery).
 */
export function blockingRefusals({ records, committed }: Cluster): readonly ChangeRefusal[] {
  const what = `all changes of ${committed.spec.cluster}`;
  if (records.mode === 'removing') {
    const why = 'the cluster is being deleted';
    return [{ code: 'removing', what, why, remedy: 'To keep the cluster, run `npx cdk deploy`.' }];
  }
  if (records.recovery !== undefined) {
    const { by, survivor } = records.recovery;
    const why = `the recovery from ${survivor}, started by ${by}, must finish first`;
    return [{ code: 'recovering', what, why, remedy: 'Follow it with `everswarm status --watch`.' }];
  }
  return [];
}

/**
 * Lists the actions that the controller still postpones at the end of a simulated change, because a person has to
 * decide about them.
 */
export function finalRefusals({ name }: Cluster, { held, ends }: Forecast): readonly ChangeRefusal[] {
  const refused = held.flatMap(({ rule, subject: group, reason: why }): ChangeRefusal[] => {
    if (rule === 'rollout-paused') {
      const remedy =
        `Continue with \`everswarm cluster rollout resume ${group}\`, ` +
        `or return with \`everswarm cluster rollout undo ${group}\`.`;
      return [{ code: 'paused', what: `the rollout of ${group}`, why, remedy }];
    }
    if (!AWAITS_CONSENT.includes(rule)) return [];
    const remedy = 'Until then, the machine keeps its present configuration. Three managers need no outage.';
    return [{ code: 'no-majority', what: `the replacement of ${group}`, why, remedy }];
  });
  if (ends) return refused;
  const why = 'the controller would change machines without end, which is a bug';
  const remedy = 'Do not apply this spec. Please report the output of `everswarm cluster plan -o json`.';
  return [...refused, { code: 'endless', what: `all other changes of ${name}`, why, remedy }];
}

/**
 * Describes the replacement of the only manager, if at the end of a simulated change it still waits for a person to
 * accept the outage.
 */
export function awaitedOutage(cluster: Cluster, { held }: Forecast): AwaitedOutage | undefined {
  const hold = held.find(({ rule }) => AWAITS_CONSENT.includes(rule));
  const machine = cluster.atLogicalIds.find(({ declared, group }) => declared && isOnlyManager(group.spec));
  if (hold === undefined || machine === undefined) return undefined;
  const window = hold.rule === 'window' ? windowText(cluster.committed.spec) : undefined;
  return { logicalId: machineNameOf(machine), why: whyOutageIsDue(cluster, machine), window };
}
