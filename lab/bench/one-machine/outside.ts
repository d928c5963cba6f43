import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { machineNamespace } from '../../machines/real/names.ts';
import { createMachineNetwork } from '../../machines/real/network.ts';
import { run } from '../../machines/real/run.ts';
import { ensureArchive } from '../debian-archive.ts';
import { PROGRAMS } from './programs.ts';

export const DOMAIN = 'shop.example.com';
export const CLIENT = '10.42.200.7';
export const ACME_URL = `https://${CLIENT}:14000/dir`;

/** The lab routes no Elastic IP, so the domain leads to the machine's private address. */
const MACHINE = '10.42.0.10';
/** With the name of a machine, the lab removes the namespace and its processes when it stops. */
const HOST = { instanceId: 'i-ac3e', privateIp: CLIENT, macAddress: '02:00:00:00:ac:3e', vpcCidr: '10.42.0.0/16' };
const PEBBLE = {
  listenAddress: `${CLIENT}:14000`,
  managementListenAddress: `${CLIENT}:15000`,
  certificate: 'acme.crt',
  privateKey: 'acme.key',
  httpPort: 80,
  tlsPort: 443,
};
const CURL = ['curl', '--silent', '--show-error', '--fail', '--noproxy', '*', '--max-time', '10'];

/** Stands for the internet: a host in the lab's network with a certificate authority, its DNS, and a visitor. */
export class Outside {
  readonly #enter: readonly string[];
  readonly #folder: string;
  #log = '';

  constructor(lab: string, directory: string) {
    this.#enter = ['netns', 'exec', machineNamespace(lab, HOST.instanceId)];
    this.#folder = join(directory, 'outside');
  }

  static async start(lab: string, directory: string): Promise<Outside> {
    await createMachineNetwork(lab, HOST);
    const outside = new Outside(lab, directory);
    await outside.#startAuthority();
    return outside;
  }

  /** How many certificates were ordered. */
  get orders(): number {
    return this.#log.match(/Added order /g)?.length ?? 0;
  }

  get log(): string {
    return this.#log;
  }

  /** The certificate of the ACME server itself. */
  serverCertificate(): Promise<string> {
    return readFile(join(this.#folder, PEBBLE.certificate), 'utf8');
  }

  /** Opens the site, and trusts only the lab's authority. @throws CommandError */
  async visit(...options: readonly string[]): Promise<{ readonly page: string; readonly serial: string }> {
    const root = join(this.#folder, 'root.crt');
    const own = ['--cacert', join(this.#folder, PEBBLE.certificate), '--output', root];
    if (!existsSync(root)) await this.#curl(...own, `https://${PEBBLE.managementListenAddress}/roots/0`);
    const site = ['--resolve', `${DOMAIN}:443:${MACHINE}`, `https://${DOMAIN}/`];
    const text = await this.#curl('--cacert', root, '--write-out', '%{certs}', ...options, ...site);
    const [page = ''] = text.split('\n');
    return { page, serial: new X509Certificate(text.slice(text.indexOf('-----BEGIN'))).serialNumber };
  }

  /** Where plain HTTP leads. */
  redirect(path: string): Promise<string> {
    const site = ['--resolve', `${DOMAIN}:80:${MACHINE}`, `http://${DOMAIN}${path}`];
    return this.#curl('--write-out', '%{redirect_url}', ...site);
  }

  #curl(...words: readonly string[]): Promise<string> {
    return run('ip', [...this.#enter, ...CURL, ...words]);
  }

  async #startAuthority(): Promise<void> {
    const folder = this.#folder;
    await mkdir(folder);
    await run('tar', ['-x', '-f', await ensureArchive(PROGRAMS), '-C', folder]);
    await writeFile(join(folder, 'pebble.json'), JSON.stringify({ pebble: PEBBLE }));
    await run('openssl', [
      ...['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=acme'],
      ...['-addext', `subjectAltName=IP:${CLIENT}`],
      ...['-keyout', join(folder, PEBBLE.privateKey), '-out', join(folder, PEBBLE.certificate)],
    ]);
    const onlyDns = ['-http01=', '-https01=', '-tlsalpn01=', '-defaultIPv6='];
    this.#serve('/usr/bin/pebble-challtestsrv', `-defaultIPv4=${MACHINE}`, ...onlyDns);
    this.#serve('/usr/bin/pebble', '-config=pebble.json', '-dnsserver=127.0.0.1:8053');
  }

  #serve(...words: readonly string[]): void {
    // By default, Pebble delays each check, and refuses some requests by chance.
    const env = { PATH: process.env['PATH'], PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' };
    const child = spawn('ip', [...this.#enter, 'chroot', this.#folder, ...words], { env });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        this.#log += chunk.toString();
      });
    }
  }
}
