import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { BootScriptError, renderBoot } from '../../../../lib/aws/boot/boot.ts';
import type { GroupSpec } from '../../../../lib/spec/spec.ts';
import { assertCleanShell } from '../../../support/shellcheck.ts';
import { StubMachine, specWith } from '../machine.ts';

const VOLUME = 'vol-0123456789abcdef0';
const ADDRESSED = { group: 'managers', logicalId: '10.42.0.10', volumeId: VOLUME };

describe('the boot script', () => {
  for (const [what, text] of [
    ['a logical ID', renderBoot({ committed: specWith(), ...ADDRESSED, reserved: ['shop_data', 'shop_files'] })],
    ['a sized group', renderBoot({ committed: specWith(), group: 'workers' })],
    [
      'Docker installed at boot',
      renderBoot({
        committed: specWith({ ami: { source: { kind: 'id', imageId: 'ami-1' }, docker: 'install' } }),
        ...ADDRESSED,
      }),
    ],
    [
      'commands and labels with every quote',
      renderBoot({
        committed: specWith({
          labels: { a: `it's "x" $HOME` },
          initCommands: [`echo 'a' "b" \`c\` $(d) \\ {{ x }}`, 'two\nlines'],
        }),
        ...ADDRESSED,
      }),
    ],
  ] as const) {
    it(`is a boothook with valid bash: ${what}`, () => {
      assert.match(text, /^#cloud-boothook\n#!\/bin\/bash\n# everswarm-boot \{/);
      execFileSync('bash', ['-n'], { input: text });
      // cloud-init removes the first line.
      assertCleanShell(text.slice(text.indexOf('\n') + 1));
    });
  }

  it('has programs that compile without their docstrings', () => {
    const { deployment, ...rest } = specWith({ logs: 'cloudwatch' });
    const text = renderBoot({ committed: { ...rest, deployment: { ...deployment, logGroup: 'logs' } }, ...ADDRESSED });
    const programs = [...text.matchAll(/\.py" << 'END'\n(.*?)\nEND\n/gs)];
    assert.equal(programs.length, 3);
    for (const [, input] of programs)
      execFileSync('python3', ['-c', 'import ast; ast.parse(open(0).read())'], { input });
  });

  it('is the same for the same order, and fails for an unknown group', () => {
    assert.equal(
      renderBoot({ committed: specWith(), ...ADDRESSED }),
      renderBoot({ committed: specWith(), ...ADDRESSED }),
    );
    assert.throws(() => renderBoot({ committed: specWith(), group: 'constructor' }), BootScriptError);
  });
});

describe("a group's settings for the machine", () => {
  async function booted(change: Partial<GroupSpec>, stubs: Record<string, string> = {}): Promise<StubMachine> {
    const made = await StubMachine.create();
    for (const name of ['dockerd', 'amazon-ssm-agent', 'systemctl']) await made.stub(name, stubs[name] ?? 'exit 0');
    for (const path of ['vm/max_map_count', 'net/core/somaxconn']) await made.put(`kernel/${path}`, '');
    const ended = await made.run(renderBoot({ committed: specWith(change), group: 'workers' }, made.paths), {}, [
      'env',
    ]);
    assert.equal(ended.code, (await made.read('run/boot')) === 'done' ? 0 : 1);
    return made;
  }
  const daemonJson = async (engine: GroupSpec['engine']) => {
    await using made = await booted({ engine });
    const { labels: _, ...settings } = JSON.parse(await made.read('etc/docker/daemon.json'));
    return settings;
  };

  it('are merged into daemon.json', async () => {
    const own = { 'live-restore': false, 'log-driver': 'json-file' };
    const [rotation, features] = [{ 'max-size': '10m', 'max-file': '3' }, { 'containerd-snapshotter': false }];
    assert.deepEqual(await daemonJson({}), { ...own, 'log-opts': rotation, features });
    assert.deepEqual(await daemonJson({ mtu: 1400, 'log-opts': { 'max-size': '1g' }, features: { buildkit: true } }), {
      ...own,
      mtu: 1400,
      'log-opts': { ...rotation, 'max-size': '1g' },
      features: { ...features, buildkit: true },
    });
    const other = await daemonJson({ 'log-driver': 'journald', features: { 'containerd-snapshotter': true } });
    assert.deepEqual(
      [other['log-driver'], other['log-opts'], other.features],
      ['journald', {}, { 'containerd-snapshotter': true }],
    );
  });

  it("start a program that sends the containers' logs, after the engine and without waiting for it", async () => {
    const { deployment, ...rest } = specWith({ logs: 'cloudwatch' });
    const boot = async (logGroup: string | undefined) => {
      const made = await StubMachine.create();
      for (const name of ['dockerd', 'amazon-ssm-agent', 'systemctl']) await made.stub(name, 'exit 0');
      await made.put('units/docker.service', '');
      const committed = { ...rest, deployment: { ...deployment, logGroup } };
      const script = renderBoot({ committed, group: 'workers' }, made.paths);
      assert.equal((await made.run(script, {}, ['env'])).code, 0);
      return made;
    };
    await using made = await boot('demo-logs');
    const calls = await made.calls();
    const engine = calls.indexOf('systemctl start docker.service');
    assert.ok(engine !== -1 && engine < calls.indexOf('systemctl restart --no-block everswarm-logs.service'));
    const unit = await made.read('units/everswarm-logs.service');
    const { directory } = made;
    assert.ok(
      unit.includes(`python3 ${directory}/logs.py ${directory}/docker 'demo-logs' ${directory}/run/logs\n`),
      unit,
    );
    assert.match(await made.read('logs.py'), /^from aws import Aws/m);
    // A machine must be able to boot even if the stack is older than the spec.
    await using older = await boot(undefined);
    assert.ok(!existsSync(join(older.directory, 'logs.py')));
  });

  it('allow old API versions only if the engine starts with them', async () => {
    const dropIn = 'units/docker.service.d/00-everswarm.conf';
    await using able = await booted({});
    assert.match(await able.read(dropIn), /^\[Service\]\nEnvironment=DOCKER_MIN_API_VERSION=1\.24$/m);
    const calls = await able.calls();
    assert.ok(calls.lastIndexOf('systemctl daemon-reload') > calls.indexOf('dockerd --validate'));
    await using unable = await booted({}, { dockerd: '[ -z "$DOCKER_MIN_API_VERSION" ]' });
    assert.doesNotMatch(await unable.read(dropIn), /Environment/);
    assert.equal(await unable.read('run/boot'), 'done');
  });

  it("raise containerd's limit of open files only if it is low", async () => {
    const dropIn = 'units/containerd.service.d/00-everswarm.conf';
    const bootedWith = (limit: string) => booted({}, { systemctl: `[ "$1" != show ] || echo ${limit}` });
    await using low = await bootedWith('1024');
    assert.match(await low.read(dropIn), /^LimitNOFILE=1048576$/m);
    const order = (await low.calls()).filter((call) => /stop containerd|start docker/.test(call));
    assert.deepEqual(order, ['systemctl stop containerd', 'systemctl start docker.service']);
    for (const limit of ['1073741816', 'infinity']) {
      await using high = await bootedWith(limit);
      assert.ok(!existsSync(join(high.directory, dropIn)), limit);
    }
  });

  it('replace the limits that Amazon Linux sets as a flag', () => {
    const script = (engine: GroupSpec['engine']) => renderBoot({ committed: specWith({ engine }), group: 'workers' });
    assert.doesNotMatch(script({}), /UnsetEnvironment/);
    assert.match(script({ 'default-ulimits': {} }), /UnsetEnvironment=OPTIONS.*docker\.service\.d\/everswarm\.conf/);
  });

  it('give the proxies to systemd, because Docker 20.10 refuses them in its file', () => {
    const proxies = { 'http-proxy': 'http://a%20b:3128', 'no-proxy': 'mirror.local' };
    const text = renderBoot({ committed: specWith({ engine: { proxies } }), group: 'workers' });
    const direct = 'localhost,127.0.0.1,169.254.169.254,10.42.0.0/16';
    const line = `Environment="HTTP_PROXY=http://a%%20b:3128" "NO_PROXY=mirror.local,${direct}"`;
    assert.ok(text.includes(`'${line}' >> "$unit_directory/docker.service.d/everswarm.conf"`), text.slice(0, 9000));
    assert.doesNotMatch(text, /"proxies"/);
    assertCleanShell(text.slice(text.indexOf('\n') + 1));
  });

  it('are given to the kernel, and kept for the next boot', async () => {
    await using made = await booted({ sysctls: { 'vm.max_map_count': '262144', 'net.core.somaxconn': '4096' } });
    assert.equal(await made.read('kernel/vm/max_map_count'), '262144');
    assert.equal(await made.read('etc/sysctl.d/everswarm.conf'), 'vm.max_map_count=262144\nnet.core.somaxconn=4096');
  });

  it('keep the engine from starting if the kernel refuses them', async () => {
    await using made = await booted({ sysctls: { 'vm.unknown.setting': '1' } });
    assert.match(await made.read('run/boot'), /^failed sysctl vm\.unknown\.setting can't be set to 1; /);
    assert.ok(!(await made.calls()).includes('systemctl start docker.service'));
  });
});

it('has systemd delete old output of commands, and nothing else of the agent', async () => {
  const line = /^echo '(e .*)' > \/etc\/tmpfiles\.d\//m.exec(
    renderBoot({ committed: specWith(), group: 'workers' }),
  )?.[1];
  await using made = await StubMachine.create();
  const document = 'var/lib/amazon/ssm/i-0000000a/document';
  for (const name of ['orchestration/old', 'state/old']) await made.put(`${document}/${name}/run/stdout`, 'x');
  await sleep(1500);
  await made.put(`${document}/orchestration/new/run/stdout`, 'x');
  await made.put('rule', `${line?.replace('e ', `e ${made.directory}`).replace(/1d$/, '1s')}\n`);
  execFileSync('systemd-tmpfiles', ['--clean', join(made.directory, 'rule')]);
  const left = ['orchestration/old', 'state/old', 'orchestration/new'];
  assert.deepEqual(
    left.map((name) => existsSync(join(made.directory, document, name))),
    [false, true, true],
  );
});

describe("the Swarm's ports", () => {
  const boot = async (made: StubMachine) => {
    for (const name of ['dockerd', 'aws', 'amazon-ssm-agent', 'systemctl', 'hostname']) await made.stub(name, 'exit 0');
    return made.run(renderBoot({ committed: specWith(), group: 'workers' }, made.paths), {}, ['env']);
  };

  it("are closed to containers before the engine starts, on the interface with the machine's address", async () => {
    await using made = await StubMachine.create();
    assert.equal((await boot(made)).code, 0);
    const calls = await made.calls();
    const engine = calls.indexOf('systemctl start docker.service');
    for (const rule of [
      'iptables -w 30 -t mangle -A EVERSWARM -i ens5 -j RETURN',
      'iptables -w 30 -t mangle -A EVERSWARM -p tcp --dport 2377 -j DROP',
      'iptables -w 30 -t mangle -C FORWARD -o ens5 -j EVERSWARM',
    ]) {
      assert.ok(calls.includes(rule) && calls.indexOf(rule) < engine, rule);
    }
  });

  it('get their module for IPVS before the engine starts, which also starts without it', async () => {
    await using made = await StubMachine.create();
    await made.stub('modprobe', 'exit 1');
    assert.equal((await boot(made)).code, 0);
    assert.deepEqual(
      (await made.calls()).filter((call) => /^(modprobe|systemctl start docker)/.test(call)),
      ['modprobe ip_vs', 'systemctl start docker.service'],
    );
  });

  it('prevent the engine from starting if they cannot be closed', async () => {
    await using made = await StubMachine.create();
    await made.stub('iptables', 'echo "iptables: Permission denied" >&2; exit 4');
    assert.equal((await boot(made)).code, 1);
    const reason = "failed iptables can't close the Swarm's ports to containers: iptables: Permission denied";
    assert.equal(await made.read('run/boot'), reason);
    assert.ok(!(await made.calls()).includes('systemctl start docker.service'));
  });
});
