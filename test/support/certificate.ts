import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

const SETTINGS = `
[req]
distinguished_name = subject
[subject]
commonName = supplied
[own]
database = index
serial = serial
new_certs_dir = .
policy = subject
default_md = sha256
x509_extensions = names
[names]
`;

/** Uses `openssl ca`, which is the only command that takes dates in every OpenSSL and in Apple's LibreSSL. */
export async function createCertificate(names: readonly string[], days: number) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-certificate-'));
  const directory = folder.path;
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' });
  const settings = `${SETTINGS}subjectAltName = ${names.map((name) => `DNS:${name}`).join()}\n`;
  for (const [name, text] of Object.entries({ key, settings, index: '', serial: '01\n' })) {
    await writeFile(join(directory, name), text);
  }
  const openssl = (words: string) => run('openssl', `${words} -config settings`.split(' '), { cwd: directory });
  const dateIn = (count: number) =>
    new Date(Date.now() + count * 86_400_000).toISOString().replaceAll(/^\d\d|[-T:]|\.\d+/g, '');
  const dates = `-startdate ${dateIn(Math.min(0, days) - 1)} -enddate ${dateIn(days)}`;
  await openssl('req -new -subj /CN=test -key key -out request');
  await openssl(`ca -batch -notext -selfsign -name own -keyfile key -in request -out certificate ${dates}`);
  return { key, cert: await readFile(join(directory, 'certificate')) };
}
