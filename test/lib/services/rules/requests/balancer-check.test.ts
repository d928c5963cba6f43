import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import type { Values } from '../../json-paths.ts';
import { inputWith } from '../../plan-input.ts';
import { CONTAINER, deployed, imageSeen, plan, type Scene } from '../data/samples.ts';
import { specOf } from '../disks/samples.ts';

const BALANCED: Scene = { spec: { ...inputWith().cluster.spec, ingress: {} } };
const check = (url: string) => ({ Test: ['CMD', 'curl', '-f', url] });
const checking = (url: string) => ({ [`${CONTAINER}.Healthcheck`]: check(url) });
const UP = checking('http://localhost:3000/up');
const ports = (...targets: number[]) => ({ 'EndpointSpec.Ports': targets.map((TargetPort) => ({ TargetPort })) });
const web = (values: Values = {}) =>
  specOf('web', [], { 'Labels.everswarm.host': 'shop.example.com', ...ports(3000), ...values });
const pathOf = ([spec = assert.fail('the service is written')]: readonly ServiceSpec[]) =>
  spec.Labels?.['everswarm.derived-check'];
const derived = async (values: Values, scene: Scene = {}) =>
  pathOf((await plan([web(values)], { ...BALANCED, ...scene })).specs);

describe("the load balancer's path from a health check", () => {
  it('is given to a new service, and the plan says so', async () => {
    const { specs, changes } = await plan([web(UP)], BALANCED);
    assert.equal(pathOf(specs), '/up');
    assert.ok(changes[0]?.lines.includes('the load balancer checks /up, as its health check does'));
  });

  it('needs the port and the protocol that get the requests', async () => {
    assert.equal(await derived({ ...UP, ...ports(80) }), undefined);
    assert.equal(await derived({ ...UP, ...ports(80, 3000), 'Labels.everswarm.port': '80' }), undefined);
    assert.equal(await derived({ ...UP, ...ports(80, 3000), 'Labels.everswarm.port': '3000' }), '/up');
    assert.equal(await derived({ ...UP, 'Labels.everswarm.protocol': 'https' }), undefined);
  });

  it('ignores UDP ports and ports in host mode, which get no requests from the load balancer', async () => {
    const unserved = [
      { TargetPort: 53, Protocol: 'udp' },
      { TargetPort: 9100, PublishMode: 'host' },
    ] as const;
    assert.equal(await derived({ ...UP, 'EndpointSpec.Ports': [...unserved, { TargetPort: 3000 }] }), '/up');
  });

  it('is not for a service with a labelled path, with every host, or without a load balancer', async () => {
    assert.equal(await derived({ ...UP, 'Labels.everswarm.health': '/' }), undefined);
    assert.equal(await derived({ ...UP, 'Labels.everswarm.balancer-check': '/a' }), undefined);
    assert.equal(await derived({ ...UP, 'Labels.everswarm.host': '*' }), undefined);
    assert.equal(pathOf(await deployed([web(UP)])), undefined);
  });

  it('comes to a running service only with its next change, and replaces no task', async () => {
    const running = await deployed([web(UP)]);
    assert.deepEqual((await plan([web(UP)], { ...BALANCED, running })).changes, []);
    const { specs } = await plan([web({ ...UP, 'Labels.team': 'a' })], { ...BALANCED, running });
    assert.equal(pathOf(specs), '/up');
    assert.deepEqual(specs[0]?.TaskTemplate, running[0]?.TaskTemplate);
  });

  it('is no change in the next deployment, and follows the health check', async () => {
    const running = await deployed([web(UP)], BALANCED);
    assert.deepEqual((await plan([web(UP)], { ...BALANCED, running })).changes, []);
    assert.equal(await derived(checking('http://localhost:3000/ready'), { running }), '/ready');
    assert.equal(await derived({}, { running }), undefined);
    assert.equal(await derived({}, { running, container: null }), undefined);
  });

  it("comes from the image's check, and stays while no machine tells about the image", async () => {
    const image = imageSeen({ check: check('http://localhost:3000/alive') });
    const running = await deployed([web()], { ...BALANCED, image });
    assert.equal(pathOf(running), '/alive');
    const silent = { running, image: null, container: null };
    assert.equal(await derived({ 'Labels.team': 'a' }, silent), '/alive');
    assert.equal(await derived(ports(80), silent), undefined);
    assert.equal(await derived({ [`${CONTAINER}.Image`]: 'web:2' }, { running }), undefined);
  });

  it('loses a query that 0.5.0 has derived with the next change, also if no machine answers', async () => {
    const running = (await deployed([web()], BALANCED)).map((spec) => ({
      ...spec,
      Labels: { ...spec.Labels, 'everswarm.derived-check': '/up?token=abc' },
    }));
    assert.deepEqual((await plan([web()], { ...BALANCED, running })).changes, []);
    assert.equal(await derived({ 'Labels.team': 'a' }, { running, image: null, container: null }), undefined);
  });

  it('returns to what the earlier release had in a rollback', async () => {
    const running = await deployed([web(checking('http://localhost:3000/ready'))], BALANCED);
    const rollBackTo = async (earlier: readonly ServiceSpec[]) =>
      pathOf((await plan(earlier, { ...BALANCED, running, file: null })).specs);
    assert.equal(await rollBackTo(await deployed([web(UP)], BALANCED)), '/up');
    assert.equal(await rollBackTo(await deployed([web(UP)])), undefined);
  });
});
