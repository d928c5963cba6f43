import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { readIfPresent } from '../../lib/base/read-if-present.ts';
import { openProjectFolder } from '../../lib/cli/init/folder.ts';
import { detectProjectLayout, planCdkFiles } from '../../lib/cli/init/project-files.ts';
import { specFile } from '../../lib/cli/init/spec-file.ts';
import { chooseCluster } from '../../lib/cli/project/choose-cluster.ts';
import { run } from '../support/command.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PAGE = readFileSync(join(ROOT, 'docs/cluster/own-app.md'), 'utf8');
const blocks = (language: string) => PAGE.match(new RegExp(`(?<=^\`{3}${language}\\n).*?(?=^\`{3})`, 'gms')) ?? [];

describe('a reader of "Add RDS or a queue"', () => {
  const work = mkdtempSync(join(tmpdir(), 'everswarm-own-app-'));
  after(() => rmSync(work, { recursive: true, force: true }));

  /** A project of `init` with all that the page adds. */
  function follow(hasPackages: boolean) {
    const folder = openProjectFolder(mkdtempSync(join(work, 'shop-')));
    if (hasPackages) folder.write('package.json', '{ "name": "shop" }');
    folder.write('swarm.yaml', `${specFile({ name: 'shop', processor: 'arm64', machines: 3 })}${blocks('yaml')}`);
    const packages = { source: 'file:everswarm.tgz', versions: {} };
    for (const file of planCdkFiles(folder.read, detectProjectLayout(folder.read), packages))
      folder.write(file.path, file.after);
    const layout = detectProjectLayout(folder.read);
    const settings = { ...JSON.parse(folder.read('cdk.json') ?? ''), ...JSON.parse(`{${blocks('json')}}`) };
    folder.write('cdk.json', JSON.stringify(settings));
    const [frame = '', ...parts] = blocks('js');
    const imports = new Set(parts.join('').match(/^import .*\n/gm));
    const app = settings.app.replace('node ', '');
    folder.write(app, [...imports, frame.replace(/\/\/.*/, parts.join('').replace(/^import .*/gm, ''))].join(''));
    return { folder, layout, app };
  }

  it('keeps a project that `init` and the other commands know', async () => {
    for (const { folder, layout } of [true, false].map(follow)) {
      assert.deepEqual(detectProjectLayout(folder.read), layout);
      const world = { readFile: (path: string) => readIfPresent(join(folder.path, path)), variables: {} };
      const { location } = await chooseCluster(world, { cluster: undefined, region: undefined, profile: undefined });
      assert.equal(location.cluster, 'shop');
    }
  });

  it('gets the same stack, with no change but the new resources', async () => {
    const { folder, layout, app } = follow(true);
    const modules = join(folder.path, layout.home, 'node_modules');
    folder.write(join(modules, '.keep'), '');
    symlinkSync(ROOT, join(modules, 'everswarm'));
    symlinkSync(join(ROOT, 'node_modules/aws-cdk-lib'), join(modules, 'aws-cdk-lib'));
    async function resourcesOf(program: string): Promise<Record<string, { Type: string }>> {
      const out = mkdtempSync(join(work, 'out-'));
      const context = JSON.stringify({ 'aws:cdk:disable-asset-staging': true, reserveAddresses: true });
      const env = { CDK_OUTDIR: out, CDK_CONTEXT_JSON: context, CDK_VALIDATION: 'false' };
      const ended = await run(process.execPath, ['--conditions=everswarm-source', program], { cwd: folder.path, env });
      assert.equal(ended.code, 0, ended.stderr);
      const templates = readdirSync(out).filter((name) => name.endsWith('.template.json'));
      assert.deepEqual(templates, ['Everswarm-shop.template.json']);
      return JSON.parse(readFileSync(join(out, ...templates), 'utf8')).Resources;
    }
    const [before, now] = await Promise.all([resourcesOf(join(ROOT, 'bin/installed-app.ts')), resourcesOf(app)]);
    for (const [id, resource] of Object.entries(before)) assert.deepEqual(now[id], resource, id);
    const added = Object.entries(now).flatMap(([id, { Type }]) => (id in before ? [] : Type));
    for (const type of ['AWS::SQS::Queue', 'AWS::RDS::DBInstance']) assert.ok(added.includes(type), type);
  });
});
