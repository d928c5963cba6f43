import { parseArgs } from 'node:util';
import { UsageError } from '../cli/usage-error.ts';
import { DEFAULT_DOCKER, type DockerRelease, dockerRelease } from '../machines/image/recipe.ts';
import { checkLabName } from '../machines/real/names.ts';
import { DEFAULT_PACE, type Pace, paceNamed } from '../region/paces.ts';
import { DEFAULT_LAB_NAME } from '../state.ts';

export interface DemoOptions {
  /** The lab's name. */
  readonly name: string;
  /** The file for the JSON report. */
  readonly report: string | undefined;
  /** Keep the lab and the cluster running. */
  readonly keep: boolean;
  readonly simulated: boolean;
  readonly docker: DockerRelease;
  readonly pace: Pace;
  readonly help: boolean;
}

export const DEMO_HELP = `Usage: npm run demo -- [options]

Deploys a Swarm and a small app into a lab on this computer. Kills the leader,
a worker and all managers, shows each repair, and reads the app's data back.

  --report FILE   compare each repair with a script, and write the figures as JSON
  --keep          keep the lab running, and print the URLs of the app and the dashboard
  --name NAME     name of the lab (default: ${DEFAULT_LAB_NAME})
  --simulated     use simulated machines, which run no app, even if real ones could run
  --docker WHICH  Docker on real machines: oldest (20.10), recent (26.1, the default) or newest (28.5)
  --pace PACE     how long EC2 takes: instant (the default), or ec2 for the figures published for AWS
  --help          show this help

Exit codes: 0 every check passed, 1 a check failed, 2 wrong usage.`;

/** @throws UsageError */
export function readOptions(args: readonly string[]): DemoOptions {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        name: { type: 'string', default: DEFAULT_LAB_NAME },
        report: { type: 'string' },
        keep: { type: 'boolean', default: false },
        simulated: { type: 'boolean', default: false },
        docker: { type: 'string', default: DEFAULT_DOCKER },
        pace: { type: 'string', default: DEFAULT_PACE },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
    checkLabName(values.name);
    return { ...values, report: values.report, docker: dockerRelease(values.docker), pace: paceNamed(values.pace) };
  } catch (error) {
    throw new UsageError(`${error instanceof Error ? error.message : String(error)}\n\n${DEMO_HELP}`);
  }
}
