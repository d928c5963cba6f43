import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { CreateHostedZoneCommand } from '@aws-sdk/client-route-53';
import { IMAGES } from '../../lab/bench/apps/images/images.ts';
import { supply } from '../../lab/bench/data/images/images.ts';
import { Project } from '../../lab/bench/data/project.ts';
import { Score } from '../../lab/bench/data/score.ts';
import { ACME_URL, CLIENT, DOMAIN, Outside } from '../../lab/bench/one-machine/outside.ts';
import { IMAGES as CADDY_IMAGES } from '../../lab/bench/one-machine/programs.ts';
import { connect } from '../../lab/cli/client.ts';
import { LAB_CREDENTIALS } from '../../lab/cli/credentials.ts';
import { labVariables, programIn } from '../../lab/cli/environment.ts';
import { createClients } from '../../lab/cloudformation/clients.ts';
import { deployedStage } from '../../lab/demo/deployed-stage.ts';
import { Progress } from '../../lab/demo/progress.ts';
import type { Stage } from '../../lab/demo/stage.ts';
import { LAB_REGION, startLab } from '../../lab/lab.ts';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { withoutPrograms } from '../support/computer.ts';
import { ENTER_HOME, installCompose, onMachine, writePrograms } from './data-recipes/machine.ts';
import { FILES, FRONT, ROUTED, withCaddy } from './moving/projects.ts';

type Files = Readonly<Record<string, string>>;

const INIT = '--yes --no-check --no-install --package github:example/none'.split(' ');
const progress = new Progress({ write: (line) => process.stderr.write(line) }, { coloured: false });

/** A lab whose cluster comes from the `swarm.yaml` that `init` writes. @param ends gets what must end */
async function openLab(name: string, ends: AsyncDisposableStack) {
  const stateDirectory = defaultStateDirectory(name);
  const directory = await mkdtemp(join(tmpdir(), 'everswarm-moving-'));
  for (const path of [directory, stateDirectory]) ends.defer(() => rm(path, { recursive: true, force: true }));
  const started = await startLab({ name, fleet: 'real', stateDirectory, progress: () => {}, functionConcurrency: 2 });
  ends.defer(() => started.stop());
  const lab = await connect(name);
  // `init` runs before there is a cluster, and needs only the lab.
  const onEnded = ({ transcript }: { readonly transcript: string }) => progress.say(transcript);
  const setting = { stage: { lab } as Stage, score: new Score(name, ''), directory, onEnded };
  return {
    lab,
    directory,
    async init(stack: string, files: Files, ...options: readonly string[]) {
      const project = new Project(setting, stack);
      await project.commit(files);
      const { code, stdout } = await project.everswarm('init', ...INIT, '--name=moving', '--email=none', ...options);
      assert.equal(code, 0);
      return { project, stdout };
    },
    async createCluster({ folder }: Project) {
      const synthesis = { spec: join(folder, 'swarm.yaml'), output: join(stateDirectory, 'cdk.out') };
      const stage = await deployedStage(name, progress, synthesis);
      ends.defer(() => stage.close());
      await installCompose(stage);
      await writePrograms(stage, join(directory, 'bin'));
      return stage;
    },
    /** Runs lines as a user who pastes them into a shell. `ssh old` reaches Docker Compose on the lab's machine. */
    async paste({ folder }: Project, script: string): Promise<string> {
      const [program, ...words] = programIn(lab.state, ['bash', '-ec', script]);
      const env = { ...process.env, ...labVariables(lab.state), PATH: `${directory}/bin:${process.env.PATH}` };
      return (await promisify(execFile)(program, words, { cwd: folder, env })).stdout;
    },
  };
}

/** Follows the command that `init` has printed. */
async function initAgain(project: Project, stdout: string): Promise<void> {
  const [, words = ''] = /^ +everswarm init (.*)/m.exec(stdout) ?? assert.fail(stdout);
  assert.equal((await project.everswarm('init', ...words.split(' '), ...INIT)).code, 0);
}

async function deploy(project: Project): Promise<void> {
  await project.commit({});
  const { code, transcript } = await project.deploy();
  assert.equal(code, 0, transcript);
}

/** Puts the project on the old server, and checks that Docker Compose reads it as before, apart from our labels. */
async function updateOldServer(stage: Stage, project: Project, before: Files): Promise<void> {
  const read = async (text: string) => {
    const script = `${ENTER_HOME}; mkdir -p $1; cd $1; printf %s "$2" > compose.yaml; docker compose config --format json`;
    const config = JSON.parse(await onMachine(stage, script, project.stack, text));
    return JSON.stringify(config, (key, value) => (/^(x-.*|deploy|expose|mode)$/.test(key) ? undefined : value));
  };
  const original = await read(before['compose.yaml'] ?? '');
  assert.equal(await read(await readFile(join(project.folder, 'compose.yaml'), 'utf8')), original);
}

const skip = (await unfitHost()) || withoutPrograms('micromamba');

describe('a project moves in from a server', { skip }, () => {
  it('behind a load balancer, with its nginx, its external network and its folders', async (test) => {
    await using ends = new AsyncDisposableStack();
    const name = `moving-${process.pid}`;
    const { lab, init, createCluster, paste } = await openLab(name, ends);
    const { route53 } = createClients({ ...LAB_REGION, endpoint: lab.state.endpoint, credentials: LAB_CREDENTIALS });
    const zone = await route53.send(new CreateHostedZoneCommand({ Name: 'example.com', CallerReference: name }));
    const options = ['--domain=example.com', `--zone=${zone.HostedZone?.Id?.replace(/.*\//, '')}`, '--machines=1'];
    const front = await init('front', FRONT, ...options);
    const stage = await createCluster(front.project);
    const images = IMAGES.filter((image) => ['nginx:1.22', 'postgres:15'].includes(image.name));
    await Promise.all(images.map((image) => supply(name, image, DEFAULT_DOCKER)));
    const visit = (url: string, more = '') =>
      paste(front.project, `curl --silent --noproxy '*' --write-out ' %{http_code}' ${more} https://${url}`);

    await test.test('nginx stays in front, and still asks for its password', async () => {
      await paste(front.project, (front.stdout.match(/^ +(mkdir|openssl|echo) .*/gm) ?? []).join('\n'));
      await initAgain(front.project, front.stdout);
      await updateOldServer(stage, front.project, FRONT);
      await deploy(front.project);
      assert.equal(await visit('front.example.com/'), 'front over https 200');
      assert.match(await visit('front.example.com/admin/mime.types'), / 401$/);
      assert.match(await visit('front.example.com/admin/mime.types', '--user staff:sesame'), / 200$/);
    });

    await test.test("the proxy's network becomes the stack's own, and the guarded service gets no URL", async () => {
      const { project, stdout } = await init('routed', ROUTED, ...options);
      await initAgain(project, stdout);
      await updateOldServer(stage, project, ROUTED);
      await deploy(project);
      assert.equal(await visit('routed.example.com/'), 'routed 200');
      assert.match(await visit('reports.example.com/'), / 404$/);
    });

    await test.test("the printed commands bring the server's uploads and rows", async () => {
      const { project, stdout } = await init('files', FILES, ...options, '--host=files.example.com');
      await updateOldServer(stage, project, FILES);
      const psql = 'psql -U postgres -Atc';
      await onMachine(
        stage,
        `${ENTER_HOME}/files; touch web.conf htpasswd; printf 'PORT=8093\\nCOMPOSE_PROJECT_NAME=old' > .env
        docker compose up --wait
        printf '#!/bin/sh\\nexec "$@"' > /usr/local/bin/sudo; chmod +x /usr/local/bin/sudo
        echo picture > /srv/files/uploads/a.txt
        docker compose exec -T db ${psql} "create table notes as select 'kept'"`,
      );
      await deploy(project);
      await paste(project, (stdout.match(/^ {6}(ssh|everswarm|rm) .*/gm) ?? []).join('\n'));
      assert.equal(await visit('files.example.com/uploads/a.txt'), 'picture\n 200');
      assert.equal(await project.exec('db', `${psql} 'select * from notes'`), 'kept');
      assert.match(await visit('files.example.com/admin/mime.types'), / 401$/);
    });
  });

  it('on one machine, with its Caddy and that Caddy unchanged', async () => {
    await using ends = new AsyncDisposableStack();
    const name = `moving-caddy-${process.pid}`;
    const { directory, init, createCluster } = await openLab(name, ends);
    const files = withCaddy(`{\n\tacme_ca ${ACME_URL}\n\tacme_ca_root /etc/caddy/acme.crt\n}`);
    const { project } = await init('shop', files, `--domain=${DOMAIN}`);
    const stage = await createCluster(project);
    await Promise.all(CADDY_IMAGES.slice(0, 1).map((image) => supply(name, image, DEFAULT_DOCKER)));
    const outside = await Outside.start(name, directory);
    await project.write({ 'caddy/acme.crt': await outside.serverCertificate() });
    await updateOldServer(stage, project, files);
    await deploy(project);
    const visit = (path: string) => outside.visit('--request-target', path);
    const { page } = await progress.until('the site answers', 60, () => visit('/').catch(() => undefined));
    assert.match(page, /^shop/);
    assert.ok((await visit('/client')).page.startsWith(CLIENT));
    await assert.rejects(visit('/admin/a'), /401/);
  });
});
