import assert from 'node:assert/strict';
import { it } from 'node:test';
import { wrapAdvice, wrapAfterLead } from '../../../../lib/cli/terminal/layout.ts';

it('a name that is too long for its column moves to the left, so that the terminal need not break it', () => {
  const image = 'registry.example.com/team/guestbook:guestbook_web';
  assert.deepEqual(wrapAfterLead('  + guestbook  ', `new: ${image}`, image.length + 2), [
    '  + guestbook  new:',
    `  ${image}`,
  ]);
});

it('advice keeps a command on one line', () => {
  const lines = wrapAdvice('→ ', 'As a last resort, run `everswarm rollback shop`.', 40);
  assert.deepEqual(lines, ['→ As a last resort, run', '  `everswarm rollback shop`.']);
});
