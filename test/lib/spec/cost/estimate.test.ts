import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { costDifference } from '../../../../lib/spec/cost/difference.ts';
import { estimateCost } from '../../../../lib/spec/cost/estimate.ts';
import { parseSpec } from '../../../../lib/spec/parse.ts';

const NONE = new Map<string, number>();

/** A cluster with one group of machines outside a Swarm. */
function specOf(group: string) {
  const network = 'network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }';
  return parseSpec(`cluster: demo
${network}
groups:
  db: { flavor: vanilla, ${group} }
`);
}

function itemsOf(group: string, own = NONE): readonly string[] {
  const [db] = estimateCost(specOf(group), own).groups;
  return (db?.items ?? []).map(({ what, count, month }) => `${count} × ${what}: ${month}`);
}

describe('the costs of a group', () => {
  it('with a size: instances, root volumes and public addresses', () => {
    assert.deepEqual(itemsOf('allocation: { size: 2 }, instanceType: m7g.large, volume: { sizeGiB: 100 }'), [
      '2 × m7g.large: 119.14',
      '2 × root volume, 100 GiB gp3: 16',
      '2 × public IPv4 address: 7.3',
    ]);
  });

  it('with logical IDs: also the volumes that outlive the machines', () => {
    assert.deepEqual(itemsOf('allocation: { logicalIds: [10.42.0.10] }, ami: debian-12, volume: { sizeGiB: 50 }'), [
      '1 × t4g.small: 12.26',
      '1 × volume, 50 GiB gp3: 4',
      '1 × root volume, 8 GiB gp3: 0.64',
      '1 × public IPv4 address: 3.65',
    ]);
  });

  it('includes the IOPS of io1 and io2 volumes', () => {
    const [, volume] = itemsOf('allocation: { size: 1 }, volume: { sizeGiB: 100, type: io2 }');
    assert.equal(volume, '1 × root volume, 100 GiB io2, 3000 IOPS: 207.5');
  });

  it('leaves out the root volume of an image whose size only EC2 knows, and says so', () => {
    const group = 'allocation: { logicalIds: [10.42.0.10] }, ami: { id: ami-0123456789abcdef0, docker: install }';
    assert.equal(itemsOf(group).length, 3);
    assert.deepEqual(estimateCost(specOf(group)).withoutRootVolume, ['db']);
  });

  it('uses your own prices', () => {
    const own = new Map([
      ['x9z.large', 1],
      ['gp3', 0.1],
      ['ipv4', 0],
    ]);
    assert.deepEqual(itemsOf('allocation: { size: 1 }, instanceType: x9z.large', own), [
      '1 × x9z.large: 730',
      '1 × root volume, 30 GiB gp3: 3',
      '1 × public IPv4 address: 0',
    ]);
  });
});

describe('the estimate', () => {
  it('adds up', () => {
    const { groups, controller, month } = estimateCost(specOf('allocation: { size: 7 }, instanceType: c7a.medium'));
    const cents = (amount: number) => Math.round(amount * 100);
    const items = [...groups.flatMap((group) => group.items), ...controller.items.filter(({ free }) => !free)];
    assert.equal(
      cents(month),
      items.reduce((sum, item) => sum + cents(item.month), 0),
    );
  });

  it('refuses an instance type without a price', () => {
    for (const type of ['x9z.large', 'constructor.large', 'c7i.medium']) {
      assert.throws(() => estimateCost(specOf(`allocation: { size: 1 }, instanceType: ${type}`)), {
        code: 'UnknownPrice',
        instanceType: type,
      });
    }
  });
});

describe('a load balancer', () => {
  const swarm = (more: string) =>
    parseSpec(`cluster: demo
network: { cidr: 10.42.0.0/16, zones: 2 }
groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } } }
${more}
`);

  it('costs the same for all services, and has an address in each zone', () => {
    const { balancer, month } = estimateCost(swarm('ingress: {}'));
    assert.deepEqual(
      balancer.items.map(({ what, count, month: all }) => `${count} × ${what}: ${all}`),
      ['1 × Application Load Balancer: 16.43', '2 × public IPv4 address: 7.3'],
    );
    const difference = costDifference(swarm(''), swarm('ingress: {}'), NONE);
    assert.equal(difference?.after, month);
    assert.equal(((difference?.after ?? 0) - (difference?.before ?? 0)).toFixed(2), '24.03');
  });
});

describe('the difference between two specs', () => {
  it('is that of their estimates', () => {
    const difference = costDifference(specOf('allocation: { size: 1 }'), specOf('allocation: { size: 3 }'), NONE);
    assert.equal(((difference?.after ?? 0) - (difference?.before ?? 0)).toFixed(2), '36.63');
  });

  it("is none for a change to or from an AMI whose size only EC2 knows, but counts a named AMI's size", () => {
    const withAmi = (ami: string) => specOf(`allocation: { logicalIds: [10.42.0.20] }, ami: ${ami}`);
    const [own, large, small] = [
      withAmi('{ parameter: /my/ami, docker: install }'),
      withAmi('ecs-optimized'),
      withAmi('debian-12'),
    ];
    assert.deepEqual([costDifference(large, own, NONE), costDifference(own, large, NONE)], [undefined, undefined]);
    const difference = costDifference(small, large, NONE);
    assert.equal(((difference?.after ?? 0) - (difference?.before ?? 0)).toFixed(2), '1.76');
  });

  it("counts only the instance when a group leaves the user's own AMI for another processor", () => {
    const own = specOf('allocation: { size: 1 }, instanceType: t3.small, ami: { parameter: /my/ami, docker: install }');
    const difference = costDifference(own, specOf('allocation: { size: 1 }, instanceType: t4g.small'), NONE);
    assert.equal(((difference?.before ?? 0) - (difference?.after ?? 0)).toFixed(2), '2.92');
  });

  it("counts a further machine in a group with the user's own AMI", () => {
    const withSize = (size: number) =>
      specOf(`allocation: { size: ${size} }, ami: { parameter: /my/ami, docker: install }`);
    const difference = costDifference(withSize(1), withSize(3), NONE);
    assert.equal(((difference?.after ?? 0) - (difference?.before ?? 0)).toFixed(2), '36.63');
  });

  it('needs no prices if nothing with a price changes', () => {
    const unknown = 'allocation: { size: 1 }, instanceType: x9z.large';
    assert.equal(costDifference(specOf(unknown), specOf(`${unknown}, labels: { disk: ssd }`), NONE), undefined);
  });
});
