import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { readTables, watchTokensIn } from '../support/token-watch.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const COMPOSE = `
services:
  web:
    image: busybox
    init: true
    command: sleep 9999
    env_file: app.env
    environment: { URL: "db://\${PASSWORD}" }
    secrets: [key]
    deploy: { update_config: { monitor: 1s } }
secrets:
  key: { file: key.txt }
`;
const MARK = /planted-\d/;

describe('stored secrets on real engines', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('releases');

  it('let a fresh clone deploy the same stack, and appear only in the calls to Secrets Manager', async (t) => {
    const { stage, lab } = get();
    const watch = watchTokensIn(lab, MARK);
    t.after(() => watch.stop());
    await using laptop = await ServiceFolder.create(stage);
    await using clone = await ServiceFolder.create(stage);
    const files = { '.env': 'PASSWORD=planted-1\n', 'app.env': 'TOKEN=planted-2\n', 'key.txt': 'planted-3' };
    for (const [name, text] of Object.entries({ ...files, 'compose.yaml': COMPOSE })) await laptop.write(name, text);
    await clone.write('compose.yaml', COMPOSE);
    async function succeeds(folder: ServiceFolder, line: string, input = ''): Promise<string> {
      const { code, stdout, stderr } = await folder.everswarm(line.split(' '), { input: Readable.from([input]) });
      assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
      assert.doesNotMatch(stdout + stderr, MARK);
      return stdout + stderr;
    }

    await succeeds(laptop, 'deploy stored --yes');
    await succeeds(laptop, 'secrets import stored');
    assert.match(await succeeds(clone, 'deploy stored'), /nothing to change/);
    await succeeds(clone, 'secrets set stored TOKEN', 'planted-4 "$x"\n');
    assert.match(await succeeds(laptop, 'deploy stored --yes --no-wait'), /variable TOKEN changed/);
    const format = '{{range .Spec.TaskTemplate.ContainerSpec.Env}}{{println .}}{{end}}';
    const variables = await stage.engines.onLeader(['docker', 'service', 'inspect', '--format', format, 'stored_web']);
    assert.deepEqual(variables.trim().split('\n'), ['TOKEN=planted-4 "$x"', 'URL=db://planted-1']);
    await succeeds(clone, 'secrets remove stored --all --yes');
    await succeeds(clone, 'remove stored --yes');

    await readTables(stage.clients.dynamodb);
    assert.deepEqual(watch.sightings(), [
      'answer secretsmanager GetSecretValue',
      'request secretsmanager CreateSecret',
      'request secretsmanager PutSecretValue',
    ]);
  });

  lastTests();
});
