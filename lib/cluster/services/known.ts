import { compareText } from '../../base/text/text-order.ts';
import { MINUTE } from '../../base/time.ts';
import type { Cluster } from '../cluster.ts';
import { volumesByService } from '../disks/volume-use.ts';
import type { ServiceList } from '../seen/service-list.ts';
import { takeWithinBytes } from '../stored.ts';
import type { KnownServices } from './records.ts';

/**
 * How many bytes the stored list of services may take. The dashboard and the commands show that list while no manager
 * answers. About 100 services fit. The list must stay small, because every run of the controller reads it.
 */
const MAX_BYTES = 10_000;
/** How often an unchanged list of services is stored again with a new time. */
const RENEW_INTERVAL = 5 * MINUTE;

/**
 * Builds the list of services that views show while no manager answers. Returns the stored object itself if nothing is
 * worth a write.
 */
export function updateKnownServices(cluster: Cluster, list: ServiceList, now: number): KnownServices | undefined {
  const before = cluster.records.watch?.known;
  const previousByName = new Map(before?.services.map((entry) => [entry.name, entry]));
  const addresses = cluster.serviceAddresses?.addresses;
  const volumes = volumesByService(cluster);
  const entries = list.services
    .filter(({ follows, wanted }) => follows !== 'clock' && wanted > 0)
    .map(({ name, running, wanted, visits }) => {
      const address = addresses ? addresses.find(({ service }) => service === name) : previousByName.get(name)?.address;
      const serviceVolumes = volumes ? volumes.get(name) : previousByName.get(name)?.volumes;
      return {
        name,
        running,
        wanted,
        address: address && { hosts: address.hosts, path: address.path },
        volumes: serviceVolumes ?? [],
        ...(visits && { sites: visits.map(({ url }) => url) }),
      };
    })
    .sort((a, b) => Number(!(a.address ?? a.sites)) - Number(!(b.address ?? b.sites)) || compareText(a.name, b.name));
  const services = takeWithinBytes(entries, MAX_BYTES);
  if (services.length === 0) return undefined;
  const isSame = JSON.stringify(services) === JSON.stringify(before?.services);
  return before !== undefined && isSame && now - before.at < RENEW_INTERVAL ? before : { at: now, services };
}
