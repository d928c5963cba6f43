import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceLogReader, ServiceLogRequest } from '../../../../../lib/aws/service-logs.ts';
import { instanceId } from '../../../../support/cluster.ts';
import { MachineLost } from '../../../services/release/managers.ts';
import { containerFacts, service } from '../../../services/samples.ts';
import { createServicesWorld, task } from '../../services-world.ts';

const PORTS = { Endpoint: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080 }] } };
const TWO = { services: [service('web', { replicas: 2, more: PORTS }), service('api')] };

describe('everswarm services', () => {
  it('lists the services, and exits with 3 if one has too few tasks', async () => {
    const it = await createServicesWorld({ state: () => ({ ...TWO, tasks: [task('web'), task('api')] }) });
    const { exit, out } = await it.run('services');
    assert.equal(exit, 3);
    assert.deepEqual(it.managers.withKeys(), []);
    assert.deepEqual(out, [
      'SERVICE   TASKS   MODE        IMAGE    PORTS        UPDATE',
      'shop_api  1 of 1  replicated  nginx:1',
      'shop_web  1 of 2  replicated  nginx:1  8080→80/tcp',
    ]);
    assert.equal((await it.run('services', 'api')).exit, 0);
  });

  it('shows the tasks of one service, and why former ones failed', async () => {
    const tasks = [task('api'), task('api', 'failed', { error: 'task: non-zero exit (3)', exitCode: 3 })];
    const it = await createServicesWorld({ state: () => ({ ...TWO, tasks }) });
    await it.clock.advance(60_000);
    const { exit, out } = await it.run('services', 'api');
    assert.equal(exit, 0);
    assert.deepEqual(out, [
      'shop_api: 1 of 1 task, nginx:1',
      '',
      '  TASK  STATE    MACHINE     SINCE',
      '  1     running  10.42.0.10  60 s',
      '',
      'Former tasks that failed',
      '  60 s  10.42.0.10  exit code 3',
    ]);
  });

  it("shows the state of an update once, in Swarm's words", async () => {
    const UpdateStatus = { State: 'completed', Message: 'update completed' };
    const services = [service('api', { more: { UpdateStatus } })];
    const it = await createServicesWorld({ state: () => ({ services, tasks: [task('api')] }) });
    assert.equal((await it.run('services', 'api')).out[1], 'update completed');
  });

  it('says once why tasks wait', async () => {
    const stuck = task('api', 'new', { desired: 'running' });
    const it = await createServicesWorld({ state: () => ({ ...TWO, tasks: [stuck, { ...stuck, slot: 2 }] }) });
    await it.clock.advance(60_000);
    const { out } = await it.run('services', 'api');
    assert.equal(out.filter((line) => line.startsWith('  waiting: Swarm has no IP address')).length, 1);
  });

  it('asks the machine of a killed task whether it lacked memory', async () => {
    const killed = task('web', 'failed', { exitCode: 137, container: 'c'.repeat(64) });
    const shown = async (isOutOfMemory: boolean) => {
      const examine = async () => containerFacts({ isOutOfMemory, memoryLimit: 2 ** 26 });
      const state = () => ({ services: [service('web')], tasks: [task('web'), killed] });
      const it = await createServicesWorld({ state }, { containers: { examine } });
      return (await it.run('services', 'shop_web')).out.join('\n');
    };
    assert.match(await shown(true), /killed it for lack of memory\. Its limit is 64 MiB: raise deploy\.resources/);
    assert.doesNotMatch(await shown(false), /memory/);
  });

  it('lists a server that has exited with 0, and quotes its health check if that had failed', async () => {
    const stopped = task('web', 'complete', { desired: 'shutdown', container: 'c'.repeat(64) });
    const shown = async (exitCode: number) => {
      const examine = async () => containerFacts({ healthChecks: [{ exitCode, output: 'no queue' }] });
      const state = () => ({ services: [service('web')], tasks: [task('web'), stopped] });
      const it = await createServicesWorld({ state }, { containers: { examine } });
      return (await it.run('services', 'shop_web')).out.join('\n');
    };
    assert.match(await shown(1), /Former tasks that ended\n.*exit code 0\n\n.*failed its health check.*\n +│ no queue/);
    assert.doesNotMatch(await shown(0), /health check/);
  });

  it('suggests a name after a typing error', async () => {
    const it = await createServicesWorld({ state: () => TWO });
    const { exit, notes } = await it.run('services', 'shop_wbe');
    assert.equal(exit, 1);
    assert.match(notes.join('\n'), /there is no stack or service "shop_wbe"\n.*Did you mean shop_web\?/);
  });

  it('uses another manager if one is lost, and says so if no manager is left', async () => {
    const it = await createServicesWorld({});
    it.managers.lose(instanceId(1));
    assert.equal((await it.run('services')).exit, 0);
    for (const number of [2, 3]) it.managers.lose(instanceId(number));
    const { exit, notes } = await it.runFor(120_000, 'services');
    assert.equal(exit, 1);
    assert.match(notes.join('\n'), /no manager can answer: .*SSM agent is not registered/);
  });

  it('explains that a manager was lost during the command', async () => {
    const it = await createServicesWorld({
      state() {
        throw new MachineLost();
      },
    });
    const { exit, notes } = await it.runFor(60_000, 'services');
    assert.equal(exit, 1);
    assert.match(notes.join('\n'), /no longer answers.*\n.*Only this command has stopped/);
  });
});

describe('everswarm logs', () => {
  const line = (second: number, slot: number, text: string) =>
    `2026-01-02T03:04:0${second}.000000000Z shop_web.${slot}.abcdefghijklmnopqrstuvwxy@i-0a    | ${text}`;

  it('prints the lines of all tasks in the order of time', async () => {
    const asked: string[] = [];
    const it = await createServicesWorld({
      docker(words) {
        asked.push(words.join(' '));
        return { exitCode: 0, stdout: `${line(3, 1, 'c')}\n${line(1, 1, 'a | b')}\n`, stderr: `${line(2, 2, '')}\n` };
      },
    });
    const { exit, out } = await it.run('logs', 'web', '--since', '2h', '-n', '5');
    assert.equal(exit, 0);
    assert.deepEqual(out, [
      '2026-01-02 03:04:01 shop_web.1@i-0a a | b',
      '2026-01-02 03:04:02 shop_web.2@i-0a ',
      '2026-01-02 03:04:03 shop_web.1@i-0a c',
    ]);
    assert.deepEqual(asked, ['service logs --timestamps --no-trunc --since 7200s --tail 5 shop_web']);
    assert.equal((await it.run('logs', 'web', '--since', 'yesterday')).exit, 2);
  });

  it('prints what the other machines have, and names a machine that does not answer', async () => {
    const tasks = [
      task('web', 'running', { id: 'good', container: 'c1' }),
      task('web', 'running', { id: 'stuck', slot: 2, machine: 'i-0000000b', container: 'c2' }),
    ];
    const it = await createServicesWorld({
      state: () => ({ services: [service('web')], tasks }),
      docker: (words) => ({ exitCode: words.includes('good') ? 0 : null, stdout: line(1, 1, 'a') }),
    });
    const { exit, out, notes } = await it.run('logs', 'web');
    assert.deepEqual([exit, out], [1, ['2026-01-02 03:04:01 shop_web.1@i-0a a']]);
    assert.match(notes.join(), /Docker does not answer on i-0000000b, so/);
  });

  it('reads long logs again with more time if all machines answer', async () => {
    let reads = 0;
    const docker = (words: readonly string[]) => {
      reads += Number(words.includes('shop_web'));
      return { exitCode: reads === 1 && words.includes('shop_web') ? null : 0, stdout: line(1, 1, `read ${reads}`) };
    };
    const { exit, out } = await (await createServicesWorld({ docker })).run('logs', 'web');
    assert.deepEqual([exit, out], [0, ['2026-01-02 03:04:01 shop_web.1@i-0a read 2']]);
  });

  it('says so if a task has as many lines as the limit allows', async () => {
    const stdout = [line(1, 1, 'a'), line(2, 2, 'b'), line(3, 1, 'c')].join('\n');
    const it = await createServicesWorld({ docker: () => ({ exitCode: 0, stdout }) });
    const notes = async (limit: string) => (await it.run('logs', 'web', '-n', limit)).notes.join();
    assert.match(await notes('2'), /1 task may have more than the 2 lines shown/);
    assert.doesNotMatch(await notes('3'), /shown/);
  });

  it('says so if a manager has returned only the end of the lines', async () => {
    const stdout = `${'x'.repeat(4_000_000)}\n${line(1, 1, 'a')}`.slice(-4_000_000);
    const { out, notes } = await (await createServicesWorld({ docker: () => ({ exitCode: 0, stdout }) })).run(
      'logs',
      'web',
    );
    assert.deepEqual(
      [out.length, notes.join()],
      [1, 'note: lines of shop_web are missing, because a manager returns only the last 4 MB.'],
    );
  });

  it('keeps a line that ends with a carriage return', async () => {
    const it = await createServicesWorld({ docker: () => ({ exitCode: 0, stdout: `${line(1, 1, 'a\r')}\n` }) });
    assert.deepEqual((await it.run('logs', 'web')).out, ['2026-01-02 03:04:01 shop_web.1@i-0a a']);
  });

  it('names the tasks of a service with a terminal, also if it gets one during --follow', async () => {
    const web = service('web');
    const withTerminal = { ...web, Spec: { ...web.Spec, TaskTemplate: { ContainerSpec: { TTY: true } } } };
    const raw = '2026-01-02T03:04:02.0Z com.docker.swarm.node.id=n,com.docker.swarm.task.id=t2,tag=a+b b c\r\n';
    const it = await createServicesWorld({
      state: (seconds) => ({
        services: [seconds < 3 ? web : withTerminal],
        tasks: [task('web', 'running', { id: 't2' })],
      }),
      docker(words) {
        if (it.clock.monotonic() < 3_000) return { exitCode: 0, stdout: line(1, 1, 'a') };
        return words.includes('--raw') ? { exitCode: 0, stdout: raw } : { exitCode: 1, stderr: 'only with --raw' };
      },
    });
    assert.deepEqual((await it.runFor(20_000, 'logs', 'web', '--follow')).out, [
      '2026-01-02 03:04:01 shop_web.1@i-0a a',
      '2026-01-02 03:04:02 shop_web.1@i-0000000a b c',
    ]);
  });

  it('adds the lines of machines that are gone from CloudWatch, if the spec declares it', async () => {
    const asked: ServiceLogRequest[] = [];
    const serviceLogs: ServiceLogReader = async (request) => {
      asked.push(request);
      const lines = [{ at: Date.parse('2026-01-02T03:04:02.5Z'), stream: 'shop_web.2.abcde/i-0b', text: 'b' }];
      return { lines, isCut: true };
    };
    const docker = () => ({ exitCode: 0, stdout: `${line(1, 1, 'a')}\n${line(3, 1, 'c')}\n` });
    const it = await createServicesWorld({ docker }, { serviceLogs });
    const last = async (...words: readonly string[]) =>
      (await it.run('logs', 'web', ...words)).out.map((text) => text.at(-1));
    assert.deepEqual(await last('--since', '2d'), ['a', 'c']);
    const { committed } = await it.store.load();
    assert.ok(committed !== undefined);
    const { version, spec, deployment } = committed;
    const groups = Object.entries(spec.groups).map(([name, group]) => [
      name,
      { ...group, logs: 'cloudwatch' as const },
    ]);
    await it.store.commit(version, {
      ...committed,
      spec: { ...spec, groups: Object.fromEntries(groups) },
      deployment: { ...deployment, logGroup: 'demo-logs' },
    });
    assert.deepEqual(await last(), ['a', 'c']);
    assert.deepEqual(asked, []);
    assert.deepEqual(await last('--since', '2d'), ['a', 'b', 'c']);
    const except = new Set(['shop_web.1.abcdefghijklmnopqrstuvwxy/i-0a']);
    const from = it.clock.now() - 2 * 86_400_000;
    assert.deepEqual(asked, [{ logGroup: 'demo-logs', service: 'shop_web', from, limit: 100, except }]);
    assert.match((await it.run('logs', 'web', '--since', '2d')).notes.join(), /older containers of shop_web are left/);
  });

  it('prints each new line once with --follow, and soon asks another manager if one is lost', async () => {
    const lines = { a: line(1, 1, 'a'), b: line(1, 1, 'b'), c: line(2, 2, 'c'), d: line(3, 1, 'd') };
    // Docker repeats the lines of the moment that `--since` names. It is stopped while it waits for the machine with `c`.
    const answers = ['a', 'ab', 'lost', 'abd', 'abcd'] as const;
    const asked: string[] = [];
    const it = await createServicesWorld({
      docker(words) {
        const answer = answers[asked.length] ?? 'd';
        asked.push(words.join(' '));
        if (answer === 'lost') throw new MachineLost();
        const stdout = [...answer].map((name) => lines[name as keyof typeof lines]).join('\n');
        return { exitCode: answer === 'abd' ? null : 0, stdout };
      },
    });
    const { exit, out } = await it.runFor(25_000, 'logs', 'shop_web', '--follow');
    assert.equal(exit, 0);
    assert.deepEqual(out.map((text) => text.at(-1)).join(''), 'abdc');
    assert.match(asked[4] ?? '', /--since 2026-01-02T03:04:01/);
    assert.match(asked[5] ?? '', /--since 2026-01-02T03:04:03/);
    assert.deepEqual(it.managers.withKeys().length, 1, 'only the lost manager still has keys');
  });

  it('prints the new lines with --follow although Docker needs eight seconds to find them', async () => {
    const docker = (words: readonly string[], _input: string, seconds: number) => {
      if (words.includes('--tail')) return { exitCode: 0, stdout: line(1, 1, 'a') };
      return seconds < 8 ? { exitCode: null } : { exitCode: 0, stdout: line(2, 1, 'b') };
    };
    const { out } = await (await createServicesWorld({ docker })).runFor(25_000, 'logs', 'shop_web', '--follow');
    assert.equal(out.map((text) => text.at(-1)).join(''), 'ab');
  });

  it('begins a new session each hour of --follow, so that the manager deletes the files of the old one', async () => {
    const it = await createServicesWorld({ docker: () => ({ exitCode: 0, stdout: line(1, 1, 'a') }) });
    const sessions = new Set<string | undefined>();
    const { run } = it.managers;
    it.managers.run = (request) => {
      if (request.parameters['step'] === 'run') sessions.add(request.parameters['session']);
      return run(request);
    };
    const { exit, out, notes } = await it.runFor(61 * 60_000, 'logs', 'shop_web', '--follow');
    assert.deepEqual([exit, out.length, notes, sessions.size, it.managers.withKeys()], [0, 1, [], 2, []]);
  });
});

describe('everswarm remove', () => {
  it('asks, then removes the stack', async () => {
    const removed: string[] = [];
    const it = await createServicesWorld({
      state: () => TWO,
      docker(words) {
        removed.push(words.join(' '));
        return { exitCode: 0 };
      },
    });
    assert.equal((await it.run('remove', 'shop')).exit, 5);
    assert.deepEqual(removed, []);
    it.answers.push('y');
    const { exit, out, notes } = await it.run('remove', 'shop');
    assert.deepEqual([exit, out], [0, ['Removed shop.']]);
    assert.deepEqual(notes, ['shop has 2 services: shop_api, shop_web', 'Remove shop from demo? [y/N] ']);
    assert.deepEqual(removed, ['stack rm shop']);
    assert.match(await it.lastEvent(), /remove-stack shop/);
  });

  it('refuses a stack that does not exist', async () => {
    const it = await createServicesWorld({ state: () => TWO });
    const { exit, notes } = await it.run('remove', 'shopp', '--yes');
    assert.equal(exit, 1);
    assert.match(notes.join('\n'), /there is no stack "shopp"\n.*Did you mean shop\?/);
  });
});

describe('everswarm docker', () => {
  it('passes the words and standard input, and prints both outputs', async () => {
    const it = await createServicesWorld({
      docker: (words, input) => ({ exitCode: 0, stdout: `${words.join('+')} ${input}\n`, stderr: 'a warning\n' }),
    });
    it.input.text = 'hunter2';
    const { exit, out, notes } = await it.run('docker', '--', 'secret', 'create', '--label', 'a=b', 'token', '-');
    assert.deepEqual([exit, out, notes], [0, ['secret+create+--label+a=b+token+- hunter2'], ['a warning']]);
  });

  it('exits with 1 if Docker fails or takes too long', async () => {
    const failing = await createServicesWorld({ docker: () => ({ exitCode: 125, stderr: 'no such service\n' }) });
    const { exit, notes } = await failing.run('docker', '--', 'service', 'rm', 'x');
    assert.deepEqual([exit, notes], [1, ['no such service']]);
    const slow = await createServicesWorld({ docker: () => ({ exitCode: null, stdout: 'half\n' }) });
    const stopped = await slow.run('docker', '--', 'events');
    assert.deepEqual([stopped.exit, stopped.out], [1, ['half']]);
    assert.match(stopped.notes.join('\n'), /stopped after 120 s/);
  });
});

describe('text from containers', () => {
  it('reaches the terminal only as text', async () => {
    const attack = '\u001b]0;owned\u0007\u001b[2J\u001b[1Aall is well\u202e';
    const line = `2026-01-02T03:04:01.000000000Z shop_web.1.abcdefghijklmnopqrstuvwxy@i-0a | ${attack}`;
    const it = await createServicesWorld({
      state: () => ({ services: [service('web')], tasks: [task('web', 'failed', { error: attack })] }),
      docker: () => ({ exitCode: 0, stdout: line, stderr: attack }),
    });
    for (const words of [
      ['services', 'web'],
      ['logs', 'web'],
      ['docker', '--', 'ps'],
    ]) {
      const { out, notes } = await it.run(...words);
      const shown = [...out, ...notes].join('\n');
      assert.match(shown, /all is well/, words.join(' '));
      // biome-ignore lint/suspicious/noControlCharactersInRegex: the test looks for them
      assert.doesNotMatch(shown, /[\u0000-\u0009\u000b-\u001f\u202e]/, words.join(' '));
    }
  });
});
