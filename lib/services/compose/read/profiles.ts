import { EVERSWARM_PROFILE } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import type { LocalFiles } from '../local-files.ts';
import { splitMount } from '../values/mount-entry.ts';
import {
  fieldAt,
  fieldsOf,
  filterFields,
  itemsOf,
  mapServices,
  servicesOfTree,
  type Tree,
  type TreeFields,
  textOf,
  textsOf,
  withFields,
} from '../values/tree.ts';
import { asFields } from './merge.ts';

const SECTIONS = ['networks', 'volumes', 'secrets', 'configs', 'models'] as const;

/**
 * Applies Compose's `profiles`: it removes the services whose profiles aren't chosen, and the networks, volumes,
 * secrets and configs that only those services use.
 * @param chosen the chosen profiles; `*` stands for all
 */
export function withProfiles(
  tree: TreeFields,
  chosen: readonly string[],
  { notes, problems }: Pick<LocalFiles, 'notes' | 'problems'>,
): TreeFields {
  const all = servicesOfTree(tree);
  const profilesOf = (service: TreeFields): readonly string[] => textsOf(service.fields.get('profiles'));
  const isActive = ([, service]: readonly [string, TreeFields]): boolean => {
    const serviceProfiles = profilesOf(service);
    return (
      serviceProfiles.length === 0 ||
      chosen.includes('*') ||
      serviceProfiles.some((one) => one === EVERSWARM_PROFILE || chosen.includes(one))
    );
  };
  const active = all.filter(isActive);
  const inactive = new Map(all.filter((one) => !isActive(one)));
  const declared = new Set(all.flatMap(([, service]) => profilesOf(service)));
  const unknownProfiles = chosen.filter((profile) => profile !== '*' && !declared.has(profile));
  if (unknownProfiles.length > 0 && declared.size > 0) {
    notes.push(`no service has the profile ${shortList(unknownProfiles)}; the files have ${[...declared].join(', ')}`);
  }
  if (inactive.size > 0) {
    const others = [...new Set([...inactive.values()].flatMap(profilesOf))];
    notes.push(`not deployed without --compose-profile ${others.join(' or ')}: ${shortList([...inactive.keys()])}`);
  }
  const services = tree.fields.get('services');
  if (services?.kind !== 'fields') return tree;
  if (active.length === 0 && inactive.size > 0) {
    const remedy = `--compose-profile or COMPOSE_PROFILES with one of: ${[...declared].join(', ')}`;
    problems.add(services.place, ['services'], undefined, 'has no service without a profile', remedy);
  }
  for (const [name, service] of active) {
    const dependsOn = service.fields.get('depends_on');
    for (const [other, need] of fieldsOf(dependsOn && asFields(dependsOn))) {
      if (!inactive.has(other) || /^false$/i.test(textOf(fieldAt(need, 'required')) ?? '')) continue;
      const remedy = `--compose-profile ${textsOf(inactive.get(other)?.fields.get('profiles'))[0]}, or \`required: false\``;
      const found = 'is a service that its profile leaves out';
      problems.add(need.place, ['services', name, 'depends_on', other], undefined, found, remedy);
    }
  }
  const remaining = withoutServices(tree, new Set(inactive.keys()));
  return mapServices(remaining, (service) => withFields(service, { profiles: undefined }));
}

/** Removes services, what only they use, such as volumes, and their entries in the others' `depends_on`. */
export function withoutServices(tree: TreeFields, names: ReadonlySet<string>): TreeFields {
  const services = tree.fields.get('services');
  if (services?.kind !== 'fields') return tree;
  const { kept = [], removed = [] } = Object.groupBy(servicesOfTree(tree), ([name]) =>
    names.has(name) ? 'removed' : 'kept',
  );
  let remaining = withFields(tree, { services: filterFields(services, (name) => !names.has(name)) });
  for (const section of SECTIONS) {
    const entries = tree.fields.get(section);
    if (entries?.kind !== 'fields') continue;
    const [usedByKept, usedByRemoved] = [kept, removed].map(
      (some) => new Set(some.flatMap(([, one]) => listReferencedNames(one, section))),
    );
    remaining = withFields(remaining, {
      [section]: filterFields(entries, (name) => usedByKept?.has(name) || !usedByRemoved?.has(name)),
    });
  }
  return mapServices(remaining, (service) => {
    const dependsOn = service.fields.get('depends_on');
    const needs = dependsOn && asFields(dependsOn);
    if (needs === undefined || ![...needs.fields.keys()].some((other) => names.has(other))) return service;
    return withFields(service, { depends_on: filterFields(needs, (other) => !names.has(other)) });
  });
}

/** The names in a top-level section that a service refers to. */
function listReferencedNames(service: TreeFields, section: (typeof SECTIONS)[number]): readonly string[] {
  const parseSourceName = (entry: Tree): string => {
    if (entry.kind === 'fields') return textOf(entry.fields.get('source')) ?? '';
    return (section === 'volumes' ? splitMount(textOf(entry) ?? '').source : textOf(entry)) ?? '';
  };
  return [service.fields.get(section), fieldAt(service, 'build', section)].flatMap((entries) => [
    ...fieldsOf(entries).keys(),
    ...itemsOf(entries).map(parseSourceName),
  ]);
}
