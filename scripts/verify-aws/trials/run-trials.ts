import type { Findings } from '../findings.ts';
import { terminateTrialMachines } from '../removal/trial-machines.ts';
import { measureCrash, measureForce } from './crash.ts';
import { measureCommand, measureLaunch, measurePowerOff } from './launch.ts';
import type { Trials } from './trial-machine.ts';
import { measureVolume } from './volume.ts';

/** Measures AWS with one trial machine after the other, because small accounts have no room for two. */
export async function runTrials(trials: Trials, findings: Findings, tell: (line: string) => void): Promise<void> {
  const { clients, clock, committed } = trials;
  const withMachine = async (what: string, perform: () => Promise<void>): Promise<void> => {
    await findings.experiment(what, perform);
    // A failed experiment leaves its machine running, and the next machine needs those vCPUs.
    await findings.experiment(`the cleanup after ${what}`, () =>
      terminateTrialMachines(clients.ec2, clock, committed.spec.cluster),
    );
  };
  await withMachine('the first trial machine', async () => {
    tell('trial machine 1: how long a launch, a command and a volume take');
    const machine = await measureLaunch(trials, findings);
    await measureCommand(trials, machine, findings);
    await findings.experiment('a volume', () => measureVolume(trials, machine.id, findings));
    tell('trial machine 1: switched off from inside');
    await measurePowerOff(trials, machine.id, findings);
  });
  await withMachine('a crashed machine', async () => {
    tell('trial machine 2: its kernel crashes. AWS needs minutes to notice, and to terminate it');
    await measureCrash(trials, findings);
  });
  await withMachine('a forced termination', async () => {
    tell('trial machine 3: its kernel crashes, and EC2 must force its termination');
    await measureForce(trials, findings);
  });
}
