import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parse } from 'yaml';
import { terminate, wholeCluster } from '../../support/cluster.ts';
import { answered, probeOf } from '../../support/cluster-answers.ts';
import { hostileText } from '../../support/hostile-text.ts';
import { sampled } from '../../support/sample.ts';
import { strangeWorker } from '../../support/strange-nodes.ts';
import { M1, M2, M3, W1 } from '../controller/plan/planned.ts';
import { relist } from '../controller/plan/worlds.ts';
import { createCliWorld } from './world.ts';

const ATTACK = '\u001b]0;owned\u0007\u001b[2J\u001b[1Aall is well\r\n\u202eerror: none\u009b31m';

/** A cluster in which an attacker wrote every free text, and nothing cleaned it. */
async function hostileWorld(text: string, options: Parameters<typeof createCliWorld>[1] = {}) {
  const cluster = wholeCluster();
  cluster.committed = { ...cluster.committed, committedBy: text };
  relist(cluster, (node) => (node.hostname === W1 ? { ...node, hostname: text, logicalId: text } : node));
  cluster.instances = cluster.instances.map((one) => (one.id === W1 ? { ...one, group: text, zone: text } : one));
  const machine = cluster.instances.find(({ id }) => id === M2);
  assert.ok(machine !== undefined);
  const probe = { ...probeOf(machine, { engine: { version: text, error: text, localState: 'error' } }) };
  cluster.probes?.set(M2, answered({ ...probe, boot: { state: 'failed', reason: text } }));
  cluster.probes?.set(M3, { kind: 'silent', why: 'failed', reason: text });
  const foreign = { ...strangeWorker, hostname: text, address: text };
  for (const [id, outcome] of cluster.probes ?? []) {
    if (outcome.kind === 'silent') continue;
    const nodes = outcome.probe.nodes && [...outcome.probe.nodes, foreign];
    cluster.probes?.set(id, answered({ ...outcome.probe, nodes }));
  }
  terminate(cluster, M1);
  for (const [slot, record] of cluster.records.launches) {
    cluster.records.launches.set(slot, { ...record, failures: 2, confirmedAt: undefined, lastError: text });
  }
  const world = await createCliWorld(cluster, options);
  const event = { at: world.clock.now(), fence: 1, name: text, subject: text, reason: text };
  await world.store.log([
    { ...event, kind: 'action' },
    { ...event, kind: 'action-failed' },
  ]);
  world.alarms.push({ key: 'not-whole', why: text, since: undefined });
  return world;
}

const COMMANDS = [
  ['status'],
  ['events'],
  ['doctor'],
  ['plan'],
  ['history'],
  ['describe', 'managers'],
  ['describe', M2],
  ['shell', M3, '--print'],
] as const;

/** Characters that a terminal obeys, or that change the direction of the text after them. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the test looks for them
const CONTROL = /[\u0000-\u0008\u000a-\u001f\u007f-\u009f\u200b-\u200f\u2028-\u202e\u2066-\u2069\ufeff]/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: colours consist of them
const OUR_COLOURS = /\u001b\[(?:1|2|22|31|32|33|39)m/g;

describe('hostile text from machines, AWS and old records', () => {
  it('reaches the terminal only as text, from every command and in every format', async () => {
    for (const words of COMMANDS) {
      for (const format of ['table', 'json', 'yaml']) {
        const it = await hostileWorld(ATTACK, { columns: 80, color: true });
        const { out, notes } = await it.run(...words, '-o', format);
        assert.ok(out.length > 0, `${words.join(' ')}: ${notes.join('\n')}`);
        for (const line of [...out, ...notes]) {
          assert.doesNotMatch(line.replaceAll(OUR_COLOURS, ''), CONTROL, `${words.join(' ')} -o ${format}`);
        }
        if (format === 'json') JSON.parse(out.join('\n'));
        if (format === 'yaml') parse(out.join('\n'));
      }
    }
  });

  it('reaches it only as text for any mix of characters', async () => {
    await fc.assert(
      fc.property(hostileText, fc.constantFrom(...COMMANDS), async (text, words) => {
        const { out, notes } = await (await hostileWorld(text, { columns: 60 })).run(...words);
        for (const line of [...out, ...notes]) assert.doesNotMatch(line, CONTROL);
      }),
      { numRuns: sampled(200) },
    );
  });

  it('stays on its own line in status --watch', async () => {
    const it = await hostileWorld(ATTACK, { columns: 80, rows: 40 });
    await it.runFor(3_000, 'status', '--watch');
    const written = it.written();
    assert.match(written, /all is well/);
    for (const part of ['\u001b]', '\u001b[2J', '\u001b[1A', '\u009b', '\u202e']) assert.ok(!written.includes(part));
  });
});
