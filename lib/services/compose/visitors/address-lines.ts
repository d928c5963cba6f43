import { ADDRESS_LABELS } from '../../../base/names.ts';
import { publishedTargets } from '../ports.ts';
import { isPublicHost } from '../proxies/route.ts';
import { selectAcceptedHosts } from './accepted-hosts.ts';
import { describeLostFeatures } from './lost-features.ts';
import { isLabelPath, type ProposedAddress } from './proposed-address.ts';

/**
 * Writes the lines of a Compose file that give these services URLs. Lines that would drop a password or an IP list, or
 * open a service that is not for visitors, are commented out.
 */
export function writeHostLabelLines(addresses: readonly ProposedAddress[]): readonly string[] {
  const losses = describeLostFeatures(addresses.flatMap(({ features }) => features));
  const lines = [...addresses.flatMap(writeServiceLines), ...losses.flatMap(writeComment)];
  return ['services:', ...lines.map((line) => `  ${line}`)];
}

/** Breaks a text into short comment lines, so that the lines stay valid YAML when the user copies them. */
function writeComment(text: string): readonly string[] {
  return (text.match(/\S.{0,89}(?= |$)|\S+/g) ?? []).map((line) => `# ${line}`);
}

function writeServiceLines(address: ProposedAddress): readonly string[] {
  const { service, protocol, privateKind, restrictions, rewrites, extras, missed } = address;
  const { name } = service;
  if (!/^https?$/.test(protocol)) return [`# ${name} speaks no HTTP, so it needs a web server in front.`];
  const risk =
    restrictions.length > 0 ? `without ${restrictions.join(', and ')}` : privateKind && `although it is ${privateKind}`;
  const lines = writeServiceEntry(address);
  const leftOut = missed.map((route) => JSON.stringify(route)).join(', ');
  return [
    ...(risk ? [`# These lines would open ${name} to everybody, ${risk}:`] : []),
    ...(risk ? lines.map((line) => `# ${line}`) : lines),
    ...(rewrites.length > 0 ? [`  # ${name} then gets the whole path, without ${rewrites.join(', ')}.`] : []),
    ...(extras.length > 0 ? [`  # ${name} then does without ${extras.join(', ')}.`] : []),
    ...(leftOut ? [`  # These labels allow one port and one path, so they leave out ${leftOut}.`] : []),
  ];
}

function writeServiceEntry({ service, hosts, path, port: declared, protocol }: ProposedAddress): readonly string[] {
  const known = declared ?? [...service.inner, ...service.published].toSorted((a, b) => a - b)[0];
  const port = known ?? 80;
  const published = publishedTargets(service.tree, ['ingress']);
  const isForAll = hosts.length === 0 && path !== '';
  const accepted = selectAcceptedHosts(service.name, hosts.filter(isPublicHost), isLabelPath(path) ? path : '');
  const host = isForAll ? '*' : accepted.hosts.join(', ');
  const labels = [
    `${ADDRESS_LABELS.host}: "${host || makeExampleHost(service.name, hosts[0])}"`,
    ...(path !== '' && isLabelPath(path) ? [`${ADDRESS_LABELS.path}: "${path}"`] : []),
    ...(published.some((one) => one !== port) ? [`${ADDRESS_LABELS.port}: "${port}"`] : []),
    ...(protocol === 'https' ? [`${ADDRESS_LABELS.protocol}: https`] : []),
  ];
  const why = hosts.length > 0 ? '; the present one is not public' : '';
  return [
    `${service.name}:`,
    ...(published.includes(port) ? [] : [`  ports: ["${port}"]${known ? '' : ' # or the port on which it listens'}`]),
    `  deploy: { labels: { ${labels.join(', ')} } }${host ? '' : ` # write your own host${why}`}`,
    ...accepted.notes.flatMap(writeComment).map((line) => `  ${line}`),
  ];
}

/** Makes a host name for advice: `shop.example.com` from `shop.localhost`, or else from the service `shop`. */
export function makeExampleHost(service: string, local?: string): string {
  const first = local === undefined ? service : (/^[a-z][\w-]*(?=\.)/i.exec(local)?.[0] ?? 'www');
  return `${first.replaceAll('_', '-')}.example.com`;
}
