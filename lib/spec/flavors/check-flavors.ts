import { createHash } from 'node:crypto';
import { suggest } from '../../base/text/suggest.ts';
import type { SpecProblems } from '../read/problems.ts';
import type { ClusterSpec, GroupSpec } from '../spec.ts';
import { checkTemplates } from './check-templates.ts';
import type { LoadedFlavor } from './located-template.ts';
import { type FlavorSoftware, FlavorTemplateError, renderAllFlavors, renderFlavors } from './render-flavors.ts';
import { hasSecret } from './secret-references.ts';

/**
 * The maximum size of the files that flavors (the user's own software folders) put on a machine. Their templates are
 * stored in one DynamoDB item, and the filled-in files in another item for each launch. DynamoDB allows 400 KB for each
 * item.
 */
const MAX_FILES_KIB = 64;

/**
 * A placeholder for a machine's fixed IP address (logical ID) that no machine has. Templates that are filled in for
 * this address show what all machines of a group share.
 */
const NO_MACHINE = '0.0.0.0';

/**
 * Fills in all templates of the groups' own software (flavors) once, so that mistakes are found before the first
 * launch, and adds each group's `softwareHash`.
 * @param loaded the flavors of each group, if they were just read from their folders
 */
export function withSoftware(
  spec: ClusterSpec,
  problems: SpecProblems,
  loaded: ReadonlyMap<string, readonly LoadedFlavor[]> = new Map(),
): ClusterSpec {
  const groups = Object.entries(spec.groups).map(([name, group]): [string, GroupSpec] => {
    checkParameters(name, group, problems);
    if (group.flavors.length === 0) return [name, group];
    const flavors = loaded.get(name) ?? [];
    const before = problems.all.length;
    checkTemplates(spec, name, flavors, problems);
    if (problems.all.length > before) return [name, group];
    return [name, { ...group, softwareHash: checkAndHashSoftware(spec, name, flavors, problems) }];
  });
  return { ...spec, groups: Object.fromEntries(groups) };
}

/** Hashes what all machines of a group get from its flavors. @throws FlavorTemplateError */
export function hashSoftware(spec: ClusterSpec, name: string): string {
  const shared = renderFlavors(
    spec,
    name,
    spec.groups[name]?.allocation.kind === 'logicalIds' ? NO_MACHINE : undefined,
  );
  return createHash('sha256').update(JSON.stringify(shared)).digest('hex').slice(0, 12);
}

function checkAndHashSoftware(
  spec: ClusterSpec,
  name: string,
  loaded: readonly LoadedFlavor[],
  problems: SpecProblems,
): string {
  const path = ['groups', name, 'flavor'];
  const { softwareHash } = spec.groups[name] as GroupSpec;
  try {
    const all = renderAllFlavors(spec, name);
    for (const software of all) checkSoftware(software, path, { loaded, problems });
    return hashSoftware(spec, name);
  } catch (error) {
    if (!(error instanceof FlavorTemplateError)) throw error;
    problems.add(
      path,
      undefined,
      `can't be filled in: ${error.message}`,
      'the names that `everswarm cluster metadata` prints',
    );
    return softwareHash;
  }
}

interface SoftwareCheckContext {
  readonly loaded: readonly LoadedFlavor[];
  readonly problems: SpecProblems;
}

function checkSoftware(
  { files, ...commands }: FlavorSoftware,
  path: readonly string[],
  { loaded, problems }: SoftwareCheckContext,
): void {
  const templates = loaded.flatMap((flavor) => flavor.templates);
  const fileAt = (name: string | undefined) =>
    templates.findLast((template) => template.kind === 'file' && template.name === name);
  const exposed = files.find(({ mode, content }) => !mode.endsWith('0') && hasSecret(content));
  if (exposed !== undefined) {
    const found = `writes a secret to ${exposed.path}, which every user can read`;
    const remedy = '`{ template: …, mode: "0600" }` for this file';
    problems.add(path, undefined, found, remedy, fileAt(exposed.path)?.declared);
  }
  for (const kind of ['setup', 'start', 'health'] as const) {
    const index = commands[kind].findIndex(hasSecret);
    if (index === -1) continue;
    const position = templates.filter((template) => template.kind === kind)[index]?.declared;
    problems.add(
      path,
      undefined,
      'has a secret in a command',
      'a file with the secret that the command reads',
      position,
    );
  }
  const paths = files.map((file) => file.path);
  const duplicatePath = paths.find((filePath, index) => paths.indexOf(filePath) !== index);
  if (duplicatePath !== undefined) {
    problems.add(path, undefined, `writes ${duplicatePath} twice`, 'each file once', fileAt(duplicatePath)?.declared);
  }
  const kib = Math.ceil(files.reduce((sum, { content }) => sum + Buffer.byteLength(content), 0) / 1024);
  if (kib > MAX_FILES_KIB) {
    const remedy = `at most ${MAX_FILES_KIB} KiB. Download larger files in a setup command, and check their hash`;
    problems.add(path, undefined, `writes files of ${kib} KiB`, remedy);
  }
}

function checkParameters(name: string, { flavors, parameters }: GroupSpec, problems: SpecProblems): void {
  const parameterNames = [...new Set(flavors.flatMap((flavor) => Object.keys(flavor.parameters)))];
  for (const parameter of Object.keys(parameters).filter((key) => !parameterNames.includes(key))) {
    const suggestion = suggest(parameter, parameterNames);
    const hint = suggestion === undefined ? '' : ` (did you mean \`${suggestion}\`?)`;
    const found = `is not a parameter of the group's flavor${hint}`;
    problems.add(
      ['groups', name, 'parameters', parameter],
      undefined,
      found,
      parameterNames.join(', ') || 'a flavor that has parameters',
    );
  }
}
