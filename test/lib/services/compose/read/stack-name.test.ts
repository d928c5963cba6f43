import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readCompose } from '../../../../../lib/services/compose/read/read-compose.ts';
import { chooseStackName } from '../../../../../lib/services/compose/read/stack-name.ts';

const SETTING = 'x-everswarm: { stack: shop }';

function nameIn(texts: readonly string[], variables = {}): string {
  const notes: string[] = [];
  const files = texts.map((text) => readCompose(text, 'compose.yaml'));
  return [chooseStackName(files, { folder: '/srv/app', variables, notes }), ...notes].join(': ');
}

describe('the name that init writes', () => {
  it('counts more than what differs between computers', () => {
    assert.equal(nameIn([SETTING]), 'shop');
    assert.match(nameIn([SETTING], { COMPOSE_PROJECT_NAME: 'mine' }), /^shop: .*COMPOSE_PROJECT_NAME counts only/);
  });

  it('counts less than `name`, so that staging never replaces production', () => {
    assert.equal(nameIn([SETTING, 'name: staging']), 'staging');
    assert.match(nameIn([`${SETTING}\nname: staging`]), /^staging: .*has no effect/);
  });
});
