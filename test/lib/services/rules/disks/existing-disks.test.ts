import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CONSTRAINTS } from '../../../../../lib/services/docker/service-spec.ts';
import { at, listAt } from '../../json-paths.ts';
import {
  DAY,
  DB,
  deploy,
  diskOf,
  FIRST,
  factsWith,
  mount,
  PLACEMENT,
  REPLICAS,
  recordsOf,
  SECOND,
  STORES,
  specOf,
  THIRD,
} from './samples.ts';

const DATA = mount('shop_data');
const DISPOSABLE = { 'everswarm.data': 'disposable' };
const sized = (size: string) => specOf('db', [mount('shop_data', { 'everswarm.size': size })]);
/** `DB` runs with its disk. */
const WITH_DISK = { running: deploy([DB]).specs, facts: factsWith({ records: recordsOf({ shop_data: FIRST }) }) };

describe('a volume with a disk', () => {
  const { running } = WITH_DISK;

  it('changes nothing for an unchanged file: before its record, after a move, and in a return', () => {
    const moved = factsWith({ records: recordsOf({ shop_data: THIRD }, { sizeGiB: 40 }) });
    for (const facts of [factsWith(), WITH_DISK.facts, moved]) {
      assert.deepEqual(deploy([DB], { running, facts }).specs, running);
      assert.deepEqual(deploy(running, { running, facts, isReturn: true }).specs, running);
    }
  });

  it('grows without a restart, and never shrinks', () => {
    const grown = deploy([sized('1T')], WITH_DISK);
    assert.deepEqual(at(grown.specs[0], 'TaskTemplate'), at(running[0], 'TaskTemplate'));
    assert.deepEqual(
      [grown.wishes(), grown.lines],
      [
        [`size=1024,home=${FIRST}`],
        "the disk of shop_data grows: 10 → 1024 GiB, $81.92 a month\na disk can't shrink again",
      ],
    );
    const small = deploy([sized('5')], WITH_DISK);
    assert.deepEqual(
      [small.specs, small.notes],
      [running, "shop_data keeps its 10 GiB, because a disk can't shrink to 5"],
    );
  });

  it('gets it again after `remove`, in a return to a local spec, and in a restored Swarm', () => {
    const { facts } = WITH_DISK;
    for (const situation of [{ facts }, { ...WITH_DISK, isReturn: true }, { facts, running: [DB] }]) {
      assert.deepEqual(deploy([DB], situation).specs, running);
    }
  });

  const refused = [
    [specOf('db', [DATA], { [REPLICAS]: 2 }), /db has 2 replicas. Use one replica$/],
    [specOf('db', [DATA], { Mode: { Global: {} } }), /db is global/],
    [specOf('db', [mount('data-{{.Task.Slot}}')]), /data-.*, where it has its data in shop_data/],
    [specOf('db', [mount('shop_data', DISPOSABLE)]), /can't become disposable/],
    [specOf('db', [mount('shop_data', {}, { DriverConfig: { Options: { type: 'tmpfs' } } })]), /no other driver/],
    [specOf('db', [DATA], { [PLACEMENT]: ['node.labels.zone==b'] }), /doesn't meet the constraint node.labels.zone==b/],
    [specOf('db', [DATA], { [PLACEMENT]: ['node.labels.everswarm.disk.shop_data != here'] }), /doesn't meet/],
  ] as const;
  for (const [spec, problem] of refused) {
    it(`refuses: ${problem.source}`, () => {
      for (const isReturn of [false, true]) assert.match(deploy([spec], { ...WITH_DISK, isReturn }).problems, problem);
    });
  }

  it('refuses a renamed service beside the old one', () => {
    assert.match(deploy([specOf('postgres', [DATA])], WITH_DISK).problems, /in use by db, .* Use `--prune`/);
  });

  it('refuses a service for two disks at two homes', () => {
    const facts = factsWith({ records: recordsOf({ shop_data: FIRST, shop_logs: SECOND }) });
    assert.match(
      deploy([specOf('db', [DATA, mount('shop_logs')])], { facts }).problems,
      /volumes move shop_data 10.42.1.10/,
    );
  });

  it('keeps one constraint if the file has it too, and lets another service follow the disk', () => {
    const follows = { [PLACEMENT]: ['node.labels.everswarm.disk.shop_data == here'] };
    const facts = factsWith({ records: recordsOf({ shop_data: FIRST }) });
    const { specs, wishes } = deploy([specOf('db', [DATA], follows), specOf('dump', [mount('shop_dumps')], follows)], {
      running,
      facts,
    });
    assert.deepEqual(listAt(specs[0], ...CONSTRAINTS), listAt(running[0], ...CONSTRAINTS));
    assert.equal(wishes('shop_dumps')[1], `size=10,home=${FIRST}`);
  });

  it('names the disk that loses its last service', () => {
    const stays = /shop_data keeps its disk of 10 GiB, for about \$1.13 a month.*volumes delete shop_data/;
    assert.match(deploy([specOf('db', [])], WITH_DISK).notes, stays);
    assert.match(deploy([specOf('web', [])], { ...WITH_DISK, prune: true }).notes, stays);
    assert.equal(deploy([specOf('web', [])], WITH_DISK).notes, '');
  });
});

describe('a volume of an earlier deployment', () => {
  it('takes its one disk, at a home in its zone', () => {
    const facts = factsWith({ disks: [diskOf(), diskOf({ id: 'vol-0000000b', isCurrent: false })] }, { group: STORES });
    const { wishes, lines, specs } = deploy([DB], { facts });
    assert.deepEqual(wishes(), [`size=20,home=${THIRD},disk=vol-0000000a`]);
    assert.equal(lines, `takes over the data of shop_data on vol-0000000a (20 GiB, 3 d old), at ${THIRD}`);
    const recorded = factsWith({ records: recordsOf({ shop_data: THIRD }, { sizeGiB: 20 }) });
    assert.deepEqual(deploy([DB], { running: specs, facts: recorded }).specs, specs);
  });

  it('does not take the disk of a rehearsal if another Region has copied a newer backup', () => {
    const problemsWith = (takenAt: number, disk = diskOf()) => {
      const snapshots = [{ id: 'snap-1', volume: 'shop_data', takenAt, takenIn: 'us-east-2' }];
      return deploy([DB], { facts: factsWith({ disks: [disk], snapshots }) }).problems;
    };
    assert.match(problemsWith(9 * DAY), /us-east-2 has copied a newer backup.*--backup snap-1 or --disk vol-0000000a/);
    assert.equal(problemsWith(6 * DAY), '');
    assert.equal(problemsWith(9 * DAY, diskOf({ attachedAt: THIRD })), '');
  });

  it('changes nothing after a lost table, while its disk is attached', () => {
    const facts = factsWith({ disks: [diskOf({ attachedAt: THIRD })] });
    assert.deepEqual(deploy([DB], { running: WITH_DISK.running, facts }).specs, WITH_DISK.running);
  });

  it('is refused with several disks, only backups, no home in the zone, or more replicas', () => {
    const problemsWith = (more: Parameters<typeof factsWith>[0], spec = DB) =>
      deploy([spec], { facts: factsWith(more) }).problems;
    assert.match(
      problemsWith({ disks: [diskOf(), diskOf({ id: 'vol-0000000b' })] }),
      /vol-0000000a .* vol-0000000b .*restore shop_data --disk/,
    );
    const snapshots = [{ id: 'snap-1', volume: 'shop_data', takenAt: 6 * DAY }];
    assert.match(problemsWith({ snapshots }), /backup of 4 d ago.*`everswarm volumes restore shop_data`/);
    assert.match(problemsWith({ disks: [diskOf({ zone: 'd' })] }), /in d, but .*restore shop_data/);
    assert.match(problemsWith({ disks: [diskOf()] }, specOf('db', [DATA], { [REPLICAS]: 2 })), /has 2 replicas/);
  });
});
