import { DescribeDocumentCommand } from '@aws-sdk/client-ssm';
import { readSecretText } from '../../../lib/aws/secret-text.ts';
import { clusterDocument } from '../../../lib/aws/ssm/documents/documents.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import { clusterParameterName, roleTokenName } from '../../../lib/base/names.ts';
import type { Operator } from '../../../lib/operate/operator.ts';
import { loadMemory } from '../../../lib/operate/situation.ts';
import { containersOf } from '../../../lib/services/swarm/terminal/in-container.ts';
import type { Clients } from '../account.ts';
import { checkBalancer } from '../balancer/check.ts';
import { readCreated } from '../created.ts';
import type { Findings } from '../findings.ts';
import type { RunNames } from '../names.ts';
import { checkIpvs } from '../service/ipvs.ts';
import { runningMachines } from '../service/machines.ts';
import { checkService } from '../service/service.ts';
import { checkExec } from '../sessions/exec.ts';
import { readPreferences } from '../sessions/preferences.ts';
import { checkRole, mayReadParameter } from '../sessions/role.ts';
import { runTrials } from '../trials/run-trials.ts';
import { finishVolume, startVolume } from '../volume/volume.ts';
import { checkBackupPolicy, managersPolicy } from './backup-policy.ts';
import type { Outputs } from './deploy.ts';
import { FAULTS, type Fault, measureHeal } from './heals.ts';
import { ROLE } from './spec.ts';

export interface Measuring {
  readonly names: RunNames;
  readonly operator: Operator;
  readonly clients: Clients;
  readonly clock: Clock;
  readonly outputs: Outputs;
  readonly findings: Findings;
  readonly tell: (line: string) => void;
  /** Ends everything that still runs, with this error. */
  readonly stop: (error: unknown) => void;
}

/**
 * Measures AWS with trial machines while `exec` and the load balancer are checked and the managers are repaired. The
 * worker is last: its successor starts before it is gone, and a small account has no room for that and a trial machine.
 */
export async function measure(measuring: Measuring): Promise<void> {
  const { names, operator, clients, clock, outputs, findings, tell, stop } = measuring;
  await findings.experiment('the hash of a document', () => checkDocumentHash(operator, findings));
  await findings.experiment('the preferences for sessions', () => readPreferences(clients.ssm, findings));
  await findings.experiment('the policy for backups', async () => {
    const ids = (await readCreated(clients.cloudformation, names))('AWS::DLM::LifecyclePolicy');
    await checkBackupPolicy({ clients, clock }, await managersPolicy(clients.ssm, ids), findings);
  });
  tell('starting a service');
  await findings.experiment('a service', () => checkService({ operator, clients, clock }, findings));
  await findings.experiment('the settings for IPVS', () => checkIpvs({ operator, clients, clock }, findings));
  const { committed } = await loadMemory(operator);
  const [worker] = await runningMachines(operator, 'workers');
  const exec = async (): Promise<void> => {
    tell('exec: sending data to a container, and reading data from it');
    const executing = { containers: containersOf(operator), cluster: names.cluster, clock };
    await checkExec(executing, findings);
    tell('asking for the credentials of a role');
    await findings.experiment('a role', async () => {
      const token = (await readSecretText(roleTokenName(names.cluster, ROLE))) ?? '';
      const role = { iamName: committed.deployment.roles?.[ROLE] ?? '', token };
      const isAllowed = mayReadParameter.bind(undefined, clusterParameterName(names.cluster));
      await checkRole({ ...executing, role, isAllowed }, findings);
    });
  };
  const heal = async (fault: Fault): Promise<void> => {
    tell(`terminating ${fault.title}`);
    await measureHeal({ operator, clients, clock }, fault, findings);
    tell(`${fault.title}: repaired after ${findings.heals.at(-1)?.wholeSeconds.toFixed(0)} s`);
  };
  // The home of the volume is a manager.
  const healManagers = async (): Promise<void> => {
    tell('giving a service a volume');
    const written = await startVolume({ operator, clients, clock }, findings);
    await heal(FAULTS.leader);
    await heal(FAULTS.managers);
    if (written === undefined) return;
    tell('reading, growing and deleting the volume');
    await finishVolume({ operator, clients, clock }, written, findings);
  };
  const parts = [
    runTrials({ clients, clock, committed, outputs, healthy: worker?.id }, findings, tell),
    // In this order, because the later ones end tasks.
    exec()
      .then(() => checkBalancer({ operator, clients, clock }, findings, tell))
      .then(healManagers),
  ];
  // Wait for both, also after a failure: the removal must not miss a machine that one of them launches.
  for (const part of parts) part.catch(stop);
  await Promise.allSettled(parts);
  await Promise.all(parts);
  await heal(FAULTS.worker);
}

/** If the hash is another one, the controller learns it: docs/decisions/0004-a-document-is-named-by-its-content.md */
async function checkDocumentHash({ aws, cluster }: Operator, findings: Findings): Promise<void> {
  const { name, hash } = clusterDocument(cluster, 'probe');
  const { Document } = await aws.ssm.send(new DescribeDocumentCommand({ Name: name }));
  const isSame = Document?.HashType === 'Sha256' && Document.Hash === hash;
  findings.check('document-hash', isSame, isSame ? 'the same' : `${Document?.HashType} ${Document?.Hash}, not ${hash}`);
}
