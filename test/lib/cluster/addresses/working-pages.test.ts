import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { findLostStatus, noteWorkingPages } from '../../../../lib/cluster/addresses/working-pages.ts';

const direct = (answer: number) => ({ host: 'shop.test', path: '/', answer });
const redirected = (answer: number) => ({ ...direct(answer), isRedirected: true as const });
/** What 0.4.0 stored for the first answer of that page. */
const storedByOlder = (status: number) => ({
  [createHash('sha256').update('shop.test/').digest('hex').slice(0, 8)]: status,
});

describe('the comparison with a page that worked', () => {
  it('learns nothing about the page behind a redirect that 0.4.0 has stored', () => {
    for (const status of [400, 403, 404])
      assert.equal(findLostStatus(redirected(status), storedByOlder(302)), undefined);
  });

  it('uses what else 0.4.0 has stored', () => {
    assert.equal(findLostStatus(direct(404), storedByOlder(302)), 302);
    assert.equal(findLostStatus(redirected(403), storedByOlder(200)), 200);
  });

  it('notices a lost login page that used to send visitors to another host', () => {
    const before = noteWorkingPages([redirected(302)]);
    assert.deepEqual(
      [findLostStatus(redirected(404), before), findLostStatus(redirected(403), before)],
      [302, undefined],
    );
  });

  it("doesn't note a redirect loop as working", () => {
    assert.deepEqual(noteWorkingPages([{ ...redirected(301), isLoop: true }]), {});
  });
});
