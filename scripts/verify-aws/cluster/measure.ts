import { DescribeDocumentCommand } from '@aws-sdk/client-ssm';
import { clusterDocument } from '../../../lib/aws/ssm/documents/documents.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import { clusterParameterName } from '../../../lib/base/names.ts';
import type { Operator } from '../../../lib/operate/operator.ts';
import { loadSpecAndRecords } from '../../../lib/operate/situation.ts';
import { createContainerRunner } from '../../../lib/services/swarm/terminal/in-container.ts';
import type { Clients } from '../account.ts';
import { checkBalancer } from '../balancer/check.ts';
import { readCreated } from '../created.ts';
import type { Findings } from '../findings.ts';
import type { RunNames } from '../names.ts';
import { openProject } from '../project/project.ts';
import { deleteVolume, growVolume, release, replaceMachines, untilDataIsBack } from '../project/steps.ts';
import { checkIpvs } from '../service/ipvs.ts';
import { runningMachines } from '../service/machines.ts';
import { checkService } from '../service/service.ts';
import { checkExec } from '../sessions/exec.ts';
import { readPreferences } from '../sessions/preferences.ts';
import { checkRole, mayReadParameter } from '../sessions/role.ts';
import { runTrials } from '../trials/run-trials.ts';
import { checkBackupPolicy, managersPolicy } from './backup-policy.ts';
import type { Outputs } from './deploy.ts';
import { FAULTS, type Fault, measureHeal } from './heals.ts';
import { checkScheduledBackup } from './scheduled-backup.ts';

export interface Measuring {
  readonly names: RunNames;
  readonly operator: Operator;
  readonly clients: Clients;
  readonly clock: Clock;
  readonly outputs: Outputs;
  readonly findings: Findings;
  readonly tell: (line: string) => void;
  readonly signal: AbortSignal;
  /** Whether the run waits until AWS has taken its scheduled backups. */
  readonly awaitsBackup: boolean;
  /** Deploys the stack with another configuration of its machines. */
  readonly update: () => Promise<unknown>;
  /** Ends everything that still runs, with this error. */
  readonly stop: (error: unknown) => void;
}

/**
 * Measures AWS with trial machines while the project is deployed and checked, and the managers are repaired. The
 * worker is last: its successor starts before it is gone, and a small account has no room for that and a trial machine.
 */
export async function measure(measuring: Measuring): Promise<void> {
  const { operator, clients, clock, outputs, findings, tell, stop } = measuring;
  await using project = await openProject(measuring);
  await checkWithoutMachines(measuring);
  const { committed } = await loadSpecAndRecords(operator);
  const [worker] = await runningMachines(operator, 'workers');
  const heal = async (fault: Fault): Promise<void> => {
    tell(`terminating ${fault.title}`);
    await measureHeal(measuring, fault, findings);
    tell(`${fault.title}: repaired after ${findings.heals.at(-1)?.wholeSeconds.toFixed(0)} s`);
  };
  const useAndHeal = async (): Promise<boolean> => {
    tell("deploying a project, changing it and restoring it, with only the cluster's policies");
    const runs = await release(project, measuring);
    await findings.experiment('the settings for IPVS', () => checkIpvs(measuring, findings));
    if (runs) await checkServices(measuring);
    await heal(FAULTS.leader);
    await heal(FAULTS.managers);
    // The home of the volume is a manager.
    if (runs) await findings.step('volume-kept', measuring, () => untilDataIsBack(project, measuring));
    return runs;
  };
  const trials = { clients, clock, committed, outputs, healthy: worker?.id };
  const parts = [useAndHeal(), runTrials(trials, findings, tell)] as const;
  // Wait for both, also after a failure: the removal must not miss a machine that one of them launches.
  for (const part of parts) part.catch(stop);
  await Promise.allSettled(parts);
  const [runs] = await Promise.all(parts);
  await heal(FAULTS.worker);
  if (runs) await replaceMachines(project, measuring);
  await findings.experiment('a scheduled backup', () => checkScheduledBackup(measuring));
  if (!runs) return;
  // This is late, because a disk that can't grow keeps the cluster from being whole.
  await growVolume(project, measuring);
  await deleteVolume(project, measuring);
}

/** The checks that need the stack's resources, but no working machine. */
export async function checkWithoutMachines(
  measuring: Pick<Measuring, 'names' | 'clients' | 'clock' | 'findings'>,
): Promise<void> {
  const { names, clients, clock, findings } = measuring;
  await findings.experiment('the hash of a document', () => checkDocumentHash(clients, names.cluster, findings));
  await findings.experiment('the preferences for sessions', () => readPreferences(clients.ssm, findings));
  await findings.experiment('the policy for backups', async () => {
    const ids = (await readCreated(clients.cloudformation, names))('AWS::DLM::LifecyclePolicy');
    await checkBackupPolicy({ clients, clock }, await managersPolicy(clients.ssm, ids), findings);
  });
}

async function checkServices(measuring: Measuring): Promise<void> {
  const { findings, tell } = measuring;
  await findings.experiment('a service', () => checkService(measuring, findings));
  await checkContainer(measuring);
  // The load balancer is last, because its checks end tasks.
  await checkBalancer(measuring, findings, tell);
}

async function checkContainer({ names: { cluster }, operator, clock, findings, tell }: Measuring): Promise<void> {
  tell('exec: sending data to a container, and reading data from it');
  const executing = { containers: createContainerRunner(operator), cluster, clock };
  await checkExec(executing, findings);
  tell('asking for the credentials of a role');
  const isAllowed = mayReadParameter.bind(undefined, clusterParameterName(cluster));
  await findings.experiment('a role', () => checkRole({ ...executing, isAllowed }, findings));
}

/** If the hash is another one, the controller learns it: docs/decisions/0004-a-document-is-named-by-its-content.md */
async function checkDocumentHash({ ssm }: Clients, cluster: string, findings: Findings): Promise<void> {
  const { name, hash } = clusterDocument(cluster, 'probe');
  const { Document } = await ssm.send(new DescribeDocumentCommand({ Name: name }));
  const isSame = Document?.HashType === 'Sha256' && Document.Hash === hash;
  findings.check('document-hash', isSame, isSame ? 'the same' : `${Document?.HashType} ${Document?.Hash}, not ${hash}`);
}
