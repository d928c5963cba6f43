import assert from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { waitUntilControllerReportsWhole } from '../../demo/run-demo.ts';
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
/** EC2 reports a dead host after four minutes, and the controller then gives EC2 five minutes to move the instance. */
const REPAIR_SECONDS = 900;
const HELP = `Usage: npm run bench -- one-machine [--pace ec2|instant] [--releases 10] [--only-kill]

Deploys examples/one-machine into a lab, with Caddy and the ACME server Pebble. Makes good and broken releases,
kills the machine's host, and freezes the next machine. --only-kill leaves out the releases.
Needs root on Linux, and micromamba for Caddy.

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

type Change = readonly [from: string | RegExp, to: string];

async function edit(project: Project, path: string, [from, to]: Change): Promise<void> {
  await project.commit({ [path]: (await readFile(join(project.folder, path), 'utf8')).replace(from, to) });
}

/** Deploys a change while a visitor posts, which Caddy doesn't repeat. @returns how many requests failed */
async function update(project: Project, outside: Outside, path: string, change: Change) {
  progress.heading(`Updating ${path}`);
  await edit(project, path, change);
  let [isDone, asked, failed, longest, answeredAt] = [false, 0, 0, 0, performance.now()];
  const deployed = deploy(project).finally(() => {
    isDone = true;
  });
  const count = (error: unknown): void => {
    failed++;
    progress.say(String(error));
  };
  const visits = async () => {
    for (; !isDone; asked++) {
      await sleep(50);
      if (await outside.visit('--data', 'x').catch(count)) {
        longest = Math.max(longest, performance.now() - answeredAt);
        answeredAt = performance.now();
      }
    }
  };
  await Promise.all([deployed, visits()]);
  progress.say(`${failed} of ${asked} requests failed; the longest pause was ${(longest / 1000).toFixed(1)} s`);
  return failed;
}

async function deploy(project: Project): Promise<void> {
  const { code, hasWarning } = await project.deploy();
  assert.ok(code === 0 && !hasWarning, 'deploy must succeed without a warning');
}

/** Its health check still passes, because that names no host. */
const BREAK: Change = [
  '  response.setHeader',
  `  if (request.headers.host === '${DOMAIN}') response.statusCode = 503;\n$&`,
];

async function breakSite(project: Project, outside: Outside): Promise<void> {
  progress.heading('Deploying a release that answers with 503');
  await edit(project, 'server.mjs', BREAK);
  const failing = project.deploy('--no-rollback');
  await progress.until('the site fails', 300, () =>
    outside.visit().then(
      () => undefined,
      (error) => /503/.test(String(error)) || undefined,
    ),
  );
  const brokenAt = progress.seconds;
  assert.equal((await failing).code, 1);
  progress.say(`deploy ended ${Math.round(progress.seconds - brokenAt)} s after the first 503`);
  assert.match((await project.everswarm('status')).text, /a release of \S+ has failed.*status 503/);
  assert.equal((await project.everswarm('rollback', '--yes')).code, 0);

  progress.heading('Deploying it so that it is undone');
  assert.match((await project.deploy()).text, /status 503.*previous deployment runs again/);
  await outside.visit();
  await project.git('revert', '--no-edit', 'HEAD');
}

async function makeReleases(project: Project, outside: Outside): Promise<void> {
  progress.heading('Adding the label, also for a host without a certificate');
  const tasks = await project.tasks();
  await edit(project, 'compose.yaml', [
    '# no label',
    `deploy: { labels: { everswarm.host: "${DOMAIN},new.example.com" } }`,
  ]);
  assert.match((await project.deploy()).transcript, /exit code 0.*new\.example\.com has no certificate yet/s);
  await edit(project, 'compose.yaml', [',new.example.com', '']);
  const { code, transcript } = await project.deploy();
  const lostUrl = 'warning: app loses the URL new.example.com, so no service will answer there';
  assert.deepEqual([code, transcript.match(/warning:.*/g)], [0, [lostUrl]]);
  assert.equal(await project.tasks(), tasks);
  await project.everswarm('status');

  await breakSite(project, outside);
  let failed = await update(project, outside, 'server.mjs', ['Hello', 'Welcome']);
  for (let count = 1; count < Number(values.releases); count++)
    failed += await update(project, outside, 'server.mjs', [/$/, '\n']);
  assert.equal(failed, 0, 'no request may fail during a good release');
  await answer(outside, 'Welcome');
  await update(project, outside, CADDYFILE, ['\treverse_proxy', '\trespond /news News\n\treverse_proxy']);

  progress.heading('Deploying a typo in the Caddyfile');
  await project.commit({ [CADDYFILE]: `${DOMAIN} {\n\treverse_prxy app:8080\n}\n` });
  assert.equal((await project.deploy()).code, 1);
  assert.equal((await outside.visit()).page, `Welcome, ${CLIENT}`);
}

async function play(stage: Stage, project: Project, outside: Outside): Promise<void> {
  progress.heading('Deploying the example');
  await cp(EXAMPLE, project.folder, { recursive: true });
  await project.commit({
    [CADDYFILE]: LAB_AUTHORITY + (await readFile(join(EXAMPLE, CADDYFILE), 'utf8')),
    'caddy/acme.crt': await outside.serverCertificate(),
  });
  await edit(project, 'compose.yaml', [/ {4}deploy:\n.*everswarm\.host.*\n.*\n/, '    # no label\n']);
  assert.match((await project.deploy()).text, /nothing checks shop\.example\.com.*add to app/);
  const { serial } = await answer(outside, 'Hello');
  assert.equal((await outside.visit('--header', 'X-Forwarded-For: 192.0.2.1')).page, `Hello, ${CLIENT}`);
  assert.equal(await outside.redirect('/cart?item=1'), `https://${DOMAIN}/cart?item=1`);
  progress.say(`the certificate has the serial ${serial}, and the app sees the client ${CLIENT}`);

  if (!values['only-kill']) await makeReleases(project, outside);
  const { page } = await outside.visit();

  for (const how of ['fail-host', 'freeze'] as const) {
    await waitUntilControllerReportsWhole(stage, progress);
    progress.heading(how === 'freeze' ? 'Freezing the machine' : "Killing the machine's host");
    for (const { id } of await stage.machines.running('managers')) await stage.kill(id, how);
    const killedAt = progress.seconds;
    const after = await answer(outside, page, REPAIR_SECONDS);
    progress.say(`the site paused for ${Math.round(progress.seconds - killedAt)} s`);
    assert.deepEqual({ ...after, orders: outside.orders }, { page, serial, orders: 1 });
    progress.say(`the certificate still has the serial ${after.serial}, after ${outside.orders} order`);
  }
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

const { values } = parseArgs({
  options: {
    pace: { type: 'string', default: 'ec2' },
    releases: { type: 'string', default: '10' },
    'only-kill': { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help) console.log(HELP);
else await withLab({ name: NAME, docker: DEFAULT_DOCKER, pace: paceNamed(values.pace) }, progress, benchmark);
