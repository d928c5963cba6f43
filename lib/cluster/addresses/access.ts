import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../base/names.ts';
import { clearHostBits, formatCidr, isCanonical, parseCidr } from '../../spec/settings/cidr.ts';
import type { AddressedService } from '../seen/services-seen.ts';
import { KEY_PATTERN } from './key-page.ts';
import type { PrivateAccess } from './service-address.ts';

type Labels = AddressedService['labels'];
export type ReportLabel = (place: string, value: string, found: string, remedy: string) => void;

const KEY = new RegExp(`^${KEY_PATTERN}$`);
const RANGE_ADVICE = 'an IPv4 address or range such as 203.0.113.0/24';

/** True if the service has any label that restricts who may open its URL. Even an empty one keeps the public out. */
export function hasPrivateLabels({ privateHost, key, allow }: Labels): boolean {
  return (privateHost ?? key ?? allow) !== undefined;
}

export function chooseHostLabel({ access }: { readonly access?: PrivateAccess }): string {
  return access === undefined ? ADDRESS_LABELS.host : PRIVATE_LABELS.privateHost;
}

/**
 * Reads from its labels whom a private service admits. The reported problems never contain the key.
 * @returns `undefined` if a label has any mistake
 */
export function readPrivateAccess(labels: Labels, report: ReportLabel = () => {}): PrivateAccess | undefined {
  let isValid = true;
  const refuse: ReportLabel = (...problem) => {
    isValid = false;
    report(...problem);
  };
  const { privateHost, key, allow } = PRIVATE_LABELS;
  if (labels.privateHost === undefined || labels.host !== '') {
    const remedy = `${privateHost} in its place`;
    refuse(ADDRESS_LABELS.host, labels.host, 'is public, but the service has labels of a private host', remedy);
  } else if ((labels.key ?? labels.allow) === undefined) {
    refuse(privateHost, labels.privateHost, 'admits no request', `the label ${key}, ${allow}, or both`);
  }
  const access = {
    key: labels.key === undefined ? undefined : readKey(labels.key, refuse),
    ranges: labels.allow === undefined ? [] : readRanges(labels.allow, refuse),
  };
  return isValid ? access : undefined;
}

function readKey(label: string, refuse: ReportLabel): string {
  const key = label.trim().toLowerCase();
  const found = key === '' ? 'is empty' : 'is not 32 to 64 hexadecimal digits';
  if (!KEY.test(key)) refuse(PRIVATE_LABELS.key, '', found, 'a variable with the output of `openssl rand -hex 16`');
  return key;
}

function readRanges(label: string, refuse: ReportLabel): readonly string[] {
  const ranges = label.split(',').map((entry) => {
    const text = entry.trim();
    const range = text.includes('/') ? text : `${text}/32`;
    if (text !== '') checkRange(text, range, refuse);
    else refuse(PRIVATE_LABELS.allow, '', label.includes(',') ? 'has an empty entry' : 'is empty', RANGE_ADVICE);
    return range;
  });
  return [...new Set(ranges)];
}

/** Refuses an entry of the allow list that is no usable range. `range` is the typed `text` with a prefix length. */
function checkRange(text: string, range: string, refuse: ReportLabel): void {
  const place = PRIVATE_LABELS.allow;
  const cidr = parseCidr(range);
  if (KEY.test(text.toLowerCase())) {
    refuse(place, '', 'has a key', `the label ${PRIVATE_LABELS.key} for it`);
  } else if (cidr === undefined || range === '255.255.255.255/32') {
    // The load balancer has no IPv6 address, and AWS refuses the broadcast address.
    refuse(place, text, 'is not an IPv4 range', RANGE_ADVICE);
  } else if (cidr.prefix === 0) {
    refuse(place, text, 'admits everybody', RANGE_ADVICE);
  } else if (!isCanonical(cidr)) {
    refuse(place, text, 'is not the start of its range', formatCidr(clearHostBits(cidr)));
  }
}

/**
 * Lists the published ports of all other private services. A service must not be routed to such a port, because Swarm
 * reuses a free port while an old load balancer rule may still lead there.
 */
export function listBarredPorts(services: readonly AddressedService[], serviceId: string): readonly number[] {
  const others = services.filter(({ id, labels }) => id !== serviceId && hasPrivateLabels(labels));
  return others.flatMap(({ ports }) => ports.map(({ published }) => published));
}
