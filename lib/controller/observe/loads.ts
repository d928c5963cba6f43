import { type _InstanceType, DescribeInstanceTypesCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { isAwsError } from '../../aws/errors.ts';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { LoadsSeen, ResourcesSeen } from '../../cluster/seen/loads-seen.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import { parseLoadReport } from './reports/load-report.ts';

/** The part of a machine's memory that tasks can reserve. The kernel and the firmware keep the rest. */
const USABLE_MEMORY_SHARE = 0.925;

/** Asks a manager how much CPU and memory the services reserve, and EC2 how much new machines would have. */
export class LoadsReader {
  readonly #runner: CommandRunner;
  readonly #ec2: EC2Client;
  /** The CPUs and memory of each instance type. They never change, so EC2 is asked only once. */
  readonly #types = new Map<string, ResourcesSeen>();

  constructor(tools: { readonly runner: CommandRunner; readonly ec2: EC2Client }) {
    this.#runner = tools.runner;
    this.#ec2 = tools.ec2;
  }

  async read(via: string, instanceTypes: readonly string[], signal?: AbortSignal): Promise<Sighting<LoadsSeen>> {
    const [outcomes] = await Promise.all([
      this.#runner.run({ document: 'loads', instanceIds: [via], parameters: {}, signal }),
      this.#readTypeSizes(instanceTypes.filter((type) => !this.#types.has(type))),
    ]);
    const outcome = outcomes.get(via);
    const report = outcome?.kind === 'finished' ? parseLoadReport(outcome.stdout, via) : undefined;
    if (report === undefined) return { seen: false, reason: `${via} does not list the services` };
    return { seen: true, value: { ...report, types: this.#types } };
  }

  /** Asks EC2 about instance types. If EC2 doesn't answer, a type's size is known only from existing machines. */
  async #readTypeSizes(types: readonly string[]): Promise<void> {
    if (types.length === 0) return;
    try {
      const command = new DescribeInstanceTypesCommand({ InstanceTypes: types as _InstanceType[] });
      for (const { InstanceType, VCpuInfo, MemoryInfo } of (await this.#ec2.send(command)).InstanceTypes ?? []) {
        const cpus = VCpuInfo?.DefaultVCpus;
        const memory = MemoryInfo?.SizeInMiB;
        if (InstanceType === undefined || cpus === undefined || memory === undefined) continue;
        this.#types.set(InstanceType, { cpus: cpus * 1000, memoryMiB: Math.floor(memory * USABLE_MEMORY_SHARE) });
      }
    } catch (error) {
      if (!isAwsError(error)) throw error;
    }
  }
}
