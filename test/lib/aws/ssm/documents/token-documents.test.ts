import assert from 'node:assert/strict';
import { constants, generateKeyPairSync, privateDecrypt } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { documentFacts } from '../../../../../lib/aws/ssm/documents/document-facts.ts';
import { PUBLIC_KEY } from '../../../../../lib/aws/ssm/documents/document-parameters.ts';
import { clusterDocument } from '../../../../../lib/aws/ssm/documents/documents.ts';
import { machine, run, TOKEN } from '../../swarm-machine.ts';

describe('make-key', () => {
  it('prints a public key that a manager accepts, and stores the private key for root only', async () => {
    await using made = await machine('inactive false');
    const keys = [await run(made, 'make-key'), await run(made, 'make-key')].map(({ stdout }) => stdout.trim());
    for (const key of keys) assert.match(key, new RegExp(`^${PUBLIC_KEY}$`));
    assert.equal(new Set(keys).size, 2);
    const { mode } = await stat(`${made.paths.run}/one-time-key`);
    assert.equal(mode & 0o777, 0o600);
  });
});

describe('seal-token', () => {
  const pairs = ['i-0000000a', 'i-0000000b'].map((id) => ({
    id,
    ...generateKeyPairSync('rsa', {
      modulusLength: 2048,
      publicKeyEncoding: { type: 'spki', format: 'der' },
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    }),
  }));
  const keys = pairs.map(({ id, publicKey }) => `${id}:${publicKey.toString('base64')}`).join();

  it('encrypts the token for each key without printing it', async () => {
    await using made = await machine();
    const ended = await run(made, 'seal-token', { role: 'worker', keys });
    assert.equal(ended.code, 0, ended.stderr);
    assert.match(
      ended.stdout.trim(),
      new RegExp(documentFacts('swarm-join').parameters['tokens']?.allowedPattern ?? ''),
    );
    const sealed = new Map(
      ended.stdout
        .trim()
        .split(',')
        .map((entry) => entry.split(':') as [string, string]),
    );
    for (const { id, privateKey } of pairs) {
      const padding = { key: privateKey, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' };
      assert.equal(privateDecrypt(padding, Buffer.from(sealed.get(id) ?? '', 'base64')).toString(), TOKEN);
    }
    assert.ok(!`${ended.stderr}${(await made.calls()).join()}`.includes('SWMTKN'));
    assert.ok((await made.calls()).includes('docker swarm join-token --quiet worker'));
  });

  it('adds the images of the services, as many as fit', async () => {
    await using made = await machine();
    const image = (number: number) => `ghcr.io/me/app${number}:1@sha256:${'a'.repeat(64)}`;
    const services = Array.from({ length: 90 }, (_, number) => ({
      Spec: { TaskTemplate: { ContainerSpec: { Image: image(number % 60), Env: ['x="Image":"y"'] } } },
    }));
    await made.put('answers/services', JSON.stringify(services));
    const ended = await run(made, 'seal-token', { role: 'worker', keys });
    const images = ended.stdout.trim().split(' ')[1] ?? '';
    assert.match(images, new RegExp(documentFacts('swarm-join').parameters['images']?.allowedPattern ?? ''));
    assert.ok(images.length > 4800 && images.length <= 5000, `${images.length}`);
    assert.ok(images.split(',').every((name) => /^ghcr.io\/me\/app\d+:1@sha256:a{64}$/.test(name)));
  });

  it('skips only invalid keys', async () => {
    await using made = await machine();
    const bad = `i-0000000c:MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA${'A'.repeat(342)}IDAQAB`;
    const ended = await run(made, 'seal-token', { role: 'worker', keys: `${bad},${keys}` });
    assert.equal(ended.code, 0, ended.stderr);
    assert.deepEqual(
      ended.stdout
        .trim()
        .split(',')
        .map((entry) => entry.split(':')[0]),
      ['i-0000000a', 'i-0000000b'],
    );
  });

  it('works only on managers with a leader', async () => {
    await using worker = await machine('active false');
    assert.equal((await run(worker, 'seal-token', { role: 'worker', keys })).code, 40);
    await using alone = await machine();
    await alone.stub(
      'docker',
      'case "$*" in info*) cat answers/swarm ;; *) echo "The swarm does not have a leader." >&2; exit 1 ;; esac',
    );
    assert.equal((await run(alone, 'seal-token', { role: 'worker', keys })).code, 40);
  });

  it('handles 50 machines at once within the limits of Systems Manager', async () => {
    const id = 'i-0123456789abcdef0';
    const key = pairs[0]?.publicKey.toString('base64') ?? '';
    const of = (value: string) => Array.from({ length: 50 }, () => `${id}:${value}`).join();
    const sealed = `${'A'.repeat(342)}==`;
    // A document may have 64 KB, the output of a command 24,000 characters.
    assert.ok(clusterDocument('demo', 'seal-token').content.length + of(key).length < 65_536);
    assert.ok(clusterDocument('demo', 'swarm-join').content.length + of(sealed).length < 65_536);
    assert.ok(of(sealed).length < 24_000);
    await using made = await machine();
    const ended = await run(made, 'seal-token', { role: 'worker', keys: of(key) });
    assert.equal(ended.stdout.trim().split(',').length, 50);
  });
});

describe('rotate-tokens', () => {
  const join = 'docker swarm join-token';

  it('replaces the tokens of both roles without printing them', async () => {
    await using made = await machine();
    const ended = await run(made, 'rotate-tokens');
    assert.equal(ended.code, 0, ended.stderr);
    assert.ok(!`${ended.stdout}${ended.stderr}`.includes('SWMTKN'));
    const calls = await made.calls();
    const rotated = calls.filter((call) => call.includes('--rotate'));
    assert.deepEqual(rotated, [`${join} --rotate --quiet manager`, `${join} --rotate --quiet worker`]);
  });

  for (const [what, swarm, answer, code] of [
    ['on a worker', 'active false', 'exit 0', 40],
    ['without a leader', 'active true', 'echo "The swarm does not have a leader." >&2; exit 1', 40],
  ] as const) {
    it(`refuses ${what}`, async () => {
      await using made = await machine(swarm);
      await made.stub('docker', `case "$*" in info*) cat answers/swarm ;; *) ${answer} ;; esac`);
      assert.equal((await run(made, 'rotate-tokens')).code, code);
    });
  }
});
