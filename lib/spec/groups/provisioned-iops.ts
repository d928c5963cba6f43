/**
 * EC2 refuses io1 and io2 volumes without a number of IOPS. This asks for 3000, as gp3 has, within the limits of the
 * type: at least 100, at most 50 per GiB (https://docs.aws.amazon.com/ebs/latest/userguide/provisioned-iops.html).
 */
export function provisionedIops(volume: { readonly sizeGiB?: number | undefined; readonly type: string }): {
  Iops?: number;
} {
  const { sizeGiB, type } = volume;
  if (sizeGiB === undefined || (type !== 'io1' && type !== 'io2')) return {};
  return { Iops: Math.max(100, Math.min(3000, 50 * sizeGiB)) };
}
