import { isDeepStrictEqual } from 'node:util';
import { isMap, isScalar, parseDocument } from 'yaml';
import { ADDRESS_LABELS } from '../../base/names.ts';
import { readCompose } from '../../services/compose/read/read-compose.ts';
import { isNothing, type Tree } from '../../services/compose/values/tree.ts';
import { isPortReachable, type ServiceFacts } from '../../services/compose/visitors/service-facts.ts';
import { SpecError } from '../../spec/error.ts';
import { isObject } from '../../spec/read/is-object.ts';
import { lineEndOf } from './lines.ts';
import { scalar } from './spec-file.ts';
import { insertYaml, type YamlAddition } from './yaml-insert.ts';

export interface NewAddress {
  readonly service: ServiceFacts;
  /** The host, or several hosts with commas between them. */
  readonly host: string;
  /** `host` with the variables that the proxy's routes use, such as `api.${DOMAIN}`. @default `host` */
  readonly hostLabel?: string;
  /** @default all paths */
  readonly path?: string;
  /** Whether the service's port speaks TLS. @default false */
  readonly isHttps?: boolean;
  /** The service's HTTP port inside its container. */
  readonly port: number;
  /** Whether Caddy serves the URL. Caddy reaches the service by name, so it needs no published port. @default false */
  readonly hasCaddy?: boolean;
  /** Whether the service is the project's own Caddy, which takes the machine's ports 80 and 443. @default false */
  readonly isDirect?: boolean;
}

/** A starter Compose file for a project that has none. It builds the Dockerfile, or else runs nginx as an example. */
export function firstComposeFile(dockerfile: string | undefined): string {
  const port = dockerfile === undefined ? '80' : /^\s*EXPOSE\s+(\d+)/im.exec(dockerfile)?.[1];
  const source = dockerfile === undefined ? 'image: nginx # replace it with your own' : 'build: .';
  return `services:\n  web:\n    ${source}\n    ports: ["${port ?? 8080}"] # the port in the container\n`;
}

/**
 * Adds a setting below `x-everswarm`, which `docker compose` ignores, to the text of a Compose file. A list's items join
 * those that the file has.
 * @returns the new text, or `undefined` if the edit would change anything else in the file
 */
export function withSetting(
  text: string,
  setting: readonly [string, string],
  value: string | readonly string[],
): string | undefined {
  const [settings, field] = setting;
  const data = parseComposeData(text);
  if (!isObject(data)) return undefined;
  const items: unknown = Object(data[settings])[field];
  const line = `${field}: ${formatSettingValue(value)}`;
  let changed: string | undefined;
  if (Array.isArray(items)) {
    const add = (before: string | undefined, item: string) =>
      before && insertYaml(before, setting, { item: scalar(item) });
    changed = [value].flat().reduce(add, text);
  } else if (Object.hasOwn(data, settings)) changed = insertYaml(text, [settings], { field: line });
  else changed = withFirstField(text, `${settings}: { ${line} }`);
  const expected = changeAt(data, setting, () => (Array.isArray(items) ? items.concat(value) : value));
  return changed !== undefined && isDeepStrictEqual(parseComposeData(changed), expected) ? changed : undefined;
}

export function formatSettingValue(value: string | readonly string[]): string {
  return typeof value === 'string' ? scalar(value) : `[${value.map(scalar).join(', ')}]`;
}

/** Adds a top-level line such as `x-everswarm /srv/db: volume`. @returns `undefined` if that would change more */
export function withTopLevelLine(text: string, line: string): string | undefined {
  const changed = withFirstField(text, line);
  const expected = { ...Object(parseComposeData(text)), ...Object(parseComposeData(line)) };
  return changed !== undefined && isDeepStrictEqual(parseComposeData(changed), expected) ? changed : undefined;
}

function withFirstField(text: string, field: string): string | undefined {
  const { contents } = parseDocument(text, { logLevel: 'silent', uniqueKeys: false });
  const first = isMap(contents) ? contents.items[0]?.key : undefined;
  if (!isMap(contents) || !isScalar(first)) return undefined;
  const at = first.range[0];
  return text.slice(0, at) + field + (contents.flow ? ', ' : lineEndOf(text)) + text.slice(at);
}

interface Edit {
  /** The keys that lead from the service to the place of the new YAML, such as `deploy` and `labels`. */
  readonly path: readonly string[];
  readonly addition: YamlAddition;
  /**
   * Computes the value that is expected at `path` after the edit, from the parsed value before the edit. The caller
   * parses the edited file and compares it with this expectation, to check that the inserted YAML has changed nothing
   * else.
   */
  add(before: unknown): unknown;
}

const START_FIRST: Edit = {
  path: ['deploy', 'update_config'],
  addition: { field: 'order: start-first' },
  add: (before) => ({ ...Object(before), order: 'start-first' }),
};

/**
 * Whether a service's old and new container can surely run at once, so that `init` may write `order: start-first`.
 * Otherwise `deploy` chooses the update order, because it knows which services have disks.
 */
function canStartFirst({ tree, ports, isBuiltWithoutVolume }: ServiceFacts): boolean {
  // `order: start-first` is only safe for an image that the project builds from a Dockerfile without `VOLUME`. Any
  // other image may declare a volume, and with that update order the volume would get no EBS disk.
  if (!isBuiltWithoutVolume) return false;
  const obstacles = ['volumes', 'volumes_from', 'network_mode', 'mem_reservation', 'deploy'];
  return !obstacles.some((field) => tree.fields.has(field)) && ports.every(({ reach }) => reach !== 'local');
}

function listAddressEdits(address: NewAddress): readonly Edit[] {
  const { service, host, hostLabel = host, path, port, isHttps, hasCaddy, isDirect } = address;
  const label = (name: string, value: string): Edit => ({
    path: ['deploy', 'labels'],
    addition: { field: `${name}: ${scalar(value)}`, item: JSON.stringify(`${name}=${value}`) },
    add: (before) => (Array.isArray(before) ? [...before, `${name}=${value}`] : { ...Object(before), [name]: value }),
  });
  if (isDirect) return [label(ADDRESS_LABELS.host, hostLabel)];
  if (hasCaddy) return [label(ADDRESS_LABELS.host, host), ...(canStartFirst(service) ? [START_FIRST] : [])];
  // The port goes into `expose`, because an entry in `ports` would make Compose open it on the user's computer.
  const expose: Edit = {
    path: ['expose'],
    addition: { item: `"${port}"` },
    add: (before) => [...(Array.isArray(before) ? before : []), `${port}`],
  };
  const isPublished = [...service.published, ...service.loopback].includes(port);
  const hasOthers =
    service.hasOtherPorts || [...service.published, ...service.inner].some((otherPort) => otherPort !== port);
  return [
    ...(isPortReachable(service, port) ? [] : [expose]),
    label(ADDRESS_LABELS.host, hostLabel),
    ...(path ? [label(ADDRESS_LABELS.path, path)] : []),
    ...(isPublished && !hasOthers ? [] : [label(ADDRESS_LABELS.port, `${port}`)]),
    ...(isHttps ? [label(ADDRESS_LABELS.protocol, 'https')] : []),
  ];
}

/**
 * Adds the labels for a service's URL to the text of a Compose file, and leaves the rest of the text unchanged.
 * @returns `undefined` if that would change anything else, e.g. because other services share the same fields
 */
export function withAddress(text: string, address: NewAddress): string | undefined {
  const { name } = address.service;
  let changed: string | undefined = text;
  let expected = parseComposeData(text);
  for (const { path, addition, add } of listAddressEdits(address)) {
    changed &&= insertYaml(changed, ['services', name, ...path], addition);
    expected = changeAt(expected, ['services', name, ...path], add);
  }
  return changed !== undefined && isDeepStrictEqual(parseComposeData(changed), expected) ? changed : undefined;
}

/**
 * The lines that the user must add to a Compose file to give a service a URL. An unknown service or port becomes a
 * placeholder.
 */
export function linesToAdd(address: Pick<NewAddress, 'host'> & Partial<NewAddress>): readonly string[] {
  const { service, host, port } = address;
  const edits =
    service && port
      ? listAddressEdits({ ...address, service, port }).filter((edit) => edit !== START_FIRST)
      : undefined;
  const labels = edits?.flatMap(({ addition }) => addition.field ?? []) ?? [
    `${ADDRESS_LABELS.host}: ${scalar(host)}`,
    `${ADDRESS_LABELS.port}: "<port>"`,
  ];
  const hasPort = edits?.every(({ addition }) => addition.field !== undefined);
  return [
    `  ${service?.name ?? '<service>'}:`,
    ...(hasPort ? [] : [`    expose: ["${port ?? '<port>'}"] # in the container`]),
    '    deploy:',
    '      labels:',
    ...labels.map((label) => `        ${label}`),
  ];
}

/** Parses a Compose file into plain data, without its layout. Returns `undefined` if `deploy` can't read the file. */
export function parseComposeData(text: string): unknown {
  const toPlainData = (tree: Tree): unknown => {
    if (tree.kind === 'text') return isNothing(tree) ? null : tree.text;
    if (tree.kind === 'list') return tree.items.map(toPlainData);
    return Object.fromEntries([...tree.fields].map(([name, value]) => [name, toPlainData(value)]));
  };
  try {
    return toPlainData(readCompose(text, ''));
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}

export function changeAt(value: unknown, [name, ...rest]: readonly string[], change: Edit['add']): unknown {
  if (name === undefined) return change(value);
  const fields = isObject(value) ? value : {};
  return { ...fields, [name]: changeAt(fields[name], rest, change) };
}
