import { execFile, execFileSync } from 'node:child_process';
import { createHash, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';

export const ROOT = join(import.meta.dirname, '..', '..');
export const ACCOUNT = '111111111111';
export const KEYS = { AWS_ACCESS_KEY_ID: 'ENV', AWS_SECRET_ACCESS_KEY: 'x' };
const CDK = join(ROOT, 'node_modules', 'aws-cdk', 'bin', 'cdk');
/**
 * The milliseconds before the first answer in a tunnel of `cdk`, as from a distant Region. `cdk` lacks our `TunnelAgent`,
 * so Node.js 26 drops its tunnel if the answer comes at once.
 */
const CDK_LATENCY = 250;
const ROLE = `role_arn = arn:aws:iam::${ACCOUNT}:role/admin`;
const SSO = `sso_region = eu-west-1\nsso_account_id = ${ACCOUNT}\nsso_role_name = admin`;
const [PAST, FUTURE] = ['2020-01-01T00:00:00Z', '2099-01-01T00:00:00Z'];
const PROFILES = {
  keys: 'aws_access_key_id = PROFILE\naws_secret_access_key = x',
  wrong: 'aws_access_key_id = WRONG\naws_secret_access_key = x',
  bare: '',
  role: `source_profile = keys\n${ROLE}`,
  'role-of-keys': `credential_source = Environment\n${ROLE}`,
  mfa: `source_profile = keys\n${ROLE}\nmfa_serial = my-phone`,
  process: 'credential_process = echo ran >> runs && cat process.json',
  locked: 'credential_process = echo ran >> runs && echo vault is locked >&2 && false --password hunter2',
  sso: `sso_start_url = valid\n${SSO}`,
  'old-sso': `sso_start_url = old\n${SSO}`,
  'old-role': `source_profile = old-sso\n${ROLE}\nmfa_serial = my-phone`,
  login: 'login_session = valid',
  'old-login': 'login_session = old',
};

const issue = (key: string) => ({
  Version: 1,
  AccessKeyId: key,
  SecretAccessKey: 'x',
  Token: 't',
  SessionToken: 't',
  Expiration: FUTURE,
});
const issueForSso = (key: string) => ({
  accessKeyId: key,
  secretAccessKey: 'x',
  sessionToken: 't',
  accountId: ACCOUNT,
});
const xml = (fields: object): string =>
  Object.entries(fields)
    .map(([name, value]) => `<${name}>${value}</${name}>`)
    .join('');

/** Answers as the services that issue credentials do, and as an account without clusters. */
function answer({ url = '', headers }: IncomingMessage, form: URLSearchParams): readonly [number, object | string] {
  const action = form.get('Action');
  const result = (fields: object) =>
    [200, xml({ [`${action}Response`]: xml({ [`${action}Result`]: xml(fields) }) })] as const;
  const refuse = (Code: string, Message: string) =>
    [
      400,
      action ? xml({ ErrorResponse: xml({ Error: xml({ Code, Message }) }) }) : { __type: Code, message: Message },
    ] as const;
  if (headers.authorization?.includes('=WRONG/'))
    return refuse('InvalidSignatureException', 'The signature does not match.');
  if (headers.authorization?.includes('=EXPIRED/')) return refuse('ExpiredToken', 'The token has expired.');
  if (headers.authorization?.includes('=DENIED/')) return refuse('AccessDenied', 'The endpoint has a policy.');
  if (form.has('SerialNumber') && form.get('TokenCode') !== '123456') return refuse('AccessDenied', 'invalid MFA code');
  if (action?.startsWith('AssumeRole')) return result({ Credentials: xml(issue('ROLE')) });
  const Account = headers.authorization?.includes('=FOREIGN/') ? '222222222222' : ACCOUNT;
  if (action === 'GetCallerIdentity') return result({ Account, Arn: `arn:aws:iam::${ACCOUNT}:user/me` });
  if (action !== null) return refuse('ValidationError', `Stack with id ${form.get('StackName')} does not exist`);
  if (url.startsWith('/federation'))
    return [200, { roleCredentials: { ...issueForSso('SSO'), expiration: Date.parse(FUTURE) } }];
  if (url === '/v1/token') return [400, { __type: 'AccessDeniedException', error: 'TOKEN_EXPIRED', message: 'no' }];
  if (url.endsWith('/own-role')) return [200, issue('COMPUTER')];
  if (url.startsWith('/latest/')) return [200, 'own-role'];
  if (/Session$/.test(`${headers['x-amz-target']}`))
    return [200, { StreamUrl: `wss://${headers.host}/`, TokenValue: 't' }];
  return headers['x-amz-target'] === 'AmazonSSM.GetParameter' ? refuse('ParameterNotFound', '') : [200, {}];
}

function writeHome(write: (path: string, content: object | string) => void): void {
  write(
    '.aws/config',
    Object.entries(PROFILES)
      .map(([name, lines]) => `[profile ${name}]\nregion = eu-west-1\n${lines}\n`)
      .join(''),
  );
  write('process.json', issue('PROCESS'));
  write('token', 'a web identity');
  write('terminal.cjs', 'process.stdin.isTTY = process.stdout.isTTY = true;');
  write(
    'openssl.cnf',
    '[req]\ndistinguished_name=name\nx509_extensions=more\n[name]\n[more]\nsubjectAltName=DNS:aws.test,IP:127.0.0.1\n',
  );
  // Programs find only one name, so no test can reach a DNS server or AWS.
  write(
    'dns.cjs',
    `const dns = require('node:dns'), { lookup } = dns;
    dns.lookup = (name, options, done) =>
      name === 'aws.test' ? lookup('127.0.0.1', options, done) : process.nextTick(done, new Error(name));`,
  );
  const dpopKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' });
  for (const [name, expiresAt] of Object.entries({ valid: FUTURE, old: PAST })) {
    const hash = (kind: string) => createHash(kind).update(name).digest('hex');
    write(`.aws/sso/cache/${hash('sha1')}.json`, { accessToken: 't', expiresAt });
    write(`.aws/login/cache/${hash('sha256')}.json`, {
      clientId: 'c',
      refreshToken: 'r',
      dpopKey,
      accessToken: { ...issueForSso('LOGIN'), expiresAt },
    });
  }
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** A home folder with profiles, a mock of AWS with and without TLS, and a proxy that leads only to that mock. */
export async function createSignInStage() {
  const home = mkdtempSync(join(tmpdir(), 'everswarm-sign-in-'));
  const write = (path: string, content: object | string): void => {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), typeof content === 'string' ? content : JSON.stringify(content));
  };
  const read = (path: string) => readFileSync(join(home, path), 'utf8');
  writeHome(write);
  execFileSync(
    'openssl',
    'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -config openssl.cnf -keyout key -out ca.pem'.split(' '),
    { cwd: home, stdio: 'ignore' },
  );

  const calls: {
    key: string | undefined;
    region: string | undefined;
    service: string | undefined;
    isProxied: boolean;
  }[] = [];
  const tunnels = new Set<number | undefined>();
  let latency = 0;
  const serve: RequestListener = async (request, response) => {
    const [, key, region, service] =
      /Credential=(\w+)\/\d+\/([\w-]+)\/(\w+)/.exec(request.headers.authorization ?? '') ?? [];
    calls.push({ key, region, service, isProxied: tunnels.has(request.socket.remotePort) });
    const [status, body] = answer(request, new URLSearchParams(await text(request)));
    response.writeHead(status).end(typeof body === 'string' ? body : JSON.stringify(body));
  };
  const plain = createServer(serve);
  const secure = createSecureServer({ key: read('key'), cert: read('ca.pem') }, serve);
  const proxy = createServer((_, response) => response.writeHead(403).end()).on('connect', ({ headers }, client) => {
    client.on('error', () => {});
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:hunter2')}`)
      return void client.end('HTTP/1.1 407 No\r\n\r\n<html>');
    const far = connect(securePort, '127.0.0.1', () => {
      tunnels.add(far.localPort);
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      client.pipe(far);
      setTimeout(() => far.pipe(client), latency);
    }).on('error', () => client.destroy());
  });
  const [port, securePort, proxyPort] = [await listen(plain), await listen(secure), await listen(proxy)];
  const url = `http://127.0.0.1:${port}`;
  const isolated = {
    PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
    HOME: home,
    CDK_HOME: join(home, '.cdk'),
    NODE_OPTIONS: `--require ${join(home, 'dns.cjs')}`,
    AWS_ENDPOINT_URL: url,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_EC2_METADATA_SERVICE_ENDPOINT: url,
    CDK_DISABLE_CLI_TELEMETRY: 'true',
    CDK_VALIDATION: 'false',
    NO_COLOR: '1',
  };

  /** @param typed the answer to a question for an MFA code. With it, the program believes that it has a terminal */
  async function node(words: readonly string[], variables: object, typed?: string) {
    calls.length = 0;
    tunnels.clear();
    latency = words[0] === CDK ? CDK_LATENCY : 0;
    write('runs', '');
    rmSync(join(home, '.cdk'), { recursive: true, force: true });
    const terminal = typed === undefined ? [] : ['--require', './terminal.cjs'];
    const child = execFile(process.execPath, [...terminal, ...words], {
      cwd: home,
      env: { ...isolated, ...variables },
    });
    let said = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (more) => {
        said += more;
        if (/MFA \w+ for/.test(more) && child.stdin?.writable)
          child.stdin.write(`${typed}\n`, () => setImmediate(() => child.stdin?.end()));
      });
    }
    if (typed === undefined) child.stdin?.end();
    const [code] = await once(child, 'close');
    return { code, said, calls: [...calls], runs: read('runs').split('\n').length - 1 };
  }
  return {
    ...{ url, secure, securePort, read, write, node, tunnels },
    behindProxy: {
      AWS_ENDPOINT_URL: `https://aws.test:${securePort}`,
      AWS_CA_BUNDLE: 'ca.pem',
      HTTPS_PROXY: `http://me:hunter2@127.0.0.1:${proxyPort}`,
    },
    everswarm: (line: string, variables: object, typed?: string) =>
      node([join(ROOT, 'bin', 'everswarm.ts'), ...line.split(' ')], variables, typed),
    cdk: (line: string, variables: object, typed?: string) =>
      node([CDK, ...line.split(' '), '--no-notices'], { CDK_DISABLE_VERSION_CHECK: '1', ...variables }, typed),
    stop() {
      for (const server of [plain, secure, proxy]) server.close().closeAllConnections();
      rmSync(home, { recursive: true });
    },
  };
}

export type SignInStage = Awaited<ReturnType<typeof createSignInStage>>;
