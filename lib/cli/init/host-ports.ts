import { isMap, isScalar, isSeq, parseDocument, type Scalar, type YAMLMap } from 'yaml';
import { lineEndOf } from './lines.ts';

/** A short entry of `ports` for all addresses. Its published port may be a variable. */
const SHORT_ENTRY = /^(?:0\.0\.0\.0:|\[(::)\]:)?(\d+|\$\w+|\$\{[^{}]*\}):(\d+)(?:\/(tcp|udp))?$/;

/**
 * Gives a service's ports `mode: host`, which `docker compose` ignores. Without that mode, a proxy in a Swarm sees each
 * request come from a private IP address.
 * @param targets the ports in the container
 */
export function withHostPorts(text: string, service: string, targets: readonly number[]): string {
  const list = parseDocument(text, { logLevel: 'silent', uniqueKeys: false }).getIn(['services', service, 'ports']);
  if (!isSeq(list)) return text;
  // The last entry changes first, so that the positions of the earlier entries stay valid.
  return list.items.reduceRight<string>((changed, item) => {
    if (isScalar(item)) return withLongEntry(changed, item, targets);
    return isMap(item) && targets.includes(Number(item.get('target'))) ? withMode(changed, item) : changed;
  }, text);
}

function withLongEntry(text: string, { source = '', range }: Scalar, targets: readonly number[]): string {
  const [, address, published = '', target, protocol] = SHORT_ENTRY.exec(source) ?? [];
  if (!range || !targets.includes(Number(target))) return text;
  const port = published.includes('$') ? JSON.stringify(published) : published;
  const others = [...(address ? [`host_ip: "${address}"`] : []), ...(protocol ? [`protocol: ${protocol}`] : [])];
  const entry = `{ ${[`target: ${target}`, `published: ${port}`, ...others, 'mode: host'].join(', ')} }`;
  return text.slice(0, range[0]) + entry + text.slice(range[1]);
}

function withMode(text: string, entry: YAMLMap): string {
  const first = entry.items[0]?.key;
  const mode = entry.get('mode', true);
  if (isScalar(mode) && mode.range) return `${text.slice(0, mode.range[0])}host${text.slice(mode.range[1])}`;
  if (!isScalar(first) || !first.range) return text;
  const [at] = first.range;
  const indent = ' '.repeat(at - text.lastIndexOf('\n', at) - 1);
  return `${text.slice(0, at)}mode: host${entry.flow ? ', ' : lineEndOf(text) + indent}${text.slice(at)}`;
}
