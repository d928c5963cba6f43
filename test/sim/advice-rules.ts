import type { World } from './world.ts';

const MINUTE = 60_000;
/** The controller's longest waits, the backoff of a launch and a boot script that hangs, take 15 minutes. */
const MAX_IDLE = 17 * MINUTE;

/**
 * While `status` says that people need not do anything about a damaged cluster, something must happen. The rule asks
 * neither the plan nor the holds: it watches whether an instance changes, or the damage does.
 */
export async function checkReassurance(world: World): Promise<void> {
  const { clock, truth, sideRules, timeline } = world;
  let last = { situation: '', since: 0 };
  for (;;) {
    await clock.sleep(MINUTE);
    const findings = world.haveFaultsEnded && !world.removal.begun ? sideRules.lastFindings : [];
    // The trial of an AMI is no damage, and may wait for hours.
    const reassured = findings.find(({ kind, nextStep }) => nextStep.by === 'controller' && kind !== 'ami-on-trial');
    const flaws = reassured === undefined ? [] : truth.flaws();
    const situation = flaws.length === 0 ? '' : `${reassured?.kind} of ${reassured?.subject}: ${flaws.join('; ')}`;
    if (situation === '' || situation !== last.situation) last = { situation, since: world.now() };
    if (Math.min(world.now() - last.since, timeline.since('state')) < MAX_IDLE) continue;
    world.report('reassurance-is-true', `"${reassured?.nextStep.text}", but nothing happens about ${situation}`);
    return;
  }
}
