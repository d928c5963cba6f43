import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configurationOf } from '../../../../lab/machines/balancers/configuration.ts';
import { trafficPlan } from '../../../../lab/region/balancer/traffic-plan.ts';
import { codeOf, given } from '../support/lab-region.ts';
import { balancerStage } from './stage.ts';

/** A stage with a machine that is the only target of a rule's target group. */
async function withTarget() {
  const stage = await balancerStage();
  const { elb, listenerArn, createGroup, ruleInput, machine } = stage;
  const TargetGroupArn = await createGroup('shop');
  const rule = await elb.createRule(ruleInput(listenerArn, 1, TargetGroupArn));
  const { instanceId, address } = await machine();
  const Targets = [{ Id: address, Port: 30_000 }];
  const states = async () => {
    const { TargetHealthDescriptions = [] } = await elb.describeTargetHealth({ TargetGroupArn });
    return TargetHealthDescriptions.map(({ TargetHealth }) => TargetHealth?.State);
  };
  await elb.registerTargets({ TargetGroupArn, Targets });
  return { ...stage, TargetGroupArn, Targets, instanceId, address, states, ruleArn: given(rule.Rules?.[0]?.RuleArn) };
}

describe('targets of a load balancer', () => {
  it('are healthy after two good checks, and unhealthy after two bad ones', async () => {
    const { lab, states, instanceId } = await withTarget();
    assert.deepEqual(await states(), ['initial']);
    await lab.clock.advance(5_000);
    assert.deepEqual(await states(), ['initial']);
    await lab.clock.advance(5_000);
    assert.deepEqual(await states(), ['healthy']);
    await lab.fleet.setNetwork(instanceId, 'down');
    await lab.clock.advance(5_000);
    assert.deepEqual(await states(), ['healthy']);
    await lab.clock.advance(5_000);
    assert.deepEqual(await states(), ['unhealthy']);
  });

  it("are chosen by the group's algorithm, which a slow start keeps at round robin", async () => {
    const { lab, elb, TargetGroupArn } = await withTarget();
    const set = (Key: string) => (Value: string) =>
      elb.modifyTargetGroupAttributes({ TargetGroupArn, Attributes: [{ Key, Value }] });
    const [setAlgorithm, setSlowStart] = [set('load_balancing.algorithm.type'), set('slow_start.duration_seconds')];
    const around = { directory: '', outside: '', addressOf: () => '' };
    const configuration = () => configurationOf(trafficPlan(lab.region.internals.balancer), around);
    await setSlowStart('30');
    assert.match(String(await codeOf(setAlgorithm('least_outstanding_requests'))), /^InvalidConfigurationRequest/);
    assert.match(configuration(), /balance roundrobin/);
    await setSlowStart('0');
    await setAlgorithm('least_outstanding_requests');
    assert.match(configuration(), /balance leastconn/);
    assert.match(String(await codeOf(setSlowStart('30'))), /^InvalidConfigurationRequest/);
  });

  it('drain for the whole deregistration delay', async () => {
    const { lab, elb, TargetGroupArn, Targets, states } = await withTarget();
    const Attributes = [{ Key: 'deregistration_delay.timeout_seconds', Value: '70' }];
    await elb.modifyTargetGroupAttributes({ TargetGroupArn, Attributes });
    await elb.deregisterTargets({ TargetGroupArn, Targets });
    assert.deepEqual(await states(), ['draining']);
    await lab.clock.advance(69_999);
    assert.deepEqual(await states(), ['draining']);
    await lab.clock.advance(1);
    assert.deepEqual(await states(), []);
  });

  it('begin again when they are registered while they drain', async () => {
    const { lab, elb, TargetGroupArn, Targets, states } = await withTarget();
    await lab.clock.advance(10_000);
    await elb.deregisterTargets({ TargetGroupArn, Targets });
    await elb.registerTargets({ TargetGroupArn, Targets });
    assert.deepEqual(await states(), ['initial']);
    await lab.clock.advance(10_000);
    assert.deepEqual(await states(), ['healthy']);
  });

  it('are unused without a rule', async () => {
    const { elb, ruleArn, states } = await withTarget();
    await elb.deleteRule({ RuleArn: ruleArn });
    assert.deepEqual(await states(), ['unused']);
  });

  it('are unused in a zone in which the balancer has no subnet', async () => {
    const { lab, elb, vpcId, TargetGroupArn, machine, states } = await withTarget();
    const AvailabilityZone = 'us-east-1c';
    const made = await lab.ec2.createSubnet({ VpcId: vpcId, CidrBlock: '10.0.2.0/24', AvailabilityZone });
    const { address } = await machine(given(made.Subnet?.SubnetId));
    await elb.registerTargets({ TargetGroupArn, Targets: [{ Id: address, Port: 30_000 }] });
    await lab.clock.advance(10_000);
    assert.deepEqual(await states(), ['healthy', 'unused']);
  });

  it('must have an address in the VPC', async () => {
    const { elb, TargetGroupArn } = await withTarget();
    const Targets = [{ Id: '192.0.2.1', Port: 80 }];
    assert.equal(await codeOf(elb.registerTargets({ TargetGroupArn, Targets })), 'InvalidTargetException');
  });
});
