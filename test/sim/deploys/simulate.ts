/**
 * The simulation of deployments. A story lets people type commands: `people/` edit their mounts and answer refusals, and
 * `scripts/` release versions with flaws, also two at once. Each story runs on `model/`, and all of `rules/` judge it.
 */

import { createCliWorld } from '../../lib/cli/world.ts';
import { wishing } from '../../lib/controller/plan/disks/with-disk.ts';
import { withIngress } from '../../support/ingress.ts';
import { FAULTS } from './command.ts';
import { DataRules } from './rules/data-rules.ts';
import type { Ledger } from './rules/ledger.ts';
import { PatienceRules } from './rules/patience-rules.ts';
import { ReleaseRules } from './rules/release-rules.ts';
import { SnapshotRules } from './rules/snapshot-rules.ts';
import { TargetRules } from './rules/target-rules.ts';
import { type Variation, World } from './world.ts';

export interface Story {
  (world: World, ledger: Ledger): Promise<void>;
  /** The story has no shop with a database, so it brings its own rules. Its cluster has a domain. @default false */
  readonly isAboutAccess?: boolean;
}

/** @returns the world at the story's end, with its findings */
export async function simulate(story: Story, variation: Variation = {}): Promise<World> {
  const ingress = story.isAboutAccess ? { domain: 'example.com', zone: 'Z1' } : undefined;
  const world = new World(await createCliWorld(withIngress(wishing(), {}, ingress)), variation);
  const { ledger } = new DataRules(world);
  if (!story.isAboutAccess) {
    new ReleaseRules(world, new TargetRules(world));
    new PatienceRules(world);
    new SnapshotRules(world);
  }
  await story(world, ledger).catch((error: unknown) => world.findings.crashed(error));
  return world;
}

/** The story again and again, each time with another fault after another write of another command. */
export async function* atEveryWrite(story: Story, variation: Variation = {}): AsyncGenerator<readonly [string, World]> {
  const { commands } = await simulate(story, { ...variation, faults: new Map() });
  for (const [index, { writes }] of commands.entries()) {
    for (let after = 1; after <= writes; after++) {
      for (const kind of FAULTS) {
        const faults = new Map([[index, { kind, after }]]);
        yield [`command ${index + 1} ${kind} after write ${after}`, await simulate(story, { ...variation, faults })];
      }
    }
  }
}
