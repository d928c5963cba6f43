import type { ComposeProblems } from '../problems.ts';
import { splitMount } from '../values/mount-entry.ts';
import { fieldsOf, isNothing, itemsOf, type Tree, type TreeFields, type TreePath, textOf } from '../values/tree.ts';

/** Reports what a service uses, but no file declares: networks, volumes, secrets and configs. Also a missing image. */
export function checkReferences(tree: TreeFields, problems: ComposeProblems): void {
  const names = (section: string): ReadonlySet<string> => new Set(fieldsOf(tree.fields.get(section)).keys());
  const networks = names('networks');
  const volumes = names('volumes');
  const objects = { secrets: names('secrets'), configs: names('configs') };
  for (const [name, service] of fieldsOf(tree.fields.get('services'))) {
    const path = ['services', name];
    if (service.kind !== 'fields') {
      problems.add(service.place, path, undefined, 'is not a service', 'a mapping with at least `image`');
      continue;
    }
    const { fields, place } = service;
    if (isNothing(fields.get('image')) || textOf(fields.get('image')) === '') {
      const remedy = '`image`, or `build` with the folder of a Dockerfile';
      problems.add(place, path, undefined, 'has no image', remedy);
    }
    checkNetworks({ fields, path }, networks, problems);
    checkObjects({ fields, path }, objects, problems);
    for (const [index, mount] of itemsOf(fields.get('volumes')).entries()) {
      checkMount(mount, [...path, 'volumes', index], volumes, problems);
    }
  }
}

interface ServiceEntry extends Pick<TreeFields, 'fields'> {
  readonly path: TreePath;
}

function checkNetworks({ fields, path }: ServiceEntry, networks: ReadonlySet<string>, problems: ComposeProblems): void {
  for (const [key, network, { place: at }] of listNetworks(fields.get('networks'))) {
    if (networks.has(network) || network === 'default' || network === '') continue;
    problems.add(
      at,
      [...path, 'networks', key],
      network,
      'is not a network of this file',
      adviseDeclaration('networks', network),
    );
  }
}

function checkObjects(
  { fields, path }: ServiceEntry,
  objects: Readonly<Record<'secrets' | 'configs', ReadonlySet<string>>>,
  problems: ComposeProblems,
): void {
  for (const section of ['secrets', 'configs'] as const) {
    for (const [index, entry] of itemsOf(fields.get(section)).entries()) {
      const source = textOf(entry.kind === 'fields' ? entry.fields.get('source') : entry);
      if (source === undefined || objects[section].has(source)) continue;
      const found = `is not a ${section.slice(0, -1)} of this file`;
      problems.add(entry.place, [...path, section, index], source, found, adviseDeclaration(section, source));
    }
  }
}

function adviseDeclaration(section: string, name: string): string {
  return `\`${name}:\` below the top-level \`${section}\``;
}

/** Lists the networks of a service, each with its key or index in the file, its name and its value. */
function listNetworks(networks: Tree | undefined): readonly (readonly [string | number, string, Tree])[] {
  if (networks?.kind === 'fields') return [...networks.fields].map(([name, value]) => [name, name, value]);
  return itemsOf(networks).map((item, index) => [index, textOf(item) ?? '', item]);
}

function checkMount(mount: Tree, path: TreePath, volumes: ReadonlySet<string>, problems: ComposeProblems): void {
  const type = textOf(fieldsOf(mount).get('type'));
  const source = mount.kind === 'fields' ? textOf(mount.fields.get('source')) : splitMount(textOf(mount) ?? '').source;
  if (source === undefined || source === '' || (type !== undefined && type !== 'bind' && type !== 'volume')) return;
  const isPath = type === undefined ? /^([./~]|[A-Za-z]:|\\\\)/.test(source) : type === 'bind';
  if (!isPath && !volumes.has(source)) {
    problems.add(mount.place, path, source, 'is not a volume of this file', adviseDeclaration('volumes', source));
  }
}
