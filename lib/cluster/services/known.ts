import { compareText } from '../../base/text/text-order.ts';
import type { Cluster } from '../cluster.ts';
import { volumesByService } from '../disks/volume-use.ts';
import type { ServiceList } from '../seen/service-list.ts';
import { fitting } from '../stored.ts';
import type { KnownServices } from './records.ts';

/** Each pass reads the record, so the list stays small: about 100 services. */
const MOST_BYTES = 10_000;
/** An unchanged list gets a new time after these milliseconds. */
const RENEWED_AFTER = 5 * 60_000;

/** What to remember of this list. @returns the stored object itself if nothing is worth a write */
export function knownServices(cluster: Cluster, list: ServiceList, now: number): KnownServices | undefined {
  const before = cluster.records.watch?.known;
  const earlier = new Map(before?.services.map((one) => [one.name, one]));
  const addresses = cluster.serviceAddresses?.addresses;
  const volumes = volumesByService(cluster);
  const all = list.services
    .filter(({ follows, wanted }) => follows !== 'clock' && wanted > 0)
    .map(({ name, running, wanted, visits }) => {
      const address = addresses ? addresses.find(({ service }) => service === name) : earlier.get(name)?.address;
      const own = volumes ? volumes.get(name) : earlier.get(name)?.volumes;
      return {
        name,
        running,
        wanted,
        address: address && { hosts: address.hosts, path: address.path },
        volumes: own ?? [],
        ...(visits && { sites: visits.map(({ url }) => url) }),
      };
    })
    .sort((a, b) => Number(!(a.address ?? a.sites)) - Number(!(b.address ?? b.sites)) || compareText(a.name, b.name));
  const services = fitting(all, MOST_BYTES);
  if (services.length === 0) return undefined;
  const isSame = JSON.stringify(services) === JSON.stringify(before?.services);
  return before !== undefined && isSame && now - before.at < RENEWED_AFTER ? before : { at: now, services };
}
