/**
 * `npm run demo:picture` draws the three pictures of the manual. It deploys the guestbook, cuts the power of the
 * database's machine, and waits for the data. A run that fails changes no picture. Needs real engines, so root on Linux.
 */
import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DeleteItemCommand } from '@aws-sdk/client-dynamodb';
import { CreateHostedZoneCommand } from '@aws-sdk/client-route-53';
import { clusterKey } from '../../../lib/aws/store/keys.ts';
import { recordKey } from '../../../lib/aws/store/record-kinds.ts';
import { ensureHostPackages } from '../../../scripts/setup/host-packages.mjs';
import { withLab } from '../../bench/with-lab.ts';
import { backup } from '../../cli/backup.ts';
import { LAB_CREDENTIALS } from '../../cli/credentials.ts';
import { kill } from '../../cli/instances.ts';
import { terminal } from '../../cli/output.ts';
import { createClients, destroyClients } from '../../cloudformation/clients.ts';
import { openBrowser } from '../../console/browser.ts';
import { LAB_REGION, type Lab } from '../../lab.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { EC2_DELAYS } from '../../region/paces.ts';
import { deployedStage } from '../deployed-stage.ts';
import { GUESTBOOK_URL, Guestbook } from '../guestbook/guestbook.ts';
import { ClaimError, Progress } from '../progress.ts';
import { waitUntilControllerReportsWhole } from '../run-demo.ts';
import type { Stage } from '../stage.ts';
import { dashboardPicture } from './dashboard.ts';
import { painted, prompt, terminalPicture } from './terminal.ts';

const DOCS = join(import.meta.dirname, '../../../docs');
const NAME = `picture-${process.pid}`;
const TITLE = 'Recorded in the lab: real Docker Engines and PostgreSQL, emulated delays of EC2';
const ENTRY = 'I was here';
const COLUMNS = 110;
const TIMEOUT_SECONDS = 600;
const HEALING = { theme: 'dark', shows: ':has(h2.bad):has(.es-history .bad):has(.es-tile:is(.bad, .busy))' } as const;
const WHOLE = { theme: 'light', shows: ':has(h2.good .good)' } as const;

const progress = new Progress(process.stdout, { coloured: false });

async function record(directory: string, lab: Lab): Promise<void> {
  await using browser = await openBrowser();
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, specOf(await createZone(lab)));
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  const guestbook = new Guestbook(stage, directory);
  await progress.during('the machines get the base images', guestbook.prepare(spec));
  progress.say(await progress.during('the first release', guestbook.deploy()));
  await backup(NAME, terminal);
  await guestbook.changeCode();
  progress.say(await progress.during('the second release', guestbook.deploy()));
  await checkBackupsNow(stage);

  const written = await writeEntry(guestbook);
  const killedAt = progress.seconds;
  const killed = await killDatabase(stage);
  const [read, healing] = await Promise.all([
    readEntryAgain(guestbook),
    progress.until('the dashboard shows the repair', TIMEOUT_SECONDS, () => dashboardPicture(browser, lab, HEALING)),
  ]);
  await waitUntilControllerReportsWhole(stage, progress);
  const repair = await showEventsSince(guestbook, killedAt);
  const whole = await progress.until('the dashboard shows that all services run', TIMEOUT_SECONDS, () =>
    dashboardPicture(browser, lab, WHOLE),
  );

  await writeFile(join(DOCS, 'repair.svg'), terminalPicture(TITLE, [...written, ...killed, ...repair, ...read]));
  await writeFile(join(DOCS, 'images/console-healing.webp'), convertToWebp(healing));
  await writeFile(join(DOCS, 'images/console-whole.webp'), convertToWebp(whole));
}

/** The pictures are in the package. This lossless form has a third of the size of Chromium's PNG or WebP. */
function convertToWebp(png: Buffer): Buffer {
  return execFileSync('cwebp', ['-quiet', '-lossless', '-z', '9', '-o', '-', '--', '-'], { input: png });
}

function specOf(zone: string): string {
  return `cluster: production
network: { cidr: 10.42.0.0/16 }
ingress: { domain: example.com, zone: ${zone} }
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.42.0.10, 10.42.1.10, 10.42.2.10] }
    instanceType: ${process.arch === 'arm64' ? 't4g' : 't3'}.small
`;
}

/** @returns its id */
async function createZone({ endpoint }: Lab): Promise<string> {
  const clients = createClients({ region: LAB_REGION.region, endpoint, credentials: LAB_CREDENTIALS });
  const made = await clients.route53.send(new CreateHostedZoneCommand({ Name: 'example.com', CallerReference: NAME }));
  destroyClients(clients);
  return made.HostedZone?.Id?.split('/').at(-1) ?? '';
}

/** The controller looks for backups once an hour, or if it has no record of its last look. */
async function checkBackupsNow(stage: Stage): Promise<void> {
  const { table, cluster } = stage.deployed;
  const Key = { pk: { S: clusterKey(cluster) }, sk: { S: recordKey('backupCheck', undefined) } };
  await stage.clients.dynamodb.send(new DeleteItemCommand({ TableName: table, Key }));
  await stage.wakeController();
  await waitUntilControllerReportsWhole(stage, progress);
}

async function writeEntry(guestbook: Guestbook): Promise<readonly string[]> {
  const { stdout, stderr } = await guestbook.curl('-d', `text=${ENTRY}`);
  if (!stdout.includes(ENTRY)) throw new ClaimError('the guestbook takes an entry', stdout + stderr);
  return [prompt(`curl ${GUESTBOOK_URL} -d "text=${ENTRY}"`), painted('green', stdout.trim())];
}

async function killDatabase({ store, machines, engines }: Stage): Promise<readonly string[]> {
  const home = (await store.load()).records.disks?.get('guestbook_data')?.home;
  const victim = (await machines.running('managers')).find(({ address }) => address === home);
  if (victim === undefined) throw new ClaimError('the database has a machine', `none runs at ${home}`);
  // The machine can't pull the base images again, so they must be on its volume.
  await engines.run(victim.id, ['sync', '--file-system', '/var/lib/docker']);
  const lines = [prompt(`npm run lab -- kill ${home}`, "the database's machine")];
  await kill(NAME, [victim.address], { ...terminal, line: (text) => lines.push(painted('red', text)) });
  return lines;
}

/** The controller's own account of the repair. @param since a value of `progress.seconds` */
async function showEventsSince(guestbook: Guestbook, since: number): Promise<readonly string[]> {
  const words = ['cluster', 'events', '--since', `${Math.ceil(progress.seconds - since)}s`];
  return [prompt(`everswarm ${words.join(' ')}`), ...(await guestbook.print(words, COLUMNS))];
}

async function readEntryAgain(guestbook: Guestbook): Promise<readonly string[]> {
  const page = await progress.until('the guestbook answers again', TIMEOUT_SECONDS, async () => {
    const { code, stdout } = await guestbook.curl();
    return code === 0 ? stdout.trim() : undefined;
  });
  if (!page.includes(ENTRY)) throw new ClaimError('the guestbook has kept its entry', page);
  return [prompt(`curl ${GUESTBOOK_URL}`, 'a new machine, the same data'), painted('green', page)];
}

ensureHostPackages(['pictures']);
// Without EC2's delays, the repair can end before the dashboard has loaded.
const settings = { ...EC2_DELAYS, terminatesDeadInstances: false };
await withLab({ name: NAME, docker: DEFAULT_DOCKER, settings }, progress, record);
