import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { takeDown } from '../../lab/cli/down.ts';
import { attempt, run } from '../../lab/machines/real/run.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';

const DEMO = join(import.meta.dirname, '../../lab/demo/main.ts');
const NAME = `demo-${process.pid}`;

describe('npm run demo -- --keep', { skip: await unfitHost() }, () => {
  after(() => takeDown(NAME, { line: () => {}, note: () => {} }));

  it("keeps the app's entries through three kills, and prints URLs that answer", async (t) => {
    const { code, stdout, stderr } = await attempt(process.execPath, [DEMO, '--keep', '--name', NAME]);
    assert.equal(code, 0, stdout + stderr);
    t.diagnostic(stdout.slice(stdout.indexOf('Result')));
    assert.match(stdout, /Read back 3 of 3 entries/);
    assert.match(stdout, / [1-9]\d*\.\d s +the disk's machine died/);
    assert.doesNotMatch(stdout, /a script/);

    const open = (label: string): Promise<string> => {
      const url = new RegExp(`^ +${label} +(http:\\S+)$`, 'm').exec(stdout)?.[1] ?? assert.fail(stdout);
      return run('curl', ['--fail', '--silent', '--show-error', '--noproxy', '*', url]);
    };
    assert.equal((await open('app')).match(/<li>Before killing /g)?.length, 3);
    assert.match(await open('dashboard'), /<html/);
  });
});
