import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { networksOf, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { planFromWrites } from '../../../../../lib/services/plan/plan-stack.ts';
import { PLAN } from '../../../../../lib/services/swarm/answers.ts';
import { type InputChoices, inputWith } from '../../plan-input.ts';
import { NOTHING_KNOWN, planned, service, write } from '../../samples.ts';

const ROUTE = { 'traefik.http.routers.web.rule': 'Host(`a.example.com`)' };

function on(Name: string, networks: string, { Env = [] as string[], Labels = {}, alias = '' } = {}): ServiceSpec {
  const [stack = '', short = ''] = Name.split('_');
  const Networks = networks.split(' ').map((name) => ({ Target: `id-${name}`, Aliases: [short, alias || short] }));
  return {
    Name,
    Labels: { 'com.docker.stack.namespace': stack, ...Labels },
    TaskTemplate: { ContainerSpec: { Image: 'app:1', Env }, Networks },
    Mode: { Replicated: { Replicas: 1 } },
  };
}

/** Plans the stack `shop` in a Swarm with these running services. */
async function said(wanted: ServiceSpec[], running: ServiceSpec[], choices: InputChoices = {}) {
  const networks = ['shared', 'shop', 'prod'].map((name) => ({ id: `id-${name}`, name }));
  const use = networks.map((network) => {
    const services = running.filter((spec) => networksOf(spec).some(({ Target }) => Target === network.id)).length;
    return { ...network, isIngress: false, blocks: ['10.0.0.0/24'], machines: 1, services, tasks: services };
  });
  const own = running.filter(({ Name }) => Name?.startsWith('shop_'));
  const writes = wanted.map((spec) =>
    write(
      spec.Name ?? '',
      spec,
      own.find(({ Name }) => Name === spec.Name),
    ),
  );
  const services = own.map((Spec) => service(Spec.Name ?? '', { more: { Spec } }));
  const answer = PLAN.parse(planned(writes, { services, known: { ...NOTHING_KNOWN, networks, use } }));
  const input = inputWith({ readAllSpecs: async () => running, ...choices });
  const { plan, problems } = await planFromWrites({ stack: 'shop', tree: undefined, notes: [] }, answer, input);
  return [...problems.map(({ found }) => `refused: ${found}`), ...plan.warnings.map((text) => `warned: ${text}`)].join(
    '\n',
  );
}

describe('a name that two stacks have', () => {
  const stack = (name: string) => [on(`${name}_web`, 'shared', { Labels: ROUTE }), on(`${name}_db`, 'shared')];

  it('is refused, although no setting mentions it', async () => {
    assert.match(
      await said(stack('shop'), stack('prod')),
      /^refused: .* name db .* prod_db and shop_db.* network shared$/,
    );
  });

  it('is refused if only the other stack uses it, also as an alias', async () => {
    assert.match(await said([on('shop_pg', 'shared', { alias: 'DB' })], stack('prod')), /^refused: .* of prod_web/);
  });

  it('is refused if a service sees its owners on two networks', async () => {
    assert.match(
      await said([on('shop_app', 'shop shared'), on('shop_db', 'shop')], stack('prod')),
      /^refused: .* of shop_app/,
    );
  });

  it('is allowed behind one Traefik, until a service mentions it', async () => {
    const site = (name: string) => [on(`${name}_web`, `${name} shared`, { Labels: ROUTE }), on(`${name}_db`, name)];
    const proxy = (variable: string) => on('edge_proxy', 'shared', { Env: [variable] });
    assert.equal(await said(site('shop'), [...site('prod'), proxy('ENTRYPOINT=web')]), '');
    for (const variable of ['UPSTREAM=web', 'APP_HOST=web', 'A=http://tasks.web/']) {
      assert.match(await said(site('shop'), [...site('prod'), proxy(variable)]), /^refused: .* of edge_proxy/);
    }
  });

  /** Plans `shop` beside `prod`, both with this service on their shared network. */
  function saidOfTwo(name: string, container: object = {}, Env: string[] = []) {
    const [shop = [], prod = []] = ['shop', 'prod'].map((one) => {
      const spec = on(`${one}_${name}`, 'shared');
      Object.assign(spec.TaskTemplate?.ContainerSpec ?? {}, container);
      return [on(`${one}_${one}`, 'shared', { Env }), spec];
    });
    return said(shop, prod);
  }

  it('is allowed for background workers, until a service mentions it', async () => {
    assert.equal(await saidOfTwo('worker'), '');
    assert.equal(await saidOfTwo('queue', { Args: ['php', 'artisan', 'queue:work'] }), '');
    assert.equal(await saidOfTwo('mailer', { Args: ['sh', '-c', 'wait-for-it && celery -A app worker'] }), '');
    assert.match(await saidOfTwo('worker', {}, ['RENDERER=http://worker:8000']), /^refused: .* name worker/);
  });

  it('is refused for servers that only resemble a worker', async () => {
    for (const [name, container] of [
      ['queue', { Image: 'beanstalkd:1' }],
      ['celery-backend', { Image: 'redis:7' }],
      ['worker', { Args: ['gunicorn', 'app'] }],
      ['api', { Image: 'example/job-scheduler:1' }],
      ['api', { Args: ['node', 'api.js', '--workers', '4', '--work-dir=/tmp'] }],
      ['api', { Args: ['sh', '-c', 'cron && node api.js'] }],
      ['api', { Args: ['sh', '-c', 'node api.js & node worker.js'] }],
    ] as const)
      assert.match(await saidOfTwo(name, container), /^refused: /, JSON.stringify(container));
  });

  it('only warns if it is ambiguous already, or in a rollback', async () => {
    assert.match(await said(stack('shop'), [...stack('shop'), ...stack('prod')]), /^warned: .* prod_db and shop_db.*$/);
    assert.match(await said(stack('shop'), stack('prod'), { command: 'rollback' }), /^warned: .*$/);
  });

  it('costs no request if the stack shares no network', async () => {
    const own = [on('shop_web', 'shop'), on('shop_db', 'shop')];
    assert.equal(await said(own, [...own, ...stack('prod')], { readAllSpecs: () => assert.fail() }), '');
  });
});
