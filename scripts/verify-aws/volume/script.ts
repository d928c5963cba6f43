import { diskConstraint, diskLabel, wishText } from '../../../lib/cluster/disks/labels.ts';
import { deviceOf } from '../../../lib/services/swarm/specs/mounts.ts';

export const VOLUME = 'verify_data';
const NAME = 'verify-volume';
const DATA = `/var/lib/docker/volumes/${VOLUME}/_data`;

const wish = (home: string, sizeGiB: number) => `${diskLabel(VOLUME)}=${wishText({ volume: VOLUME, home, sizeGiB })}`;
const MOUNT = `source=${VOLUME},target=/data,volume-opt=type=ext4,volume-opt=device=${deviceOf(VOLUME)}`;

/** What the home executes. Simulated machines know these lines (`lab/machines/simulated/shell/script.ts`). */
export const WITH_VOLUME = {
  /** The service as `everswarm deploy` would create it. */
  create: (home: string, sizeGiB: number) => [
    `docker service create --detach --name ${NAME} --label ${wish(home, sizeGiB)} ` +
      `--constraint ${diskConstraint(VOLUME)} --mount ${MOUNT} --stop-grace-period 1s busybox sleep 1000000`,
  ],
  grow: (home: string, sizeGiB: number) => [
    `docker service update --detach --label-add ${wish(home, sizeGiB)} ${NAME}`,
  ],
  remove: [`docker service rm ${NAME}`],
  write: (note: number) => [`mountpoint -q ${DATA} && echo ${note} > ${DATA}/note && sync -f ${DATA}`],
  read: [`mountpoint -q ${DATA} && cat ${DATA}/note`],
} as const;
