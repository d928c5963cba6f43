import { type EC2Client, type _InstanceType as InstanceType, paginateDescribeInstanceTypes } from '@aws-sdk/client-ec2';
import { batchesOf } from '../calls/in-batches.ts';

interface InstanceTypeSize {
  readonly vcpus: number;
  readonly memoryGiB: number;
}

/** One request names at most so many types. */
const MOST_TYPES = 100;

/** @throws AWS's errors */
export async function readTypeSizes(
  client: EC2Client,
  types: readonly string[],
): Promise<ReadonlyMap<string, InstanceTypeSize>> {
  const all = [...new Set(types)] as InstanceType[];
  const sizes = new Map<string, InstanceTypeSize>();
  for (const batch of batchesOf(all, MOST_TYPES)) {
    const pages = paginateDescribeInstanceTypes({ client }, { InstanceTypes: batch });
    for await (const { InstanceTypes = [] } of pages) {
      for (const { InstanceType = '', VCpuInfo, MemoryInfo } of InstanceTypes) {
        sizes.set(InstanceType, { vcpus: VCpuInfo?.DefaultVCpus ?? 0, memoryGiB: (MemoryInfo?.SizeInMiB ?? 0) / 1024 });
      }
    }
  }
  return sizes;
}
