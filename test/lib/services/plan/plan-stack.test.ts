// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Compose files have such variables

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { planStack } from '../../../../lib/services/plan/plan-stack.ts';
import { listUnspreadServices } from '../../../../lib/services/plan/unspread-services.ts';
import type { ManagerSession } from '../../../../lib/services/swarm/session.ts';
import { SpecError } from '../../../../lib/spec/error.ts';
import { inputWith } from '../plan-input.ts';
import { bundleOf, NOTHING_KNOWN, planned, refused, service, serviceSpec, write } from '../samples.ts';

/** A session whose Docker answers to the Compose file that it gets. */
function dockerThat(answer: (compose: ReturnType<typeof parse>) => object): ManagerSession {
  return {
    async ask(request, schema) {
      assert.ok(request.action === 'plan');
      const text = Buffer.from(request.files['compose.yaml'] ?? '', 'base64').toString();
      return schema.parse(answer(parse(text)));
    },
    reconnect: async () => {},
  };
}

const COMPOSE = `services:
  web:
    image: nginx
    stop_signal: 9
  db:
    image: postgres
    hostname: [db]
    healthcheck: { test: [] }
`;

const plan = async (compose: string, session: ManagerSession) =>
  await planStack(session, await bundleOf(compose), inputWith());

/** The problems of the Compose file that end a plan. */
async function refusalOf(planning: Promise<unknown>): Promise<readonly string[]> {
  const error = await planning.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof SpecError, String(error));
  return error.problems.map(({ position, path, found, remedy }) => `${position?.line} ${path} ${found}. Use ${remedy}`);
}

describe('the plan of a deployment', () => {
  it('collects all problems that Docker reports one at a time, each with its line', async () => {
    const docker = dockerThat(({ services: { web, db } }) => {
      if ('stop_signal' in web) return refused('services.web.stop_signal must be a string\n');
      if ('hostname' in db) return refused('services.db.hostname must be a string\n');
      if ('test' in db.healthcheck) return refused('services.db.healthcheck Additional property test is not allowed\n');
      return planned([]);
    });
    assert.deepEqual(await refusalOf(plan(COMPOSE, docker)), [
      '4 services.web.stop_signal has the wrong type. Use a value of type string',
      '7 services.db.hostname has the wrong type. Use a value of type string',
      '8 services.db.healthcheck.test is not known to Swarm. Use the fields in `everswarm docs compose`, or remove it',
    ]);
  });

  it("passes on Docker's own words if they name no field of the file", async () => {
    const docker = dockerThat(() => refused('note\nservice "web" refers to undefined network back: invalid\n'));
    await assert.rejects(plan(COMPOSE, docker), /refers to undefined network back/);
  });

  it('declares a version for a Docker that needs one, and for no other', async () => {
    const versions: unknown[] = [];
    const docker = (old: boolean) =>
      dockerThat(({ version }) => {
        versions.push(version);
        if (!old || version !== undefined) return planned([]);
        return refused('unsupported Compose file version: 1.0\n');
      });
    await plan(COMPOSE, docker(true));
    await plan(COMPOSE, docker(false));
    assert.deepEqual(versions, [undefined, '3.9', undefined]);
  });

  it('does not blame the file if the Swarm has no leader', async () => {
    const docker = dockerThat(() => refused('rpc error: The swarm does not have a leader\n', true));
    await assert.rejects(plan(COMPOSE, docker), { code: 'EngineRefused' });
  });

  it('does not blame the file if a registry refuses the manager', async () => {
    const said = 'error getting credentials - err: exit status 1, out: `everswarm: ecr: status 502`\n';
    const docker = dockerThat(() => refused(said));
    await assert.rejects(plan(COMPOSE, docker), { code: 'EngineRefused', message: /can't sign in .*: everswarm: ecr/ });
  });

  it('tells changed services from unchanged ones and from those that are not in the files', async () => {
    const [web, api, old] = [service('web'), service('api'), service('old', { image: 'mailer:1' })];
    const docker = dockerThat(() =>
      planned(
        [
          { id: 'n', method: 'POST', path: '/networks/create', body: { Name: 'shop_default' } },
          write('web', serviceSpec('web', { replicas: 2 }), web.Spec),
          write('api', serviceSpec('api'), api.Spec),
          write('new', serviceSpec('new', { replicas: 2 })),
        ],
        { services: [web, api, old] },
      ),
    );
    const found = await plan(COMPOSE, docker);
    assert.deepEqual(
      found.changes.map(({ verb, kind, name }) => `${verb} ${kind} ${name}`),
      ['add network default', 'change service web', 'add service new'],
    );
    assert.deepEqual([found.unchanged, found.orphans], [['api'], ['old']]);
    assert.deepEqual(listUnspreadServices(found), ['web', 'new']);
  });

  it('reports what the Swarm lacks, and ports that others have, together with the mistakes in the file', async () => {
    const compose = `services:
  web:
    image: nginx
    networks: [front, back]
    ports: ["80:80", "81:81/udp"]
  api: { image: nginx, ports: ["82:82"] }
secrets:
  token: { external: true }
  known: { external: true, name: there }
networks:
  back: { external: true }
  unused: { external: true }
`;
    const port = (service: string, published: number) => ({ service, published, protocol: 'tcp', mode: 'ingress' });
    const ports = [port('other_web', 80), port('shop_web', 82), port('shop_old', 81)];
    const known = { ...NOTHING_KNOWN, secrets: ['there'], ports };
    const session: ManagerSession = { ask: async (_, schema) => schema.parse(known), reconnect: async () => {} };
    assert.deepEqual(await refusalOf(plan(compose, session)), [
      '4 services.web.networks[0] is not a network of this file. Use `front:` below the top-level `networks`',
      '5 services.web.ports[0] publishes port 80/tcp, which the service other_web has already. ' +
        'Use another port, or "80" alone, so that Swarm chooses a free port',
      '8 secrets.token is external, but the Swarm has no secret token. ' +
        'Use `everswarm docker -- secret create token -` with the content as its input',
      '11 networks.back is external, but the Swarm has no network back. ' +
        'Use `everswarm docker -- network create --driver overlay back`. It starts empty: ' +
        'a proxy or a database that is in it on another server stays behind (`everswarm docs proxies`)',
    ]);
  });

  it('refuses a new content for a secret whose name the user has chosen', async () => {
    const compose = `services: { web: { image: nginx } }
secrets:
  token: { environment: TOKEN, name: my_token }
`;
    const frozen = { id: 's', method: 'POST', path: '/secrets/x/update', body: { Name: 'my_token' }, frozen: true };
    const current = { Spec: { Name: 'my_token' } };
    // Docker may end with another error afterwards.
    for (const end of [
      { exitCode: 0, stderr: '' },
      { exitCode: 1, stderr: 'config not found: motd\n' },
    ]) {
      const bundle = await bundleOf(compose, { environment: { TOKEN: 'new' } });
      const docker = dockerThat(() => planned([{ ...frozen, current }], end));
      const [problem = ''] = await refusalOf(planStack(docker, bundle, inputWith()));
      assert.match(problem, /^3 secrets.token has another content than my_token in the Swarm, .* Use another `name`/);
    }
  });

  it('changes the service that gives up a port before the one that takes it', async () => {
    const published = (name: string, port: number) => ({
      ...serviceSpec(name),
      EndpointSpec: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: port }] },
    });
    const [web, api] = [published('web', 80), published('api', 81)];
    const services = [web, api].map((Spec, index) => ({ ...service(index === 0 ? 'web' : 'api'), Spec }));
    const moved = [
      write('new', published('new', 81)),
      write('api', published('api', 80), api),
      write('web', published('web', 82), web),
    ];
    const secret = { id: 's', method: 'POST', path: '/secrets/create', body: { Name: 'shop_s' } };
    const { changes } = await plan(
      COMPOSE,
      dockerThat(() => planned([...moved, secret], { services })),
    );
    assert.deepEqual(
      changes.map(({ name }) => name),
      ['s', 'web', 'api', 'new'],
    );

    const exchanged = [write('api', published('api', 80), api), write('web', published('web', 81), web)];
    const refusal = await refusalOf(
      plan(
        COMPOSE,
        dockerThat(() => planned(exchanged, { services })),
      ),
    );
    assert.match(refusal.join(), /swaps ports with another service/);
  });
});
