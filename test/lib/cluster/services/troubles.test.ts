import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { chooseTroubleCommand } from '../../../../lib/cluster/services/troubles.ts';

const killed = (name: string) => ({ name, kind: 'crashes', cause: 'killed', why: '0 of 1 tasks run' }) as const;

describe('the command in a message about services that are down', () => {
  it('shows the tasks of a single service', () => {
    assert.equal(chooseTroubleCommand([killed('shop_web')]), 'everswarm ps shop_web');
  });

  it("shows all stacks for several services, because `ps` in a project's folder hides the other projects", () => {
    assert.equal(chooseTroubleCommand([killed('shop_web'), killed('blog_web')]), 'everswarm ps --all');
  });
});
