import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { stackCommands } from './stack-commands.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
ingress: {}
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] }, instanceType: t4g.small }
  workers: { flavor: swarm-worker, allocation: { size: 1 }, instanceType: t4g.small }
`;

function composeOf(script: string, web: object = {}, more: object = {}, others: object = {}): string {
  const usual = { image: 'busybox', init: true, environment: ['RELEASE'], command: ['sh', '-c', script] };
  return JSON.stringify({ services: { web: { ...usual, ...web }, ...others }, ...more });
}

const PAGE = String.raw`printf '#!/bin/sh\nprintf "HTTP/1.0 $RELEASE Status\\r\\n\\r\\n"\n' > index.cgi`;
const JOB = { image: 'busybox', environment: ['RELEASE'], command: ['sh', '-c', 'echo "report in $RELEASE"'] };
const FILES = {
  // It answers with the status that its release has as a name.
  site: composeOf(`mkdir -p /tmp/cgi-bin; cd /tmp/cgi-bin; ${PAGE}; chmod +x index.cgi; exec httpd -f -h /tmp`, {
    ports: ['80'],
    deploy: { labels: { 'everswarm.host': 'shop.example.com' } },
  }),
  hasty: composeOf('test $RELEASE = bad && sleep 500 && exit 1; exec sleep 9999', {
    healthcheck: { test: 'test $RELEASE != bad', interval: '3s', start_period: '10m' },
  }),
  book: composeOf(
    'echo "order in $RELEASE"; exec sleep 9999',
    {
      volumes: ['data:/data'],
      deploy: { labels: { 'everswarm.release': "sh -c 'printf $RELEASE >> /data/log; sync'" } },
    },
    { volumes: { data: { labels: { 'everswarm.size': '1G' } } } },
    { report: { ...JOB, deploy: { labels: { 'everswarm.schedule': '* * * * *' } } } },
  ),
};

describe('the verdicts on versions, on real engines', { skip: await unfitHost(), concurrency: true }, () => {
  const { get } = deployedCluster('verdicts', DEFAULT_DOCKER, SPEC);
  let folder: ServiceFolder;
  const { docker, ends, untilUpdate } = stackCommands(get, () => folder);
  const deploy = (stack: keyof typeof FILES) => `deploy ${stack} -f ${stack}.yaml --yes`;
  const variablesOf = (stack: string) =>
    docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Env}}', `${stack}_web`);

  /** The oldest comes first. */
  async function factsOf(stack: string): Promise<readonly string[]> {
    const { stdout } = await folder.everswarm(['releases', stack, '-o', 'json']);
    const all: { state: string; version: string }[] = JSON.parse(stdout);
    return all.map(({ state, version }) => `${state}, ${version}`).toReversed();
  }

  /** Kills a command when its output matches. */
  async function kill(line: string, moment: RegExp, release = ''): Promise<void> {
    const killer = new AbortController();
    const onNotes = (text: string) => moment.test(text) && killer.abort();
    const running = folder.everswarm(line.split(' '), { onNotes, signal: killer.signal, env: { RELEASE: release } });
    await assert.rejects(
      running.then(({ stdout, stderr }) => assert.fail(stdout + stderr)),
      { name: 'AbortError' },
    );
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    for (const [stack, text] of Object.entries(FILES)) await folder.write(`${stack}.yaml`, text);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('lead past an outage, to a version that has answered after its command', async () => {
    await ends(0, deploy('site'), '200');
    await ends(0, `${deploy('site')} --no-wait`, '202');
    await untilUpdate('site_web', 'completed');
    await ends(3, `${deploy('site')} --no-rollback --timeout 90s`, '503');
    await ends(1, `${deploy('site')} --no-rollback`, '500');
    const facts = ['succeeded, served', 'not awaited, served', 'timed out, failed', 'failed, failed'];
    assert.deepEqual(await factsOf('site'), facts);
    await ends(0, 'rollback site --yes');
    assert.equal(await variablesOf('site'), '[RELEASE=202]');
  });

  it('leave a version unknown that was replaced before its first crash', async () => {
    await ends(0, deploy('hasty'), '1');
    await ends(0, `${deploy('hasty')} --no-wait`, 'bad');
    await ends(0, deploy('hasty'), '3');
    assert.equal((await factsOf('hasty'))[1], 'not awaited, unknown');
    assert.match(await ends(0, 'rollback hasty --yes'), /this skips release 2/);
    assert.equal(await variablesOf('hasty'), '[RELEASE=1]');

    await kill(deploy('hasty'), /web: \d of 1 running/, 'bad');
    await ends(3, `${deploy('hasty')} --timeout 90s`, 'bad');
    assert.equal(await variablesOf('hasty'), '[RELEASE=bad]', 'a version that is only slow was undone');
    await ends(0, 'rollback hasty --yes');
    assert.equal(await variablesOf('hasty'), '[RELEASE=1]');
  });

  it('keep the target, the data and the logs of a killed `rollback --earlier --restore`', async () => {
    for (const release of '1234') await ends(0, deploy('book'), release);
    const untilReport = (release: number) =>
      get().progress.until(`the job has run in release ${release}`, 180, async () => {
        const { stdout } = await folder.everswarm(['logs', 'book_report']);
        return stdout.includes(`report in ${release}`) ? stdout : undefined;
      });
    await untilReport(4);
    const line = 'rollback book --earlier --restore book_data --yes';
    await kill(line, /web: \d of 1 running/);
    assert.match(await ends(0, line), /book_data has returned to/);
    assert.equal(await variablesOf('book'), '[RELEASE=2]');
    assert.deepEqual(await folder.readInContainers('book_web', '/data/log'), ['12']);
    assert.match(await ends(0, 'logs book_web'), /order in 4/);
    assert.match(await ends(0, 'logs book_report'), /report in 4/);
    assert.match(await ends(0, 'jobs book_report'), /succeeded/);
    await untilReport(2);
  });
});
