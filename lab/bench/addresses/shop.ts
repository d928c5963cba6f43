import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readSpec } from '../../../lib/spec/flavors/read-spec.ts';
import type { ClusterSpec, IngressSpec } from '../../../lib/spec/spec.ts';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import type { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { describeRequests, type Requests, SteadyClient } from './steady-client.ts';

export const HOST = 'shop.example.com';

/** What changes in the cluster's declaration. */
export interface Size {
  readonly workers: number;
  readonly instanceType: 't4g.small' | 't4g.medium';
  /** @default HTTP only */
  readonly ingress?: IngressSpec;
}

const declared = ({ workers, instanceType, ingress = {} }: Size) => `
cluster: addresses
network: { cidr: 10.75.0.0/16 }
ingress: ${JSON.stringify(ingress)}
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.75.0.10, 10.75.1.10, 10.75.2.10] }
    instanceType: ${instanceType}
    update: { healthySeconds: 3 }
  workers:
    flavor: swarm-worker
    allocation: { size: ${workers} }
    instanceType: ${instanceType}
    update: { maxSurge: 2, healthySeconds: 3 }
`;

/** Writes the cluster's declaration into a folder, and returns its path. */
export async function declare(directory: string, size: Size): Promise<string> {
  await mkdir(directory, { recursive: true });
  const file = join(directory, `${size.workers}-${size.instanceType}.yaml`);
  await writeFile(file, declared(size));
  return file;
}

/**
 * The service does what the manual asks for: it has a health check, keeps idle connections longer than the load
 * balancer, and ends only when no more requests come. The machines have Python, and the image doesn't.
 */
export const composeWeb = (version: number, port: string, replicas = 3) => `
services:
  web:
    image: busybox:latest
    command: [sh, -c, 'exec /usr/bin/python3 -c "$$SERVER"']
    environment:
      VERSION: "${version}"
      SERVER: |
        import http.server, os, signal, threading
        leaving, asked = threading.Event(), threading.Event()
        class Page(http.server.BaseHTTPRequestHandler):
            protocol_version, timeout = 'HTTP/1.1', 65
            def do_GET(self):
                asked.set()
                body = os.environ['VERSION'].encode()
                self.send_response(200)
                self.send_header('Content-Length', str(len(body)))
                if leaving.is_set(): self.send_header('Connection', 'close')
                self.end_headers()
                self.wfile.write(body)
            def log_message(self, *_): pass
        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 128
        signal.signal(signal.SIGTERM, lambda *_: leaving.set())
        threading.Thread(target=Server(('', 80), Page).serve_forever, daemon=True).start()
        open('/listens', 'w').close()
        leaving.wait()
        while asked.wait(3): asked.clear()
        os._exit(0)  # During Python's own shutdown, connections stay open but get no answer.
    healthcheck: { test: [CMD, sh, -c, test -e /listens], interval: 2s, start_period: 1m }
    stop_grace_period: 1m
    ports: ["${port}"]
    volumes: ["/usr:/usr:ro", "/lib:/lib:ro", "/lib64:/lib64:ro"]
    deploy:
      replicas: ${replicas}
      labels: { everswarm.host: ${HOST} }
      update_config: { order: start-first, failure_action: rollback }
`;

/** A service with an address, and clients that use it. */
export class Shop implements AsyncDisposable {
  readonly #stage: Stage;
  readonly #directory: string;
  readonly #progress: Progress;
  /** Of the load balancer. */
  readonly address: string;

  private constructor(stage: Stage, directory: string, progress: Progress, address: string) {
    this.#stage = stage;
    this.#directory = directory;
    this.#progress = progress;
    this.address = address;
  }

  static async create(stage: Stage, directory: string, progress: Progress): Promise<Shop> {
    const { committed } = await stage.store.load();
    const address = committed?.deployment.ingress?.dnsName;
    if (address === undefined) throw new Error('The cluster has no load balancer.');
    return new Shop(stage, directory, progress, address);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true });
  }

  /** Deploys a version with `everswarm deploy`, which ends when its address answers. @returns the output */
  async deploy(version: number, port = '80'): Promise<string> {
    await writeFile(join(this.#directory, 'shop.yaml'), composeWeb(version, port));
    const around = { ...this.#stage.lab.state, cwd: this.#directory };
    const { code, stdout, stderr } = await runEverswarm(['deploy', 'shop', '-f', 'shop.yaml', '--yes'], around);
    if (code !== 0) throw new Error(`everswarm deploy failed: ${stdout}${stderr}`);
    for (const line of stderr.split('\n')) if (/^shop (runs|answers) after/.test(line)) this.#progress.say(line);
    return stdout;
  }

  /** Sends 50 requests a second while something happens. */
  async during(what: string, change: () => Promise<unknown>): Promise<Requests> {
    await using client = new SteadyClient(this.address, HOST, this.#stage.lab.state.authorities);
    await change();
    const requests = await client.stop();
    this.#progress.say(`${what}: ${describeRequests(requests)}`);
    return requests;
  }

  spec(size: Size): Promise<ClusterSpec> {
    return declare(this.#directory, size).then(readSpec);
  }
}
