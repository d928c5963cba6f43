import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { wishing } from '../../../lib/controller/plan/disks/with-disk.ts';
import { withShopRole } from '../../../support/cluster-roles.ts';
import { openTeam } from './team.ts';

const forEachRole = <T>(create: (name: string) => T) =>
  Object.fromEntries(['shop', 'staging', 'preview'].map((name) => [name, create(name)]));

/** Each environment has its own role and bucket, as in docs/apps/ci.md. */
function createClusterWithRoles() {
  const cluster = wishing();
  const committed = withShopRole(cluster.committed ?? assert.fail('the cluster has no spec'));
  cluster.committed = {
    ...committed,
    spec: {
      ...committed.spec,
      roles: forEachRole((name) => ({ buckets: [name], allow: [], deny: [], policies: [] })),
      buckets: forEachRole(() => ({ variable: 'S3_BUCKET' })),
    },
    deployment: {
      ...committed.deployment,
      roles: forEachRole((name) => `Role-${name}`),
      buckets: forEachRole((name) => `bucket-${name}`),
    },
  };
  return cluster;
}

const server = (role?: string) => ({
  image: `web:\${TAG:-1}`,
  restart: 'always',
  env_file: '.env',
  ...(role && { deploy: { labels: { 'everswarm.role': role } } }),
});
const compose = (services: object) => ({ 'compose.yaml': JSON.stringify({ name: 'shop', services }) });
const BY_VARIABLE = { web: server(`\${ROLE:-shop}`) };
const SHARES_PRODUCTION = /gets the same role as shop: shop,.*--skip shop:shared/;

/** Deploys production, and stores the `.env` of staging. */
async function deployProduction(services: object, env = 'LEVEL=info\n') {
  const files = { ...compose(services), '.gitignore': '.env*\n', '.env': env, '.env.staging': 'ROLE=staging\n' };
  const team = await openTeam(files, createClusterWithRoles());
  await team.run(0, 'deploy');
  await team.run(0, 'secrets import staging .env.staging --as .env');
  return team;
}

describe('a further stack of a project with roles', () => {
  it("doesn't get production's role because the shell has another variable", async () => {
    using team = await deployProduction(BY_VARIABLE);
    assert.match(await team.run(2, 'deploy pr-1', { shell: { TAG: '2' } }), SHARES_PRODUCTION);
  });

  it("doesn't get production's role for one service because the shell chooses that of another", async () => {
    using team = await deployProduction({ ...BY_VARIABLE, worker: server('shop') });
    assert.match(await team.run(2, 'deploy pr-1', { shell: { ROLE: 'preview' } }), SHARES_PRODUCTION);
  });

  it("doesn't get production's role if its services have other names", async () => {
    using team = await deployProduction(BY_VARIABLE);
    team.commit('Rename the service', compose({ app: BY_VARIABLE.web }));
    assert.match(await team.run(2, 'deploy pr-1'), SHARES_PRODUCTION);
  });

  it('shares the role of the stack whose secrets it borrows only if the shell names that role', async () => {
    using team = await deployProduction(BY_VARIABLE);
    await team.run(0, 'deploy staging');
    const preview = 'deploy pr-1 --secrets-of staging';
    assert.match(await team.run(2, preview), /--skip staging:shared/);
    await team.run(0, preview, { shell: { ROLE: 'staging' } });
    assert.equal(team.valueOf('pr-1_web', 'S3_BUCKET'), 'bucket-staging');
  });

  it("shares the previews' role that the shell names, although the local `.env` has production's", async () => {
    using team = await deployProduction({ web: server(`\${ROLE}`) }, 'ROLE=shop\n');
    for (const stack of ['pr-1', 'pr-2'])
      await team.run(0, `deploy ${stack} --secrets-of staging`, { shell: { ROLE: 'preview' } });
    assert.equal(team.valueOf('pr-2_web', 'S3_BUCKET'), 'bucket-preview');
  });

  it('shares the role that the shell names if its own stored secrets name none', async () => {
    using team = await deployProduction(BY_VARIABLE);
    await team.run(0, 'deploy pr-1', { shell: { ROLE: 'preview' } });
    await team.run(0, 'secrets import pr-2 .env');
    await team.run(0, 'deploy pr-2', { shell: { ROLE: 'preview' } });
    assert.equal(team.valueOf('pr-2_web', 'S3_BUCKET'), 'bucket-preview');
  });

  it("shares a role from a file of --env-file only with --skip, because the file may copy production's", async () => {
    using team = await deployProduction({ web: server(`\${ROLE}`) }, 'ROLE=shop\n');
    team.write({ '.env.qa': 'ROLE=shop\n' });
    assert.match(await team.run(2, 'deploy qa --env-file .env.qa'), SHARES_PRODUCTION);
    await team.run(0, 'deploy qa --env-file .env.qa --skip shop:shared');
    assert.equal(team.valueOf('qa_web', 'S3_BUCKET'), 'bucket-shop');
  });

  it("doesn't get production's role from a shell that only exports the local `.env`, as direnv does", async () => {
    using team = await deployProduction({ web: server(`\${ROLE}`) }, 'ROLE=shop\n');
    for (const line of ['deploy pr-1', 'deploy pr-1 --secrets-of staging'])
      assert.match(await team.run(2, line, { shell: { ROLE: 'shop' } }), SHARES_PRODUCTION);
  });

  it("doesn't get production's role from an exported `.env` that --env-file has displaced", async () => {
    using team = await deployProduction({ web: { ...server(`\${ROLE}`), env_file: [] } }, 'ROLE=shop\n');
    team.write({ '.env.qa': 'ROLE=staging\n' });
    for (const line of ['deploy qa --env-file .env.qa', 'deploy qa --env-file .env.qa --secrets-of staging'])
      assert.match(await team.run(2, line, { shell: { ROLE: 'shop' } }), SHARES_PRODUCTION);
    for (const stack of ['pr-1', 'pr-2'])
      await team.run(0, `deploy ${stack} --env-file .env.qa`, { shell: { ROLE: 'preview' } });
    assert.equal(team.valueOf('pr-2_web', 'S3_BUCKET'), 'bucket-preview');
  });

  it("doesn't let the shell replace its own stored role with production's", async () => {
    using team = await deployProduction({ web: server(`\${ROLE}`) }, 'ROLE=shop\n');
    await team.run(0, 'deploy staging');
    team.remove('.env');
    assert.match(await team.run(2, 'deploy staging', { shell: { ROLE: 'shop' } }), SHARES_PRODUCTION);
  });
});

describe('a promotion that brings the first role', () => {
  it('takes production from its bucket only with --skip, and a rollback returns to that bucket', async () => {
    using team = await deployProduction({ web: server() }, 'S3_BUCKET=acme-old\n');
    team.commit('Use a role', compose(BY_VARIABLE));
    await team.run(0, 'deploy staging');
    assert.match(await team.run(2, 'deploy shop --from staging'), /--skip S3_BUCKET:bucket/);
    await team.run(0, 'deploy shop --from staging --skip S3_BUCKET:bucket');
    assert.equal(team.valueOf('shop_web', 'S3_BUCKET'), 'bucket-shop');
    await team.run(0, 'rollback shop');
    assert.equal(team.valueOf('shop_web', 'S3_BUCKET'), 'acme-old');
  });
});
