import assert from 'node:assert/strict';
import { violationsOf } from './campaign.ts';
import type { Version } from './project.ts';
import { textOf } from './rules.ts';
import type { Step } from './script.ts';
import { simulateReleases } from './simulate.ts';

export function deploy(version: number | Version, flags = '', more: Partial<Step> = {}): Step {
  return {
    line: `deploy shop ${flags}`.trim(),
    version: typeof version === 'number' ? { number: version } : version,
    ...more,
  };
}

/** Deploys version 1, and then runs these steps, which must break no rule. The lists have one entry for each of them. */
export async function story(given: readonly (Step | string)[], { hasStep = false } = {}) {
  const steps = [deploy(1), ...given.map((step) => (typeof step === 'string' ? { line: step } : step))];
  const result = await simulateReleases({ steps, hasStep });
  const timeline = result.timeline.join('\n');
  assert.deepEqual(violationsOf(result), [], `${timeline}\n${violationsOf(result).join('\n')}`);
  const commands = result.typed.slice(1).map(({ command }) => command);
  const { swarm, disks } = result.world;
  return {
    exits: commands.map(({ exit }) => exit),
    said: (index: number) => textOf(commands.at(index) ?? assert.fail()),
    web: swarm.serving('shop_web'),
    dataOf: (volume = 'shop_data') => disks.dataOf(volume) ?? assert.fail(volume),
  };
}
