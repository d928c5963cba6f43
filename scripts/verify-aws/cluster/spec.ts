import { clusterParameterName } from '../../../lib/base/names.ts';
import { parseSpec } from '../../../lib/spec/parse.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';

export const ZONES = 3;
export const MANAGERS = 3;
export const WORKERS = 1;
/** It has no bucket, because that would outlive the stack. */
const ROLE = 'verify';

/** The smallest cluster on which every repair can be tried. @param generation another one replaces all machines */
export function smallCluster(cluster: string, instanceType: string, generation: string): ClusterSpec {
  const text = `
cluster: ${cluster}
network: { cidr: 10.42.0.0/16, zones: ${ZONES}, subnetMask: 24 }
ingress: {}
volumes: { backup: { hourly: 2 } } # no lock: it would outlive the run
roles:
  ${ROLE}:
    allow: [{ actions: [ssm:GetParameter], resources: ["arn:*:ssm:*:*:parameter${clusterParameterName(cluster)}"] }]
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.42.0.10, 10.42.1.10, 10.42.2.10] }
    backup: { every: 1h, keep: 2 }
    instanceType: ${instanceType}
    initCommands: [echo generation ${generation}]
    update: { healthySeconds: 10 }
  workers:
    flavor: swarm-worker
    allocation: { size: ${WORKERS} }
    instanceType: ${instanceType}
    initCommands: [echo generation ${generation}]
    update: { healthySeconds: 10 }
`;
  return parseSpec(text, 'scripts/verify-aws/cluster/spec.ts');
}
