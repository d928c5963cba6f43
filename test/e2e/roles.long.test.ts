import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ListBucketsCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

/** Asks where an SDK asks, with its own token and with a wrong one. Its last request clears the machine's report. */
const COMPOSE = `
services:
  web:
    image: busybox
    command:
      - sh
      - -c
      - |
        url=http://169.254.170.2$$AWS_CONTAINER_CREDENTIALS_RELATIVE_URI
        until wget -qO /granted $$url; do sleep 1; done
        until wget -qO- $\${url}x 2>&1 | grep -o '403 Forbidden' > /denied; do sleep 1; done
        wget -qO /dev/null $$url
        echo $$BUCKET_UPLOADS > /bucket
        exec sleep 1000000
    stop_grace_period: 1s
    deploy: { labels: { everswarm.role: shop }, update_config: { monitor: 1s } }
`;

describe('the role of a service', { skip: !canRunRealMachines() && 'simulated machines have no Docker' }, () => {
  const { get, lastTests } = sharedCluster('containers');
  let folder: ServiceFolder;
  const read = (file: string) =>
    get().progress.until(
      `the task has ${file}`,
      60,
      async () => (await folder.readInContainers('keyless_web', file))[0],
    );

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('gives its task credentials for its bucket, and only with its token', async () => {
    await folder.write('compose.yaml', COMPOSE);
    const { code, stdout, stderr } = await folder.everswarm(['deploy', 'keyless', '--yes']);
    assert.equal(code, 0, stdout + stderr);
    const Bucket = await read('/bucket');
    assert.equal(await read('/denied'), '403 Forbidden');
    const { AccessKeyId: accessKeyId, SecretAccessKey: secretAccessKey } = JSON.parse(await read('/granted'));
    const { endpoint } = get().stage.lab.state;
    const s3 = new S3Client({ region: 'us-east-1', endpoint, credentials: { accessKeyId, secretAccessKey } });
    await s3.send(new PutObjectCommand({ Bucket, Key: 'hello', Body: 'hello' }));
    await assert.rejects(s3.send(new ListBucketsCommand({})), { name: 'AccessDenied' });
    s3.destroy();
  });

  it("can't be asked for from another machine", async () => {
    const { engines, machines } = get().stage;
    const [one, other] = await machines.running('workers');
    assert.ok(one !== undefined && other !== undefined);
    assert.match((await engines.run(other.id, ['ss', '-Htln', 'sport = 970'])).stdout, /0\.0\.0\.0:970/);
    const { code } = await engines.run(one.id, ['curl', '-s', '--max-time', '1', `http://${other.address}:970/`]);
    assert.equal(code, 28);
  });

  lastTests();
});
