import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../lib/cluster/cluster.ts';
import { findAmiParameterRefusals, warnOfAmiParameters } from '../../../../lib/operate/change/ami-parameters.ts';
import { commitProposal, proposeSpec } from '../../../../lib/operate/change/proposal.ts';
import type { ClusterSpec } from '../../../../lib/spec/spec.ts';
import { withGroup } from '../../../sim/changes.ts';
import { planInput, wholeCluster } from '../../../support/cluster.ts';
import { createOperateWorld } from '../world.ts';

const following = (spec: ClusterSpec, name: string) =>
  withGroup(spec, 'workers', { ami: { source: { kind: 'parameter', name }, docker: 'install' } });

async function apply(name: string, amiParameters: readonly string[]): Promise<number> {
  const cluster = wholeCluster();
  cluster.committed = { ...cluster.committed, deployment: { ...cluster.committed.deployment, amiParameters } };
  const { operator, parameters } = await createOperateWorld(cluster);
  parameters.set(name, 'ami-0000000b');
  const proposal = await proposeSpec(operator, following(cluster.committed.spec, name), { ask: true });
  return (await commitProposal(operator, proposal)).version;
}

describe('another parameter for the AMI of a group', () => {
  it('is stored if the controller may read it', async () => {
    assert.equal(await apply('/aws/service/debian/release/12/latest/arm64', []), 2);
    assert.equal(await apply('/golden/ami', ['/golden/ami']), 2);
  });

  it('needs cdk deploy if the controller may not read it', async () => {
    await assert.rejects(apply('/golden/next', ['/golden/ami']), { code: 'NeedsDeploy', remedy: /security updates/ });
  });

  it('gets only a warning on the way back from an unfinished rollout', () => {
    const input = planInput(wholeCluster());
    const spec = following(input.committed.spec, '/golden/former');
    const [group, image] = [spec.groups['workers'], input.committed.images['workers']];
    assert.ok(group !== undefined && image !== undefined);
    const cluster = new Cluster({
      ...input,
      lastGoodGroups: new Map([['workers', { spec: group, image, version: 1 }]]),
    });
    assert.deepEqual(findAmiParameterRefusals(cluster, spec), []);
    assert.match(warnOfAmiParameters(cluster, spec).join(), /may no longer read \/golden\/former/);
  });
});
