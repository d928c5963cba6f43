import { EC2Client } from '@aws-sdk/client-ec2';
import type { Region } from '../region.ts';
import type { PolicyRegion } from './run-schedule.ts';
import { createLifecycleManager, type LifecycleManager } from './service.ts';

/** Credentials of a run are valid for an hour. */
const CREDENTIALS_MS = 3_600_000;

/** Creates the Data Lifecycle Manager of a region. It calls EC2 with the permissions of each policy's role. */
export function connectLifecycleManager(
  region: Region,
  background: (what: string, work: Promise<void>) => void,
): LifecycleManager {
  return createLifecycleManager(region.context, {
    regionsFor: (roleArn) => ({
      home: withRole(region, roleArn),
      regionNamed(name) {
        const other = region.regions.get(name);
        return other && withRole(other, roleArn);
      },
    }),
    background,
  });
}

function withRole(region: Region, roleArn: string): PolicyRegion {
  const { snapshots, snapshotsBeingMade } = region.internals.ec2;
  const role = roleArn.slice(roleArn.lastIndexOf('/') + 1);
  return {
    client() {
      const credentials = region.credentials.issue({ kind: 'function', name: 'dlm', role }, CREDENTIALS_MS);
      return new EC2Client({ region: region.context.region, credentials, requestHandler: region.requestHandler() });
    },
    mark: (id, key, value) => snapshots.get(id)?.tags.set(key, value),
    completion: async (id) => await snapshotsBeingMade.get(id),
  };
}
