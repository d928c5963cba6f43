import type { LastKnown } from '../../cluster/last-known.ts';
import { takeWithinBytes } from '../../cluster/stored.ts';
import type { ClusterStatus } from './status.ts';

/**
 * How many bytes of JSON the list of postponed (held) actions may take in the cluster's stored status. The constants
 * below limit the other lists. DynamoDB refuses items above 400 KB, which would fail every run of the controller, and
 * postponed actions with different reasons for a thousand machines come close to that.
 * Source: https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/ServiceQuotas.html (item size)
 */
const HELD_BYTES = 120_000;
const FINDINGS_BYTES = 20_000;
const FAILURES_BYTES = 20_000;
const UNLOGGED_BYTES = 20_000;
const WAITING_BYTES = 80_000;
/**
 * How many bytes of the stored status the instance IDs of the working machines may take. About 2,400 IDs fit. If a
 * machine whose ID doesn't fit is lost, no event reports that.
 */
const MACHINES_BYTES = 50_000;
const LOST_BYTES = 20_000;
const UNPLACED_BYTES = 20_000;
/** How many bytes of the stored status the last known states of services' disks may take. About 120 disks fit. */
const KNOWN_BYTES = 20_000;
/**
 * How many bytes of the stored status the list of machines with full disks may take. About 200 machines fit, and a
 * single one keeps the alarm on.
 */
const MACHINE_DISKS_BYTES = 10_000;

/**
 * Shortens the lists in the cluster's status, so that the status fits into one DynamoDB item. Each list keeps its first
 * entries.
 */
export function storableStatus(status: ClusterStatus): ClusterStatus {
  const { held, waiting, machines, loads, unlogged, failures, known, findings } = status;
  return {
    ...status,
    held: takeWithinBytes(held, HELD_BYTES),
    waiting: takeWithinBytes(waiting, WAITING_BYTES),
    ...(findings && { findings: takeWithinBytes(findings, FINDINGS_BYTES) }),
    ...(failures && { failures: takeWithinBytes(failures, FAILURES_BYTES) }),
    ...(known && { known: truncateLastKnown(known) }),
    ...(unlogged && { unlogged: takeWithinBytes(unlogged, UNLOGGED_BYTES) }),
    ...(machines === undefined
      ? {}
      : {
          machines: {
            inService: takeWithinBytes(machines.inService, MACHINES_BYTES),
            lost: takeWithinBytes(machines.lost, LOST_BYTES),
          },
        }),
    ...(loads && {
      loads: {
        ...loads,
        unplaced: takeWithinBytes(loads.unplaced, UNPLACED_BYTES),
        unreserved: takeWithinBytes(loads.unreserved, UNPLACED_BYTES),
      },
    }),
  };
}

function truncateLastKnown(known: LastKnown): LastKnown {
  const { disks, machineDisks } = known;
  return {
    ...known,
    disks: takeWithinBytes(disks, KNOWN_BYTES),
    ...(machineDisks && { machineDisks: takeWithinBytes(machineDisks, MACHINE_DISKS_BYTES) }),
  };
}
