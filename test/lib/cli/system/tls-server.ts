import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { RequestListener } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { CertificateProblem } from '../../../../lib/operate/addresses/certificate.ts';
import type { PageAnswer, ServicePage } from '../../../../lib/services/model/page.ts';
import { createCertificate } from '../../../support/certificate.ts';

const run = promisify(execFile);
const WEB = new URL('../../../../lib/cli/system/web.ts', import.meta.url).href;

/** A server on this machine that speaks HTTPS, with a certificate of its own for these names. */
export class TlsServer implements AsyncDisposable {
  private readonly directory: string;
  private readonly server: Server;

  private constructor(directory: string, server: Server) {
    this.directory = directory;
    this.server = server;
  }

  /** @param days until its certificate ends, or negative */
  static async create(names: readonly string[], days: number, answer: RequestListener): Promise<TlsServer> {
    const directory = await mkdtemp(join(tmpdir(), 'tls-'));
    const pair = await createCertificate(names, days);
    await writeFile(join(directory, 'certificate'), pair.cert);
    const server = createServer(pair, answer);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return new TlsServer(directory, server);
  }

  /** Requests a page in a process of its own, because Node.js reads the trusted certificates when it starts. */
  async ask(
    page: Omit<ServicePage, 'balancer'>,
    { isTrusted = true }: { readonly isTrusted?: boolean } = {},
  ): Promise<PageAnswer | CertificateProblem | undefined> {
    const balancer = `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    const given = JSON.stringify({ ...page, balancer });
    const script = `import { requestPage } from '${WEB}'; console.log(JSON.stringify(await requestPage(${given})));`;
    const env = isTrusted ? { NODE_EXTRA_CA_CERTS: join(this.directory, 'certificate') } : {};
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', script], { env });
    return stdout.trim() === 'undefined' ? undefined : JSON.parse(stdout);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.server.closeAllConnections();
    this.server.close();
    await rm(this.directory, { recursive: true });
  }
}
