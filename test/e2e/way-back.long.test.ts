import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { IDLE, stackCommands } from './stack-commands.ts';

const site = (more = '') => `
services:
  web:
    image: busybox
    init: true
    command: sh -c 'test \${RELEASE} != bad && echo \${RELEASE} > /tmp/index.html && httpd -f -h /tmp'
    healthcheck: { test: "wget -qO- 127.0.0.1", interval: 1s }
${more}`;

const WITH_VOLUME = '    volumes: ["uploads:/uploads"]\nvolumes: { uploads: }';

const database = (name: string, volume = '{}') => `
services:
  ${name}: { ${IDLE}, volumes: ["${name}-data:/var/lib/rows"] }
volumes:
  ${name}-data: ${volume}
`;

describe('the way back on real engines', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;
  const { list, ends } = stackCommands(get, () => folder);

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('is open after a crashing release that gives web its first volume', async (t) => {
    const visit = async () => assert.match(await ends(0, 'exec site_web wget -qO- web'), /^one$/m);
    await folder.write('good.yaml', site());
    await folder.write('bad.yaml', site(WITH_VOLUME));
    await ends(0, 'deploy site -f good.yaml --yes', 'one');
    const undone = await ends(1, 'deploy site -f bad.yaml --yes', 'bad');
    t.diagnostic(undone);
    assert.match(undone, /stays\s+in\s+site_uploads/);
    await visit();

    await ends(1, 'deploy site -f bad.yaml --yes --no-rollback', 'bad');
    assert.match(await ends(2, 'deploy site -f good.yaml --yes', 'one'), /everswarm\s+rollback\s+site/);
    await ends(0, 'rollback site --yes');
    await visit();
  });

  it('is not needed after a rename without --prune, because its refusal says how to keep the data', async (t) => {
    await folder.write('rows.yaml', database('db'));
    await ends(0, 'deploy rows -f rows.yaml --yes');
    await ends(0, 'exec rows_db cp /etc/passwd /var/lib/rows/orders');
    await folder.write('rows.yaml', database('store'));
    const refused = await ends(2, 'deploy rows -f rows.yaml --yes --rollback');
    t.diagnostic(refused);
    assert.equal(await list('service', 'rows'), 'rows_db');
    await folder.write('rows.yaml', database('store', /`store-data: (.*?)`/.exec(refused)?.[1]));
    await ends(0, 'deploy rows -f rows.yaml --yes --rollback --prune');
    assert.match(await ends(0, 'exec rows_store cat /var/lib/rows/orders'), /^root:/);
  });

  lastTests();
});
