import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { IAM } from '@aws-sdk/client-iam';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { optionsFor } from '../lab/inventory.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { IDLE, stackCommands } from './stack-commands.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;
const COMPOSE = `services:
  db: { ${IDLE}, volumes: ["data:/data"] }
  web: { ${IDLE}, environment: [RELEASE], deploy: { labels: { everswarm.release: "true" } } }
volumes:
  data: { labels: { everswarm.size: 1G } }
`;
const RESTORE = 'rollback shop --restore shop_data --yes';
/** Bash reads this file before each script that the SSM agent starts. The engine and the tasks keep their speed. */
const INSTALL_DELAY = `echo 0 > /run/delay
echo 'unset BASH_ENV; while ((SECONDS < $(< /run/delay))); do sleep 1; done; SECONDS=0' > /run/delay.sh
mkdir -p /run/systemd/system/amazon-ssm-agent.service.d
printf '[Service]\\nEnvironment=BASH_ENV=/run/delay.sh\\n' > /run/systemd/system/amazon-ssm-agent.service.d/delay.conf
systemctl daemon-reload && systemctl restart amazon-ssm-agent`;

describe('commands on a bad day', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('patient', DEFAULT_DOCKER, SPEC);
  let folder: ServiceFolder;
  const { ends } = stackCommands(get, () => folder);
  const onManager = (script: string) => get().stage.engines.onLeader(['bash', '-c', script]);
  const inTask = (name: string, script: string) =>
    onManager(`docker exec "$(docker ps --quiet --filter name=^shop_${name}.1)" sh -c '${script}'`);
  const delayBy = (seconds: number) => onManager(`echo ${seconds} > /run/delay`);

  /** Runs a command, and makes the manager slow once it has printed these words. */
  async function slowFrom(test: TestContext, line: string, words: RegExp, slowDown: () => Promise<unknown>) {
    let slowing: Promise<unknown> | undefined;
    const onNotes = (text: string) => {
      if (words.test(text)) slowing ??= slowDown();
    };
    const began = Date.now();
    const { code, stderr } = await folder.everswarm(line.split(' '), { onNotes });
    test.diagnostic(`exit code ${code} after ${Math.round((Date.now() - began) / 1000)} s\n${stderr}`);
    assert.ok(slowing !== undefined, stderr);
    await slowing;
    return { code, stderr };
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    await onManager(INSTALL_DELAY);
    await folder.write('compose.yaml', COMPOSE);
    await ends(0, 'deploy shop --yes');
    await inTask('db', 'echo older > /data/row && sync');
    await ends(0, 'deploy shop --yes', '2');
    await inTask('db', 'echo newer > /data/row');
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('name the policy to a colleague who may only deploy', async (test) => {
    const { region } = get().lab;
    const iam = new IAM(optionsFor(region));
    const Statement = [
      { Effect: 'Allow', Principal: { AWS: 'arn:aws:iam::123456789012:root' }, Action: 'sts:AssumeRole' },
    ];
    await iam.createRole({
      RoleName: 'bob',
      AssumeRolePolicyDocument: JSON.stringify({ Version: '2012-10-17', Statement }),
    });
    const PolicyArn = 'arn:aws:iam::123456789012:policy/everswarm-demo-us-east-1-deploy';
    await iam.attachRolePolicy({ RoleName: 'bob', PolicyArn });
    const keys = region.credentials.issue({ kind: 'function', name: 'bob', role: 'bob' }, 3_600_000);
    const env = {
      AWS_ACCESS_KEY_ID: keys.accessKeyId,
      AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
      AWS_SESSION_TOKEN: keys.sessionToken,
    };
    for (const line of ['status', 'doctor', 'volumes', 'top', RESTORE]) {
      const { code, stdout, stderr } = await folder.everswarm(line.split(' '), { env });
      test.diagnostic(`${line}\n${stdout}${stderr}`);
      assert.deepEqual([code, stdout], [4, '']);
      const [error = '', ending = ''] = stderr.split(/(?<=\n)\n/);
      assert.match(error, /^error: permission denied: .*\n {2}You need .*everswarm-demo-us-east-1-operate.*\n$/);
      assert.match(ending, line === RESTORE ? /^No service was changed\./ : /^$/);
    }
    assert.equal((await folder.everswarm(['ps'], { env })).code, 0);
  });

  it('say what is stopped, if the manager is slower than their time-out', async (test) => {
    test.after(() => delayBy(0));
    const { code, stderr } = await slowFrom(test, `${RESTORE} --timeout 30s`, /^stopping web/m, () => delayBy(140));
    assert.equal(code, 3);
    assert.match(stderr, /error: .*stopped\W+web.*To finish, run `everswarm rollback shop --restore shop_data`/s);
  });

  it('finish a restore, although the manager needs 40 s for each answer for a while', async (test) => {
    const { code } = await slowFrom(test, RESTORE, /^(shop_data|db|web): /m, async () => {
      await delayBy(40);
      await sleep(200_000);
      await delayBy(0);
    });
    assert.equal(code, 0);
    assert.deepEqual([await inTask('db', 'cat /data/row'), await inTask('web', 'echo $RELEASE')], ['older\n', '1\n']);
  });
});
