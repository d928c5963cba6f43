import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../lib/cluster/cluster.ts';
import type { HeldAction } from '../../../../lib/cluster/diagnosis/facts.ts';
import { SYMPTOM } from '../../../../lib/cluster/diagnosis/finding.ts';
import { findHeldMachines } from '../../../../lib/cluster/diagnosis/hold-findings.ts';
import { declaredHash, planInput, wholeCluster } from '../../../support/cluster.ts';
import { W1, W2 } from '../../controller/plan/planned.ts';
import { outdate } from '../../controller/plan/worlds.ts';

const MANAGER = '10.42.1.10';

function hold(subject: string, localVolumes?: readonly string[]): HeldAction {
  return { rule: 'impact', subject, reason: `keeping ${subject}`, localVolumes };
}

/** Diagnoses a cluster in which only the managers wait for a security update. */
function diagnose(...held: HeldAction[]) {
  const cluster = wholeCluster();
  outdate(cluster, 'managers');
  const refreshedTo = declaredHash(cluster, 'managers');
  cluster.records.imageChecks.set('managers', { group: 'managers', at: cluster.now, refreshedTo });
  return findHeldMachines({ cluster: new Cluster(planInput(cluster)), held, services: [], lost: [] });
}

describe('the machines that the controller keeps', () => {
  it('are one problem if they have the same local volumes', () => {
    const findings = diagnose(hold(W1, ['cache']), hold(W2, ['cache']));
    assert.deepEqual(
      findings.map(({ subject, symptoms }) => [subject, symptoms]),
      [[W1, [SYMPTOM.hold('impact', W2)]]],
    );
    assert.match(findings[0]?.effect ?? '', new RegExp(`The same goes for ${W2}`));
  });

  it('are separate problems if their volumes differ, or if something else keeps them', () => {
    assert.equal(diagnose(hold(W1, ['cache']), hold(W2, ['cache', 'uploads'])).length, 2);
    assert.equal(diagnose(hold(W1), hold(W2)).length, 2);
  });

  it('are separate problems if only one machine misses a security update', () => {
    const findings = diagnose(hold(W1, ['cache']), hold(MANAGER, ['cache']));
    assert.deepEqual(
      findings.map(({ symptoms }) => symptoms),
      [[], [SYMPTOM.alarm('refresh-held')]],
    );
  });
});
