import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { stringify } from 'yaml';
import { withAddress, withSetting } from '../../../../lib/cli/init/compose-file.ts';
import { readCompose } from '../../../../lib/services/compose/read/read-compose.ts';
import { deriveServiceFacts, isPortReachable } from '../../../../lib/services/compose/visitors/service-facts.ts';
import { sampled } from '../../../support/sample.ts';

const servicesIn = (text: string) => deriveServiceFacts(readCompose(text, 'compose.yaml'));

function labelled(text: string, host = 'a.org'): string | undefined {
  const service = servicesIn(text).find(({ name }) => name === 'web');
  assert.ok(service, text);
  return withAddress(text, { service, host, port: 80 });
}

const DEPLOY = '\n    deploy:\n      labels:\n        everswarm.host: a.org';
const WITH_PORT = `${DEPLOY}\n        everswarm.port: "80"`;
const WIDER = DEPLOY.replace(/(?<=\n) +/g, '$&$&');

const withName = (text: string, name: string) => withSetting(text, ['x-everswarm', 'stack'], name);

describe('the address in a Compose file', () => {
  // Between « and » is what must be added.
  for (const [what, marked] of Object.entries({
    'a service before a comment': `services:\n  web:\n    ports: [80] # HTTP«${DEPLOY}»\n\n  # Data\n  db: {}\n`,
    'wider indentation': `services:\n    web:\n        ports:\n        - 80«${WIDER}»`,
    'labels as a list':
      'services:\n  web:\n    deploy:\n      labels:\n      - a=1«\n      - "everswarm.host=a.org"»\n    ports: [80]\n',
    'an empty deploy':
      'services:\n  web:\n    deploy: # later«\n      labels:\n        everswarm.host: a.org»\n    ports: [80]\n',
    brackets: 'services: { web: { ports: [80], deploy: { replicas: 2«, labels: { everswarm.host: a.org }» } } }\n',
    'a last value of several lines': `services:\n  web:\n    ports: [80]\n    command: |\n      a\n      b«${DEPLOY}»\n`,
    'several ports':
      'services:\n  web:\n    ports: [80, 443]\n    deploy: { labels: {«everswarm.host: a.org, everswarm.port: "80"»} }\n',
    'a port that is not published': `services:\n  web:\n    expose: [80]«${WITH_PORT}»\n`,
    'another port': `services:\n  web:\n    ports: [22]«\n    expose:\n      - "80"${WITH_PORT}»\n`,
    'a port for the loopback': `services:\n  web:\n    ports: ["127.0.0.1:80:80"]«${DEPLOY}»\n`,
    'merged fields': `x-a: &a { ports: [80] }\nservices:\n  web:\n    <<: *a«${DEPLOY}»\n  b: *a\n`,
  })) {
    it(`is added to ${what}`, () => {
      for (const text of [marked, marked.replaceAll('\n', '\r\n')]) {
        assert.equal(labelled(text.replace(/«.*»/s, '')), text.replace(/[«»]/g, ''));
      }
    });
  }

  it('is not added if another service would get it, or a shared field would be lost', () => {
    for (const text of [
      'services:\n  web: &web\n    ports: [80]\n  worker:\n    <<: *web\n',
      'x-a: &a { deploy: { replicas: 2 } }\nservices:\n  web:\n    <<: *a\n    ports: [80]\n',
      'x-a: &a { replicas: 2 }\nservices:\n  web:\n    deploy: *a\n    ports: [80]\n',
    ]) {
      assert.equal(labelled(text), undefined, text);
    }
  });

  it('is added in any layout, and no character of the file is lost', async () => {
    const labels = fc.constantFrom(null, {}, [], ['a=1'], { a: 'b\nc' });
    const deploy = fc.option(fc.record({ labels, replicas: fc.nat(3) }, { requiredKeys: [] }));
    const fields = { deploy, ports: fc.constantFrom([], ['80'], [{ target: 81 }]), command: fc.string() };
    const style = fc.record({
      indent: fc.integer({ min: 2, max: 5 }),
      indentSeq: fc.boolean(),
      collectionStyle: fc.constantFrom('any', 'flow'),
      lineWidth: fc.constantFrom(20, 80),
    });
    await fc.assert(
      fc.property(fc.record(fields, { requiredKeys: ['ports'] }), style, fc.boolean(), (web, options, isWindows) => {
        const plain = stringify({ services: { web, db: { image: 'db' } } }, { ...options, nullStr: '' });
        fc.pre(!(options.collectionStyle === 'flow' && JSON.stringify(web).includes('null')));
        const text = isWindows ? plain.replaceAll('\n', '\r\n') : plain;
        const changed = withName(labelled(text, '*') ?? '', 'shop') ?? '';
        const [service] = servicesIn(changed);
        assert.deepEqual([service?.host, service && isPortReachable(service, 80)], ['*', true], changed);
        assert.equal(
          [...changed].reduce((at, one) => at + Number(one === text[at]), 0),
          text.length,
        );
        assert.equal(/(?<!\r)\n/.test(changed), !isWindows);
      }),
      { numRuns: sampled(100) },
    );
  });
});
