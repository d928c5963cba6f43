import { countElasticIps, readEc2Quota, readRunningTypes } from '../../../aws/account.ts';
import { readTypeSizes } from '../../../aws/ec2/type-sizes.ts';
import { declaredLogicalIds, machineCount, maxMachineCount } from '../../../spec/groups/groups.ts';
import type { AccountCheck, AccountTools, AccountVerdict } from './finding.ts';

/** The code of the quota "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances", counted in vCPUs. */
const VCPUS = 'L-1216C47A';
const ELASTIC_IPS = 'L-0263D0A3';
/**
 * Matches the instance types that count towards EC2's vCPU quota for standard instances. Families such as `dl`, `hpc`
 * and `mac` have their own quotas.
 */
const STANDARD = /^(?:[acdhimrtz]|im|is)\d/;

interface QuotaNeed {
  readonly code: string;
  readonly quota: number;
  readonly used: number;
  /** How much of the quota the first deployment needs. */
  readonly needed: number;
  /**
   * How much of the quota the cluster needs at its peak: with each group at its maximum size, plus the extra machines
   * that run while old machines are replaced.
   */
  readonly most: number;
}

async function readVcpus(tools: AccountTools, types: readonly string[]) {
  const [quota, all] = await Promise.all([readEc2Quota(tools, VCPUS), readRunningTypes(tools)]);
  const running = all.filter((type) => STANDARD.test(type));
  const sizes = await readTypeSizes(tools.ec2, [...running, ...types]);
  return { quota, sizes, used: running.reduce((total, type) => total + (sizes.get(type)?.vcpus ?? 0), 0) };
}

/** How many more machines of one instance type the account's quota of vCPUs allows. */
export interface QuotaRoom {
  readonly machines: number;
  /** The command that asks AWS for a quota that allows three machines. */
  readonly command: string;
}

export async function readQuotaRoom(tools: AccountTools, type: string): Promise<QuotaRoom | undefined> {
  const { quota, used, sizes } = await readVcpus(tools, [type]);
  const vcpus = sizes.get(type)?.vcpus;
  if (!vcpus) return undefined;
  return {
    machines: Math.max(0, Math.floor((quota - used) / vcpus)),
    command: formatQuotaRequest(tools.region, VCPUS, used + 3 * vcpus),
  };
}

function formatQuotaRequest(region: string, code: string, value: number): string {
  return (
    `aws service-quotas request-service-quota-increase --region ${region} ` +
    `--service-code ec2 --quota-code ${code} --desired-value ${value}`
  );
}

export const checkVcpus: AccountCheck = async (spec, tools) => {
  const groups = Object.values(spec.groups).filter(({ instanceType }) => STANDARD.test(instanceType));
  if (groups.length === 0) return undefined;
  const { quota, used, sizes } = await readVcpus(
    tools,
    groups.map(({ instanceType }) => instanceType),
  );
  const sum = (parts: readonly (readonly [string, number])[]): number =>
    parts.reduce((total, [type, count]) => total + count * (sizes.get(type)?.vcpus ?? 0), 0);
  const spare = ({ allocation }: (typeof groups)[number]): number => (allocation.kind === 'size' ? 1 : 0);
  return judgeQuota(tools.region, {
    ...{ code: VCPUS, quota },
    used,
    needed: sum(groups.map((group) => [group.instanceType, machineCount(group)])),
    most: sum(groups.map((group) => [group.instanceType, maxMachineCount(group) + spare(group)])),
  });
};

export const checkElasticIps: AccountCheck = async (spec, tools) => {
  const needed = declaredLogicalIds(spec).length;
  if (needed === 0) return undefined;
  const [quota, used] = await Promise.all([readEc2Quota(tools, ELASTIC_IPS), countElasticIps(tools)]);
  return judgeQuota(tools.region, { code: ELASTIC_IPS, quota, used, needed, most: needed });
};

function judgeQuota(region: string, need: QuotaNeed): AccountVerdict {
  return { ...describeQuota(region, need), quota: { peak: need.most, free: Math.max(0, need.quota - need.used) } };
}

function describeQuota(region: string, { code, quota, used, needed, most }: QuotaNeed): AccountVerdict {
  const free = `${Math.max(0, quota - used)} of ${quota} free`;
  if (used + most <= quota) return { state: 'ok', text: `${needed} needed, ${free}` };
  const command = formatQuotaRequest(region, code, used + most);
  if (used + needed > quota)
    return {
      state: 'problem',
      text: `${needed} needed, but only ${free}. Declare fewer machines in swarm.yaml, or ask for more:`,
      command,
    };
  return { state: 'note', text: `${needed} needed, ${free}. Rollouts and growth need up to ${most}:`, command };
}
