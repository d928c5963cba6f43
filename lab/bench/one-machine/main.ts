import assert from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { paceNamed } from '../../region/paces.ts';
import { supply } from '../data/images/images.ts';
import { Project } from '../data/project.ts';
import { Score } from '../data/score.ts';
import { withLab } from '../with-lab.ts';
import { ACME_URL, CLIENT, DOMAIN, Outside } from './outside.ts';
import { IMAGES } from './programs.ts';

const NAME = `one-machine-${process.pid}`;
const EXAMPLE = join(import.meta.dirname, '../../../examples/one-machine');
const CADDYFILE = 'caddy/Caddyfile';
/** The only change to the example. With it, Caddy knows no other authority. */
const LAB_AUTHORITY = `{\n\tacme_ca ${ACME_URL}\n\tacme_ca_root /etc/caddy/acme.crt\n}\n`;
const HELP = `Usage: npm run bench -- one-machine [--pace ec2|instant]

Deploys examples/one-machine into a lab, with Caddy and the ACME server Pebble. Updates the app and the Caddyfile, and
kills the machine. Needs root on Linux, and micromamba for Caddy.

Exit codes: 0 the first certificate served all the time, 1 a check failed.`;

const progress = new Progress(process.stdout, { coloured: false });

/** Waits until the site answers with a page that begins so. */
function answer(outside: Outside, greeting: string, seconds = 60) {
  const visit = async () => {
    const seen = await outside.visit().catch(() => undefined);
    return seen?.page.startsWith(greeting) ? seen : undefined;
  };
  return progress.until(`https://${DOMAIN}/ says ${greeting}`, seconds, visit);
}

/** Deploys a change while a visitor asks without a break. */
async function update(project: Project, outside: Outside, path: string, [from, to]: readonly [string, string]) {
  progress.heading(`Updating ${path}`);
  await project.commit({ [path]: (await readFile(join(project.folder, path), 'utf8')).replace(from, to) });
  let [isDone, asked, failed, longest, answeredAt] = [false, 0, 0, 0, performance.now()];
  const deployed = deploy(project).finally(() => {
    isDone = true;
  });
  const visits = async () => {
    for (; !isDone; asked++) {
      if (await outside.visit().catch(() => void failed++)) {
        longest = Math.max(longest, performance.now() - answeredAt);
        answeredAt = performance.now();
      }
    }
  };
  await Promise.all([deployed, visits()]);
  progress.say(`${failed} of ${asked} requests failed; the longest pause was ${(longest / 1000).toFixed(1)} s`);
}

async function deploy(project: Project): Promise<void> {
  const { code, hasWarning } = await project.deploy();
  assert.ok(code === 0 && !hasWarning, 'deploy must succeed without a warning');
}

async function play(stage: Stage, project: Project, outside: Outside): Promise<void> {
  progress.heading('Deploying the example');
  await cp(EXAMPLE, project.folder, { recursive: true });
  await project.commit({
    [CADDYFILE]: LAB_AUTHORITY + (await readFile(join(EXAMPLE, CADDYFILE), 'utf8')),
    'caddy/acme.crt': await outside.serverCertificate(),
  });
  await deploy(project);
  const { serial } = await answer(outside, 'Hello');
  assert.equal((await outside.visit('--header', 'X-Forwarded-For: 192.0.2.1')).page, `Hello, ${CLIENT}`);
  assert.equal(await outside.redirect('/cart?item=1'), `https://${DOMAIN}/cart?item=1`);
  progress.say(`the certificate has the serial ${serial}, and the app sees the client ${CLIENT}`);
  await project.everswarm('status');

  await update(project, outside, 'server.mjs', ['Hello', 'Welcome']);
  await answer(outside, 'Welcome');
  await update(project, outside, CADDYFILE, ['\treverse_proxy', '\trespond /news News\n\treverse_proxy']);

  progress.heading('Deploying a typo in the Caddyfile');
  await project.commit({ [CADDYFILE]: `${DOMAIN} {\n\treverse_prxy app:8080\n}\n` });
  assert.equal((await project.deploy()).code, 1);
  assert.equal((await outside.visit()).page, `Welcome, ${CLIENT}`);

  progress.heading('Killing the machine');
  for (const { id } of await stage.machines.running('managers')) await stage.kill(id);
  const killedAt = progress.seconds;
  const after = await answer(outside, 'Welcome', 400);
  progress.say(`the site paused for ${Math.round(progress.seconds - killedAt)} s`);
  assert.deepEqual({ ...after, orders: outside.orders }, { page: `Welcome, ${CLIENT}`, serial, orders: 1 });
  progress.say(`the certificate still has the serial ${after.serial}, after ${outside.orders} order`);
}

async function benchmark(directory: string): Promise<void> {
  progress.heading('Deploying the cluster');
  const synthesis = { spec: join(EXAMPLE, 'swarm.yaml'), output: join(directory, 'cdk.out') };
  const stage = await deployedStage(NAME, progress, synthesis);
  await Promise.all(IMAGES.map((image) => supply(NAME, image, DEFAULT_DOCKER)));
  const outside = await Outside.start(NAME, directory);
  const score = new Score('one-machine', 'Caddy');
  const project = new Project({ stage, score, directory, onEnded: (ended) => progress.say(ended.transcript) }, 'shop');
  try {
    await play(stage, project, outside);
  } catch (error) {
    // The lab is removed next, and the cause with it.
    progress.say(outside.log);
    await project.everswarm('logs', 'shop_caddy');
    throw error;
  } finally {
    stage.close();
  }
}

const { values } = parseArgs({ options: { pace: { type: 'string', default: 'ec2' }, help: { type: 'boolean' } } });
if (values.help) console.log(HELP);
else await withLab({ name: NAME, docker: DEFAULT_DOCKER, pace: paceNamed(values.pace) }, progress, benchmark);
