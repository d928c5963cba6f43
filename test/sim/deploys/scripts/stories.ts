import assert from 'node:assert/strict';
import { outputOf } from '../command.ts';
import { simulate } from '../simulate.ts';
import { scriptedStory } from './play.ts';
import type { Script, Step } from './script.ts';
import type { Version } from './shop.ts';

export function deploy(version: number | Version, flags = '', more: Partial<Step> = {}): Step {
  return {
    line: `deploy shop ${flags}`.trim(),
    version: typeof version === 'number' ? { number: version } : version,
    ...more,
  };
}

/** Deploys version 1, and then runs these steps, which must break no rule. The lists have one entry for each of them. */
export async function story(given: readonly (Step | string)[], traits: Partial<Omit<Script, 'steps'>> = {}) {
  const steps = [deploy(1), ...given.map((step) => (typeof step === 'string' ? { line: step } : step))];
  const { swarm, disks, findings, commands: all } = await simulate(scriptedStory({ hasStep: false, ...traits, steps }));
  assert.deepEqual(findings.violations(), [], findings.timeline());
  const commands = all.slice(1);
  return {
    exits: commands.map(({ exit }) => exit),
    said: (index: number) => outputOf(commands.at(index) ?? assert.fail()),
    web: swarm.serving('shop_web'),
    dataOf: (volume = 'shop_data') => disks.dataOf(volume) ?? assert.fail(volume),
  };
}
