import { join } from 'node:path';
import { ModifyEbsDefaultKmsKeyIdCommand } from '@aws-sdk/client-ec2';
import { waitUntilWhole } from '../../demo/heal.ts';
import { ClaimError } from '../../demo/progress.ts';
import { deployStack } from '../../deploy-stack.ts';
import { synthesise } from '../../synthesise.ts';
import { type Database, WAIT_SECONDS } from './database.ts';
import type { Scenario } from './scenarios.ts';

const KEY = '1234abcd-12ab-34cd-56ef-1234567890ab';

const spec = `
cluster: keys
network: { cidr: 10.42.0.0/16 }
groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } } }
`;

export const ACCOUNT_KEY: readonly Scenario[] = [
  { name: 'key-denied', what: 'a denied EBS key: the only machine stays', spec, run: denyKey },
  { name: 'key-allowed', what: 'the key allowed, the machine replaced', spec, run: allowKey },
];

/** An administrator makes a key the default that the controller may not use. Then a person orders a new home. */
async function heldHome(database: Database): Promise<string> {
  const { stage, progress } = database;
  const { instanceId } = (await database.untilItWrites()).server;
  await setDefaultKey(database, KEY);
  await database.everswarm('machine', 'replace', instanceId, '--yes');
  const hold = await progress.until('the controller holds the replacement', WAIT_SECONDS, async () =>
    (await stage.store.status())?.held.find(({ rule }) => rule === 'ebs-key'),
  );
  progress.say(hold.reason);
  const { server } = await database.untilItWrites();
  if (server.instanceId !== instanceId) throw new ClaimError('the home stays', `${server.instanceId} has replaced it`);
  return instanceId;
}

async function denyKey(database: Database): Promise<void> {
  await database.everswarm('machine', 'replace', await heldHome(database), '--undo', '--yes');
  await setDefaultKey(database, 'alias/aws/ebs');
}

/** The remedy of the runbook, on the running cluster. The replacement then continues by itself. */
async function allowKey(database: Database): Promise<void> {
  const { stage, progress, directory } = database;
  const instanceId = await heldHome(database);
  const ebsKeys = await setDefaultKey(database, KEY);
  const assembly = await synthesise({ spec: join(directory, 'swarm.yaml'), output: join(directory, 'keys'), ebsKeys });
  await progress.during('cdk deploy', deployStack({ endpoint: stage.lab.state.endpoint, assembly, onLine: () => {} }));
  await database.untilItWrites([instanceId]);
  await waitUntilWhole(stage, 'the cluster is whole', progress);
  await setDefaultKey(database, 'alias/aws/ebs');
}

/** @returns its ARN */
async function setDefaultKey({ stage }: Database, KmsKeyId: string): Promise<string> {
  return (await stage.clients.ec2.send(new ModifyEbsDefaultKmsKeyIdCommand({ KmsKeyId }))).KmsKeyId ?? '';
}
