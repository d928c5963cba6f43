import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { releasedDocuments } from '../../../../../lib/aws/ssm/documents/released-documents.ts';
import { DOCUMENTS } from '../../../../../lib/base/names.ts';

/** The hashes that the command line of 900b0529 computes for the cluster `demo`, the newest first. */
const ACCEPTED: Readonly<Record<string, readonly string[]>> = {
  probe: ['b64bc23a2fff', '141e2dcf3234', '7ab2e1936e30', 'db1fe5acf8fa'],
  prove: ['4df953c90719', '5e1e7669467b', '0bbb7eaa3930', '7647db32c157'],
  'swarm-init': ['85751e5a7a5a'],
  'swarm-join': ['b343322431d7'],
  'make-key': ['b8087a25b5be'],
  'seal-token': ['6f6a2519d1d3'],
  'rotate-tokens': ['a02b14f6be20'],
  'node-demote': ['07777c4dfee5'],
  'node-remove': ['447b7fd0f1f2'],
  'node-drain': ['44410aec2a93'],
  'node-activate': ['1548b7134ba4'],
  'node-promote': ['2facf7b61300'],
  'node-label': ['3fe6dfe48c25'],
  'node-list': ['6508dcb6d880'],
  network: ['a078fe0ca4fc'],
  'network-repair': ['6b38dea76cb2'],
  'engine-restart': ['33ac5ada88ec'],
  'engine-stop': ['8d8bb971d6e1'],
  'engine-settings': ['d8c35b28ce7e', '186dbb61969d'],
  'swarm-leave': ['7c6ccc67c9e0'],
  'swarm-recover': ['918482938fe3'],
  addresses: ['39a3d4fac03d'],
  loads: ['a2ddbedaaa07'],
  services: ['dada072dd868', '34b862a740d9', '6e3f3b600119'],
  jobs: ['e686a26fd6c4'],
  'job-runs': ['3dee743e402f'],
  disks: ['59809027cefd', 'f2ded98a7b54'],
  session: ['d41177e9f238', 'c56c03c028fc'],
  usage: ['cb328fe57edd'],
  reservations: ['8dd894596f46'],
  replicas: ['f6734b41d1d8'],
  scale: ['a9d11ac5a16a'],
  terminal: ['bc69d7c55934'],
};

describe('the documents of released versions', () => {
  for (const key of [...DOCUMENTS, 'terminal' as const].filter((one) => one in ACCEPTED)) {
    it(`keep the names of ${key}`, () => {
      const expected = (ACCEPTED[key] ?? []).map((hash) => `everswarm-demo-${key}-${hash}`);
      const names = releasedDocuments('demo', key).map(({ name }) => name);
      assert.deepEqual(names.slice(-expected.length), expected);
    });
  }
});
