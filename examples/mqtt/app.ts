import { readFileSync } from 'node:fs';
import { App, CfnOutput, Duration, Stack } from 'aws-cdk-lib';
import { Peer, Port, SecurityGroup } from 'aws-cdk-lib/aws-ec2';
import { NetworkLoadBalancer } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import { IpTarget } from 'aws-cdk-lib/aws-elasticloadbalancingv2-targets';
import { addOutputs, declaredLogicalIds, parseSpec, SelfHealingSwarm } from 'everswarm';

const MQTT = 1883;

const stack = new Stack(new App(), 'Devices', { suppressTemplateIndentation: true });
const spec = parseSpec(readFileSync('swarm.yaml', 'utf8'));
const swarm = new SelfHealingSwarm(stack, 'Swarm', { spec });
addOutputs(stack, swarm);

const clients = new SecurityGroup(stack, 'Clients', { vpc: swarm.vpc, description: 'Reached by the devices' });
clients.addIngressRule(Peer.ipv4('203.0.113.0/24'), Port.tcp(MQTT), 'The network of the devices');
swarm.connections.allowFrom(clients, Port.tcp(MQTT), 'The broker, from its load balancer');

const balancer = new NetworkLoadBalancer(stack, 'Balancer', {
  vpc: swarm.vpc,
  vpcSubnets: { subnets: [...swarm.subnets] },
  securityGroups: [clients],
  internetFacing: true,
  crossZoneEnabled: true, // while a manager is replaced, the others also serve its zone
});
balancer.addListener('Mqtt', { port: MQTT }).addTargets('Managers', {
  port: MQTT,
  // The managers keep their addresses, and each machine of a Swarm answers on a published port.
  targets: declaredLogicalIds(spec).map(({ logicalId }) => new IpTarget(logicalId)),
  healthCheck: { interval: Duration.seconds(5), healthyThresholdCount: 2, unhealthyThresholdCount: 2 },
});
new CfnOutput(stack, 'Broker', { value: `${balancer.loadBalancerDnsName}:${MQTT}` });
