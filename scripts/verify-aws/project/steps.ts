// What a team does with the product. Each step fills in rows of the report.
import { errorMessage } from '../../../lib/aws/errors.ts';
import { policyName } from '../../../lib/base/team-policies.ts';
import { untilWhole } from '../cluster/heals.ts';
import type { Measuring } from '../cluster/measure.ts';
import { StepError } from '../findings.ts';
import { runningMachines } from '../service/machines.ts';
import { STACK, VOLUME } from '../service/script.ts';
import { TooSlowError, until, untilTrue } from '../until.ts';
import type { Project } from './project.ts';

const GROWN_GIB = 2;
const SECONDS = { growth: 180, data: 600, rollout: 40 * 60 };

/** Deploys twice, and returns code and data, with only the cluster's policies. @returns whether the services run */
export async function release(project: Project, measuring: Measuring): Promise<boolean> {
  const { names, clients, findings } = measuring;
  await findings.step('denied-command', measuring, async () => {
    const policy = policyName('operate', { cluster: names.cluster, region: await clients.sts.config.region() });
    const said = await project.storeSecret('deploy').then(() => 'it has stored the secret', errorMessage);
    if (!said.includes(policy)) throw new StepError(said);
    return `it names ${policy}`;
  });
  const runs = await findings.step('first-deploy', measuring, async () => {
    await project.storeSecret('operate');
    // If no session opens, this fails within a minute. `deploy` would try for ten.
    await project.everswarm('deploy', ['services']);
    await project.deploy(1);
    return project.expect(1);
  });
  if (!runs) return false;
  const isChanged = await findings.step('next-deploy', measuring, async () => {
    await project.deploy(2);
    return project.expect(2);
  });
  if (isChanged) {
    await findings.step('restore', measuring, async () => {
      await project.everswarm('operate', ['rollback', STACK, '--restore', VOLUME, '--yes']);
      return project.expect(1);
    });
  }
  return true;
}

export async function growVolume(project: Project, measuring: Measuring): Promise<void> {
  const { operator, clock, findings } = measuring;
  const isGrown = async (): Promise<boolean> => {
    await clock.sleep(5_000);
    const answers = await operator.probe((await runningMachines(operator, 'managers')).map(({ id }) => id));
    return [...answers.values()]
      .flatMap((answer) => (answer.kind === 'answered' ? (answer.probe.disks ?? []) : []))
      .some(({ volume, sizeGiB, use }) => volume === VOLUME && sizeGiB === GROWN_GIB && use !== undefined);
  };
  await findings.step('volume-grown', measuring, async () => {
    await project.deploy(1, GROWN_GIB);
    await untilTrue(clock, { what: `a task has a disk of ${GROWN_GIB} GiB`, seconds: SECONDS.growth }, isGrown);
    return `${GROWN_GIB} GiB`;
  });
}

/** Waits until the services are back on new machines, with their data. @throws StepError with the last reason */
export async function untilDataIsBack(project: Project, { clock }: Measuring): Promise<string> {
  let last: StepError | undefined;
  const look = () =>
    project.expect(1).catch(async (error: unknown) => {
      if (!(error instanceof StepError)) throw error;
      last = error;
      await clock.sleep(5_000);
      return undefined;
    });
  try {
    return (await until(clock, { what: 'the data is back', seconds: SECONDS.data }, look)).found;
  } catch (error) {
    throw error instanceof TooSlowError ? (last ?? error) : error;
  }
}

/** Updates the stack, and waits until the controller has replaced every machine. */
export async function replaceMachines(project: Project, measuring: Measuring): Promise<void> {
  const { operator, clock, findings, update } = measuring;
  await findings.step('stack-update', measuring, async () => {
    const running = async () => (await runningMachines(operator)).map(({ id }) => id);
    const former = await running();
    await update();
    const wait = { what: 'all machines are replaced', seconds: SECONDS.rollout };
    await untilTrue(clock, wait, async () => !(await running()).some((id) => former.includes(id)));
    await untilWhole(operator, clock, former);
    return `${former.length} new machines, and ${await untilDataIsBack(project, measuring)}`;
  });
}

export async function deleteVolume({ everswarm }: Project, measuring: Measuring): Promise<void> {
  await measuring.findings.step('volume-deleted', measuring, async () => {
    await everswarm('caller', ['remove', STACK, '--yes']);
    await everswarm('caller', ['volumes', 'delete', VOLUME, '--yes']);
    return 'deleted';
  });
}
