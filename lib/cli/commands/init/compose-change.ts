import { isAbsolute, relative, resolve } from 'node:path';
import type { TextsByPath } from '../../../services/commands/init/survey-project.ts';
import { STACK_SETTING, stackLine } from '../../../services/compose/read/stack-name.ts';
import { fieldAt, itemsOf } from '../../../services/compose/values/tree.ts';
import { isPortReachable, type ServiceFacts } from '../../../services/compose/visitors/service-facts.ts';
import { withCaddy } from '../../init/caddy.ts';
import { linesToAdd, type NewAddress, withAddress, withSetting } from '../../init/compose-file.ts';
import type { ProjectFolder } from '../../init/folder.ts';
import { withHostPorts } from '../../init/host-ports.ts';
import { InitError } from '../../init/init-error.ts';
import type { ProjectFileChange } from '../../init/project-files.ts';
import type { ComposeProject } from './compose-project.ts';
import { giveServerFoldersVolumes, leaveProxyBehind } from './finish-move.ts';
import type { InitAnswers } from './questions.ts';

/**
 * The Compose file that declares a service. `init` edits that file, because some versions of `docker compose` refuse
 * changes to a service in a file that only includes it.
 */
export function findDeclaringComposeFile({ tree }: ServiceFacts, folder: string): string {
  return relative(folder, resolve(tree.place.file));
}

interface ComposeChanges {
  readonly changes: readonly ProjectFileChange[];
  /** What the user must add by hand, and what differs in the cluster. */
  readonly notes: readonly string[];
  /** The names of the networks that must still exist before `everswarm deploy`. */
  readonly externalNetworks: readonly string[];
}

/** The project, and the new text of each of its Compose files by its path. */
export interface ComposeDraft {
  readonly project: ComposeProject;
  readonly folder: ProjectFolder;
  readonly texts: Map<string, string>;
}

/**
 * Adds the stack's name and the services' URLs to the Compose files, and the lines that finish the move from a server.
 * @param isFirstRun whether the project has no `swarm.yaml` yet
 */
export async function planComposeFileChanges(
  { project, folder }: Omit<ComposeDraft, 'texts'>,
  { addresses, stack, hasCaddy = false }: InitAnswers,
  isFirstRun: boolean,
): Promise<ComposeChanges> {
  const { path, text } = project;
  const withStackName = stack === undefined ? text : withSetting(text, STACK_SETTING, stack);
  const withSettings = withStackName ?? text;
  const mustNameByHand = stack !== undefined && withStackName === undefined && project.services.length > 0;
  const notes = mustNameByHand ? [`Add \`${stackLine(stack)}\` to ${path}.`] : [];
  const draft = { project, folder, texts: new Map([[path, withSettings]]) };
  const [main] = addresses;
  if (main?.isDirect) notes.push(...(await openMachinePorts(draft, main.service)));
  else if (hasCaddy) {
    const textWithCaddy = withCaddy(withSettings, main?.service);
    if (textWithCaddy === undefined)
      throw new InitError(`can't add Caddy to ${path}`, 'See `everswarm docs one-machine`.');
    draft.texts.set(path, textWithCaddy);
  }
  for (const address of addresses) notes.push(...(await addAddress(draft, { ...address, hasCaddy })));
  const published = addresses.map(({ service }) => service);
  const { externalNetworks, notes: leftBehind } = leaveProxyBehind(draft, published);
  // A later run leaves such paths alone, because a running stack may have its data there, on a machine of the cluster.
  const volumes = isFirstRun ? giveServerFoldersVolumes(draft, stack ?? project.stack) : [];
  const changes = [...draft.texts].map(([file, after]) => ({ path: file, before: folder.read(file), after }));
  return { changes, externalNetworks, notes: [...notes, ...leftBehind, ...volumes] };
}

const isOutsideProject = (file: string, { path }: ComposeProject): boolean =>
  file !== path && (file.startsWith('..') || isAbsolute(file));

/** Lets the project's own Caddy take the machine's ports. @throws InitError if its `ports` can't be edited */
async function openMachinePorts({ project, folder, texts }: ComposeDraft, caddy: ServiceFacts) {
  const listWebPorts = ({ ports }: ServiceFacts) => ports.filter(({ outside }) => outside === 80 || outside === 443);
  const targets = listWebPorts(caddy).map(({ target }) => target);
  const files = itemsOf(fieldAt(caddy.tree, 'ports')).map(({ place }) => relative(folder.path, resolve(place.file)));
  for (const file of new Set(files.filter((one) => !isOutsideProject(one, project))))
    texts.set(file, withHostPorts(texts.get(file) ?? folder.read(file) ?? '', caddy.name, targets));
  const edited = (await project.servicesWith(texts)).find(({ name }) => name === caddy.name);
  if (edited === undefined || listWebPorts(edited).some(({ reach }) => reach !== 'local')) {
    const remedy = 'Write each as `{ target: 443, published: 443, mode: host }`, and run `init` again.';
    throw new InitError(`can't give the ports 80 and 443 of ${caddy.name} the mode \`host\``, remedy);
  }
  return [
    `${caddy.name} stays in front, and gets its certificates as before. That needs a cluster of one machine without ` +
      'a load balancer (`everswarm docs one-machine`).',
  ];
}

/**
 * Adds the labels for a service's URL to `texts`, which has the new text of each Compose file by its path.
 * @returns a note if the user must add the labels by hand
 */
async function addAddress({ project, folder, texts }: ComposeDraft, address: NewAddress): Promise<readonly string[]> {
  const { name } = address.service;
  const file = findDeclaringComposeFile(address.service, folder.path);
  // `init` doesn't edit a Compose file outside the project's folder, because other projects may include that file too.
  const isOutside = isOutsideProject(file, project);
  const labelled = isOutside ? undefined : withAddress(texts.get(file) ?? folder.read(file) ?? '', address);
  if (
    labelled !== undefined &&
    (await reachesOnlyChosenService(project, { before: texts, after: new Map([...texts, [file, labelled]]) }, address))
  ) {
    texts.set(file, labelled);
    return [];
  }
  const why = isOutside ? `${file} is outside this folder` : `In ${file}, ${name} shares fields with others`;
  return [[`${why}. So add this yourself, for ${name} alone:`, ...linesToAdd(address)].join('\n')];
}

/**
 * Checks that the edited Compose files give the URL only to the chosen service, and that its port can be reached.
 * Another service, such as a worker, could inherit the new labels through `extends`.
 */
async function reachesOnlyChosenService(
  project: ComposeProject,
  texts: Readonly<Record<'before' | 'after', TextsByPath>>,
  address: NewAddress,
): Promise<boolean> {
  const before = new Map((await project.servicesWith(texts.before)).map(({ name, host }) => [name, host]));
  const [only, ...others] = (await project.servicesWith(texts.after)).filter(
    ({ name, host }) => host !== before.get(name),
  );
  if (only?.name !== address.service.name || others.length > 0) return false;
  return address.hasCaddy || isPortReachable(only, address.port);
}
