import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MINUTE } from '../../../../lib/base/time.ts';
import { Cluster } from '../../../../lib/cluster/cluster.ts';
import { diagnoseCluster } from '../../../../lib/cluster/diagnosis/diagnose.ts';
import { STACK_FAILURE } from '../../../../lib/cluster/services/failed-releases.ts';
import { NOW, planInput, wholeCluster } from '../../../support/cluster.ts';
import { serving } from '../../controller/plan/disks/with-disk.ts';

const ROLLBACK = 'everswarm rollback shop';

/** `status`, `doctor`, the dashboard and the mails all show this step. */
function advise(failure: object) {
  const stored = { stack: 'shop', number: 2, at: NOW, reportedAt: NOW, down: ['shop_db'], services: ['shop_db'] };
  const failedReleases = [STACK_FAILURE.parse({ ...stored, ...failure })];
  const cluster = new Cluster(planInput(wholeCluster()));
  const findings = diagnoseCluster({ cluster, held: [], services: [], lost: [], failedReleases });
  return findings.find(({ kind }) => kind === 'release-failed')?.nextStep ?? assert.fail();
}

describe('the advice on a failed release', () => {
  const converting = ['shop_db'];

  it('begins with the rollback if nothing was converted', () => {
    assert.equal(advise({ command: ROLLBACK }).command, ROLLBACK);
  });

  it('begins with a corrected release if a database may have converted its data', () => {
    const { command, text } = advise({ converting });
    assert.equal(command, 'everswarm deploy shop');
    assert.match(text, /^Deploy a corrected .* newer image of shop_db.* helps only if nothing was converted\.$/);
  });

  it('does so too if the automatic rollback has never reported', () => {
    const { command } = advise({ converting, rollback: 'begun', reportedAt: NOW - 11 * MINUTE });
    assert.equal(command, 'everswarm deploy shop');
  });

  it('is to wait while a later release runs, unless its command must have been killed', () => {
    const running = { command: ROLLBACK, correction: 3 };
    assert.equal(advise(running).text, 'Release 3 is running, so wait for its result.');
    assert.equal(advise({ ...running, reportedAt: NOW - 21 * MINUTE }).command, ROLLBACK);
  });

  it('no longer mentions a rollback that has failed on the converted data', () => {
    assert.match(advise({ converting, rollback: 'failed' }).text, /may have converted the data\.$/);
  });
});

describe('the advice on a crashing service whose release nobody has waited for', () => {
  const adviseOn = (name: string) => {
    const services = [{ name, cause: 'exits', why: 'its tasks fail' }] as const;
    const findings = diagnoseCluster({ cluster: new Cluster(planInput(serving())), held: [], services, lost: [] });
    return findings.find(({ subject }) => subject === name)?.nextStep.text ?? assert.fail();
  };

  it('begins with a corrected release only if the service has a disk', () => {
    assert.match(adviseOn('shop_db'), /deploy a corrected version\. `everswarm rollback shop` helps only if/);
    assert.match(adviseOn('shop_web'), /undo it with `everswarm rollback shop`/);
  });
});
