import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { containerOf, SERVICE_SPEC } from '../../../../../lib/services/docker/service-spec.ts';
import { withNewerSecrets } from '../../../../../lib/services/rules/settings/newer-secrets.ts';

const specOf = (ContainerSpec: object) => SERVICE_SPEC.parse({ Name: 'shop_web', TaskTemplate: { ContainerSpec } });
const merge = (former: object, newer: object) => containerOf(withNewerSecrets(specOf(former), specOf(newer)).spec);

describe('the spec to which an undo returns', () => {
  for (const [what, former, newer, keepsNewer] of [
    ['a token', 'API_TOKEN=one', 'API_TOKEN=two', true],
    ['a password in a URL', 'DB_URL=db://app:first-pw@db/x', 'DB_URL=db://app:second-pw@db/x', true],
    ['the host in a URL with a password', 'DB_URL=db://app:first-pw@db/x', 'DB_URL=db://app:first-pw@dv/x', false],
    ['a token that has become empty', 'API_TOKEN=one', 'API_TOKEN=', false],
    ['a key under a harmless name', 'STRIPE=sk_live_4eC39HqLyjWD', 'STRIPE=sk_live_9xT17BbKwmPQ', true],
    ['the options of a runtime', 'JAVA_OPTS=-Xms256m -Xmx1024m', 'JAVA_OPTS=-Xms256m -Xmx16m', false],
    ['a list of features', 'FEATURES=new_checkout,beta_search', 'FEATURES=new_checkout,broken', false],
    ['an ordinary setting', 'WORKERS=4', 'WORKERS=0', false],
  ] as const) {
    it(`has the ${keepsNewer ? 'newer' : 'former'} value of ${what}`, () => {
      assert.deepEqual(merge({ Env: [former] }, { Env: [newer] }).Env, [keepsNewer ? newer : former]);
    });
  }

  it('has the newer password in the command and in the health check, but the former options', () => {
    const redis = (password: string, memory: string) => ({
      Args: ['redis-server', '--requirepass', password, '--maxmemory', memory],
      Healthcheck: { Test: ['CMD-SHELL', `redis-cli -a ${password} ping`] },
    });
    const { Args, Healthcheck } = merge(redis('first-pw', '1gb'), redis('second-pw', '1kb'));
    assert.deepEqual({ Args, Healthcheck }, redis('second-pw', '1gb'));
  });

  it('has the former content of mounted code that was sent as a secret, but the newer content of a mounted key', () => {
    const mounting = (version: number) => ({
      ...specOf({
        Secrets: ['auth.py', 'tls.key'].map((name) => ({
          SecretName: `${name}-${version}`,
          File: { Name: `/app/${name}` },
        })),
      }),
      Labels: { 'everswarm.mount./app': 'files ./app' },
    });
    assert.deepEqual(withNewerSecrets(mounting(1), mounting(2)).kept, ['/app/tls.key']);
  });

  it('has the newer content of a secret file, and still has a file that the release dropped', () => {
    const file = (Name: string, version: number) => ({ SecretName: `${Name}-${version}`, File: { Name } });
    const { Secrets } = merge({ Secrets: [file('key', 1), file('pem', 1)] }, { Secrets: [file('key', 2)] });
    assert.deepEqual(
      Secrets?.map(({ SecretName }) => SecretName),
      ['key-2', 'pem-1'],
    );
  });
});
