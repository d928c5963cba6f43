import type { LaunchRecord, Records } from '../records.ts';

/** The AMI that EC2 has last refused for the launch's IP address or zone, unless a machine has worked there since. */
export function findRefusedImage(launch: LaunchRecord): string | undefined {
  if (launch.refusedImage === true) return launch.request.imageId;
  return launch.confirmedAt === undefined ? launch.earlierRefusedImageId : undefined;
}

/** True if EC2 refused this AMI in the latest attempts for any of the group's fixed IP addresses or zones. */
export function wasImageRefused({ launches }: Pick<Records, 'launches'>, group: string, imageId: string): boolean {
  return [...launches.values()].some((launch) => launch.group === group && findRefusedImage(launch) === imageId);
}
