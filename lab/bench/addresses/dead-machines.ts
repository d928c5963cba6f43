import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import { UsageError } from '../../cli/usage-error.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { waitUntilWhole } from '../../demo/heal.ts';
import { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { DEFAULT_DOCKER, dockerRelease } from '../../machines/image/recipe.ts';
import { EC2_DELAYS } from '../../region/paces.ts';
import { withLab } from '../with-lab.ts';
import { machineOf } from './machine-of.ts';
import { declare, Shop } from './shop.ts';
import { describeRequests, SteadyClient } from './steady-client.ts';

/**
 * Measures how many requests fail or stall when a machine loses power, or a manager's Docker ends:
 * `npm run bench -- dead-machines [FAULT…] [--rounds N] [--docker oldest|recent|newest]`.
 * Without the name of a fault, all run. Needs real engines, so root on Linux.
 */
const NAME = `bench-dead-${process.pid}`;
const [MANAGERS, WORKERS] = [3, 2];
/** Long enough for the load balancer to trust a new manager, and to open connections to it. */
const WARM_UP_MS = 15_000;

/** AWS notices a dead host late. If it told the controller at once, the load balancer would not have to find out. */
const { powerCutNoticeMilliseconds, statusCheckMilliseconds, agentLostMilliseconds } = EC2_DELAYS;
const settings = { powerCutNoticeMilliseconds, statusCheckMilliseconds, agentLostMilliseconds };

/** Longer than the load balancer needs for two failed checks, and shorter than the controller waits before a repair. */
const DOCKER_DOWN_MS = 20_000;

/**
 * A machine without power is silent, so its requests stay open. A manager without Docker refuses connections at once, so
 * it has the fewest open requests, and attracts more of them.
 */
const FAULTS = {
  'dead-worker': (stage: Stage) => cutPower(stage, 'worker'),
  'dead-manager': (stage: Stage) => cutPower(stage, 'manager'),
  'dead-leader': (stage: Stage) => cutPower(stage, 'leader'),
  'docker-killed': (stage: Stage) =>
    interruptDocker(stage, ['kill', '--kill-who=main', '--signal=KILL', 'docker.service']),
  'docker-stopped': (stage: Stage) => interruptDocker(stage, ['stop', 'docker.socket', 'docker.service']),
};

/** The `Connection` header of each server's answers, which is also the name of its service. */
const SERVERS = ['keep-alive', 'close'] as const;

/**
 * An answer takes 100 ms, so that some requests are in progress at the kill. The service is global, so that every kill
 * hits one task. The machines have Python, and the image doesn't.
 */
const composeService = (connection: string) => `
  ${connection}:
    image: busybox:latest
    init: true
    command: [sh, -c, 'exec /usr/bin/python3 -c "$$SERVER"']
    environment:
      SERVER: |
        import http.server, time
        class Page(http.server.BaseHTTPRequestHandler):
            protocol_version, timeout = 'HTTP/1.1', 65
            def do_GET(self):
                time.sleep(0.1)
                self.send_response(200)
                self.send_header('Content-Length', '0')
                self.send_header('Connection', '${connection}')
                self.end_headers()
            def log_message(self, *_): pass
        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 128
        server = Server(('', 80), Page)
        open('/listens', 'w').close()
        server.serve_forever()
    healthcheck: { test: [CMD, sh, -c, test -e /listens], interval: 10s, start_period: 1m }
    ports: ["80"]
    volumes: ["/usr:/usr:ro", "/lib:/lib:ro", "/lib64:/lib64:ro"]
    deploy:
      mode: global
      labels: { everswarm.host: ${connection}.example.com }`;

async function runBenchmark(directory: string): Promise<void> {
  progress.heading('Deploying');
  const spec = await declare(directory, { workers: WORKERS, instanceType: 't4g.small' });
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  const { address } = await Shop.create(stage, directory, progress);
  await deployServers(stage, directory);
  await countRequests(address, 'no fault', () => waitForTasks(stage));
  for (let round = 1; round <= rounds; round++) {
    progress.heading(`Causing faults, round ${round}`);
    for (const [name, causeFault] of faults) {
      await countRequests(address, name, async () => {
        await causeFault(stage);
        await waitUntilWhole(stage, 'the cluster is whole', progress);
        await waitForTasks(stage);
      });
    }
  }
  stage.close();
}

async function cutPower(stage: Stage, role: Parameters<typeof machineOf>[1]): Promise<void> {
  await stage.kill(await machineOf(stage, role));
  await sleep(powerCutNoticeMilliseconds);
}

/** Ends Docker on a manager that doesn't lead, and later starts Docker again unless systemd has done so. */
async function interruptDocker(stage: Stage, systemctlArguments: readonly string[]): Promise<void> {
  const manager = await machineOf(stage, 'manager');
  const systemctl = async (words: readonly string[]) => {
    const { code, stderr } = await stage.engines.run(manager, ['systemctl', ...words]);
    if (code !== 0) throw new Error(`systemctl ${words.join(' ')} failed on ${manager}: ${stderr}`);
  };
  await systemctl(systemctlArguments);
  await sleep(DOCKER_DOWN_MS);
  await systemctl(['start', 'docker.service']);
}

async function deployServers(stage: Stage, cwd: string): Promise<void> {
  await writeFile(join(cwd, 'shop.yaml'), `services:${SERVERS.map(composeService).join('')}\n`);
  const words = ['deploy', 'shop', '-f', 'shop.yaml', '--yes'];
  const { code, stdout, stderr } = await runEverswarm(words, { ...stage.lab.state, cwd });
  if (code !== 0) throw new Error(`everswarm deploy failed: ${stdout}${stderr}`);
}

async function waitForTasks({ engines }: Stage): Promise<void> {
  const list = ['docker', 'stack', 'ps', 'shop', '--filter', 'desired-state=running', '--format', '{{.CurrentState}}'];
  await progress.until('every machine runs both servers', 300, async () => {
    const running = (await engines.onAnyManager(list)).match(/^Running/gm) ?? [];
    return running.length === SERVERS.length * (MANAGERS + WORKERS) || undefined;
  });
}

/** Sends 50 requests a second to each server while something happens, and prints what became of them. */
async function countRequests(balancer: string, what: string, event: () => Promise<void>): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const clients = SERVERS.map((name) => cleanup.use(new SteadyClient(balancer, `${name}.example.com`)));
  await sleep(WARM_UP_MS);
  await event();
  const reports = await Promise.all(clients.map((client) => client.stop()));
  for (const [index, requests] of reports.entries())
    progress.say(`${what}, "Connection: ${SERVERS[index]}": ${describeRequests(requests)}`);
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { docker: { type: 'string', default: DEFAULT_DOCKER }, rounds: { type: 'string', default: '1' } },
});
const unknownFault = positionals.find((name) => !Object.hasOwn(FAULTS, name));
if (unknownFault !== undefined) {
  throw new UsageError(`There is no fault "${unknownFault}". Choose from ${Object.keys(FAULTS).join(', ')}.`);
}
const faults = Object.entries(FAULTS).filter(([name]) => positionals.length === 0 || positionals.includes(name));
const rounds = z.coerce.number().int().positive().parse(values.rounds);
const progress = new Progress(process.stdout, { coloured: false });
await withLab({ name: NAME, docker: dockerRelease(values.docker), settings }, progress, runBenchmark);
