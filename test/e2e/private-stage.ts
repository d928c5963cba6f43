import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { Agent, get as getSecurely } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createSecureContext } from 'node:tls';
import { DescribeLogGroupsCommand, paginateFilterLogEvents } from '@aws-sdk/client-cloudwatch-logs';
import { CreateHostedZoneCommand } from '@aws-sdk/client-route-53';
import { connect } from '../../lab/cli/client.ts';
import { LAB_CREDENTIALS } from '../../lab/cli/credentials.ts';
import { runEverswarm } from '../../lab/cli/run-everswarm.ts';
import { createClients } from '../../lab/cloudformation/clients.ts';
import { deployedStage } from '../../lab/demo/deployed-stage.ts';
import { Progress } from '../../lab/demo/progress.ts';
import { LAB_REGION, startLab } from '../../lab/lab.ts';
import { defaultStateDirectory } from '../../lab/state.ts';

const declared = (zone: string) => `
cluster: private
network: { cidr: 10.76.0.0/16 }
notify: { email: [ops@example.com] }
ingress: { domain: example.com, zone: ${zone}, apex: true, www: redirect }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.76.0.10] } }
`;

/** The machines have Python, and the image doesn't. */
const SERVER = `
import http.server, os
version = os.environ['VERSION']
assert 'crashes' not in version
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(500 if 'errs' in version else 200)
        self.send_header('Content-Type', 'text/plain')
        self.end_headers()
        self.wfile.write(version.encode())
    def log_message(self, *_): pass
server = http.server.ThreadingHTTPServer(('', 80), Page)
open('/listens', 'w').close()
server.serve_forever()
`;

/** A service that answers with its version. */
export const server = (version: string, labels: Readonly<Record<string, string>>, port = '80') => ({
  image: 'busybox:latest',
  command: ['sh', '-c', 'exec /usr/bin/python3 -c "$$SERVER"'],
  environment: { VERSION: version, SERVER },
  healthcheck: { test: ['CMD', 'sh', '-c', 'test -e /listens'], interval: '2s', start_period: '1m' },
  stop_grace_period: '1s',
  ports: [port],
  volumes: ['/usr:/usr:ro', '/lib:/lib:ro', '/lib64:/lib64:ro'],
  deploy: { labels, update_config: { order: 'start-first', failure_action: 'rollback', monitor: '5s' } },
});

export interface PageRequest {
  readonly host: string;
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** An address of this computer's loopback. */
  readonly from?: string;
  readonly isPlain?: boolean;
}

/** One machine behind the lab's real load balancer, with a domain. @param ends gets what must end, in reverse order */
export async function privateStage(name: string, ends: AsyncDisposableStack) {
  const stateDirectory = defaultStateDirectory(name);
  const directory = await mkdtemp(join(tmpdir(), 'everswarm-private-'));
  for (const path of [directory, stateDirectory]) ends.defer(() => rm(path, { recursive: true, force: true }));
  const lab = await startLab({ name, fleet: 'real', stateDirectory, progress: () => {}, functionConcurrency: 2 });
  ends.defer(() => lab.stop());
  const { state } = await connect(name);
  const { route53, logs } = createClients({
    region: LAB_REGION.region,
    endpoint: state.endpoint,
    credentials: LAB_CREDENTIALS,
  });
  const { HostedZone } = await route53.send(
    new CreateHostedZoneCommand({ Name: 'example.com', CallerReference: name }),
  );
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, declared(HostedZone?.Id?.replace('/hostedzone/', '') ?? assert.fail()));
  const progress = new Progress({ write: (line) => process.stderr.write(line) }, { coloured: false });
  const stage = await deployedStage(name, progress, { spec, output: join(stateDirectory, 'cdk.out') });
  ends.defer(() => stage.close());
  const address = (await stage.store.load()).committed?.deployment.ingress?.dnsName ?? assert.fail();
  const agent = new Agent({
    secureContext: createSecureContext({ ca: await readFile(state.authorities ?? assert.fail()) }),
  });
  const outputs: string[] = [];

  async function everswarm(line: string) {
    const { code, stdout, stderr } = await runEverswarm(line.split(' '), { ...state, cwd: directory });
    const said = `${stderr}${stdout}`;
    outputs.push(said);
    process.stderr.write(`$ everswarm ${line}\n${line.includes('json') ? '' : said}`);
    return { code, said: said.replace(/\s+/g, ' ') };
  }

  async function deploy(words: string, services: Readonly<Record<string, ReturnType<typeof server>>>) {
    await writeFile(join(directory, 'compose.yaml'), JSON.stringify({ services }));
    return await everswarm(`deploy ${words} --yes --timeout 5m`);
  }

  /** @returns the status and the body */
  async function ask({ host, path = '/', headers, from = '127.0.0.9', isPlain }: PageRequest): Promise<string> {
    const options = { host: address, path, headers: { ...headers, host }, localAddress: from };
    const request = isPlain
      ? get({ ...options, agent: false })
      : getSecurely({ ...options, agent, servername: 'example.com' });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return `${response.statusCode} ${await text(response)}`.trim();
  }

  async function logLines() {
    const lines: string[] = [];
    for (const { logGroupName } of (await logs.send(new DescribeLogGroupsCommand())).logGroups ?? []) {
      for await (const { events = [] } of paginateFilterLogEvents({ client: logs }, { logGroupName })) {
        lines.push(...events.map(({ message = '' }) => message));
      }
    }
    return lines;
  }
  return { lab, address, directory, progress, outputs, logLines, everswarm, deploy, ask };
}
