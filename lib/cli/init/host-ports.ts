import { isMap, isScalar, isSeq, parseDocument } from 'yaml';
import { lineEndOf } from './lines.ts';

/** A short entry of `ports` for all addresses. Its published port may be a variable. */
const SHORT_ENTRY = /^(?:0\.0\.0\.0:)?(\d+|\$\w+|\$\{[^{}]*\}):(\d+)(?:\/(tcp|udp))?$/;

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
    if (isScalar(item) && item.range) {
      const [, published = '', target, protocol] = SHORT_ENTRY.exec(item.source ?? '') ?? [];
      if (!targets.includes(Number(target))) return changed;
      const port = published.includes('$') ? JSON.stringify(published) : published;
      const entry = `{ target: ${target}, published: ${port}, ${protocol ? `protocol: ${protocol}, ` : ''}mode: host }`;
      return changed.slice(0, item.range[0]) + entry + changed.slice(item.range[1]);
    }
    const first = isMap(item) ? item.items[0]?.key : undefined;
    if (!isMap(item) || !isScalar(first) || !first.range) return changed;
    if (!targets.includes(Number(item.get('target'))) || item.has('mode')) return changed;
    const [at] = first.range;
    const indent = ' '.repeat(at - changed.lastIndexOf('\n', at) - 1);
    return `${changed.slice(0, at)}mode: host${item.flow ? ', ' : lineEndOf(text) + indent}${changed.slice(at)}`;
  }, text);
}
