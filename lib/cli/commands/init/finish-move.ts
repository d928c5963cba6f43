/** The lines that let the cluster do without the old server's proxy, network and folders. Compose ignores them all. */

import { basename } from 'node:path';
import { shortList } from '../../../base/text/few.ts';
import { shellWord } from '../../../base/text/shell-words.ts';
import { listIdleServices, listProxyNetworks } from '../../../services/commands/init/left-behind.ts';
import { explainCopy } from '../../../services/commands/init/server-folders.ts';
import { OWN_NETWORKS_SETTING, WITHOUT_SETTING } from '../../../services/compose/read/cluster-differences.ts';
import type { ServiceFacts } from '../../../services/compose/visitors/service-facts.ts';
import {
  type ComposeOptions,
  DEFAULT_COMPOSE_FILES,
  formatComposeOptions,
} from '../../../services/model/compose-options.ts';
import { describeExternalNetwork } from '../../../services/project/externals.ts';
import { formatSettingValue, withSetting, withTopLevelLine } from '../../init/compose-file.ts';
import type { ComposeDraft } from './compose-change.ts';

/**
 * Leaves out a proxy that the load balancer has replaced, and turns that proxy's network into the stack's own.
 * @param published the services that get their URLs in this run of `init`
 */
export function leaveProxyBehind(draft: ComposeDraft, published: readonly ServiceFacts[]) {
  const { choice, deployed, externalNetworks } = draft.project;
  const moved = { plan: choice.plan, services: deployed, published };
  const idle = listIdleServices(moved);
  const own = listProxyNetworks(moved, externalNetworks);
  const external = [...new Set(externalNetworks.filter((one) => !own.includes(one)).map(({ name }) => name))];
  const ofIdle = `The cluster runs without ${shortList(idle)}, whose work the load balancer takes over.`;
  const ofOwn =
    `In the cluster, the stack has a network of its own in the place of ${shortList(own.map(({ name }) => name))}. ` +
    'Containers of other projects in that network, such as a database, stay on your old server.';
  const keys = own.map(({ key }) => key);
  return {
    externalNetworks: external,
    notes: [
      ...(idle.length === 0 ? [] : [ofIdle, ...addListSetting(draft, WITHOUT_SETTING, idle)]),
      ...(own.length === 0 ? [] : [ofOwn, ...addListSetting(draft, OWN_NETWORKS_SETTING, keys)]),
      ...external.map((name) => `${describeExternalNetwork(name)}.`),
    ],
  };
}

/** Gives each folder of the old server the line that makes it a volume. @returns the notes on copying the data */
export function giveServerFoldersVolumes(draft: ComposeDraft, stack: string): readonly string[] {
  const { dataFolders, chosen, choice } = draft.project;
  // The files of a replaced proxy are not needed, and copying them would stop that proxy on the old server.
  const proxy = choice.plan?.kind === 'bypass' ? choice.plan.proxy?.name : undefined;
  const serverFolders = draft.project.serverFolders
    .filter(({ writer }) => writer.service.name !== proxy)
    .map((folder) => ({ ...folder, users: folder.users.filter((name) => name !== proxy) }));
  const names = { stack, folder: basename(draft.folder.path), compose: formatComposeCommand(chosen) };
  const ofOwnFolders =
    `The data in ${shortList(dataFolders)} is not uploaded. ` +
    'If a server runs this project, copy its data after the first `everswarm deploy`: `everswarm docs moving`.';
  return [
    ...serverFolders.flatMap((folder) => [
      ...editFirstFile(draft, (text) => withTopLevelLine(text, folder.line), `the line \`${folder.line}\``),
      ...explainCopy(folder, names),
    ]),
    ...(dataFolders.length === 0 ? [] : [ofOwnFolders]),
  ];
}

/** A file with a default name needs no `-f`, with which `docker compose` would leave its override file out. */
function formatComposeCommand({ files, envFiles, profiles }: ComposeOptions): string {
  const isDefault = files.length === 1 && DEFAULT_COMPOSE_FILES.some((name) => files.includes(name));
  const options = formatComposeOptions({ files: isDefault ? [] : files, envFiles });
  return ['docker compose', options, ...profiles.map((name) => `--profile ${shellWord(name)}`)]
    .filter(Boolean)
    .join(' ');
}

function addListSetting(draft: ComposeDraft, setting: readonly [string, string], items: readonly string[]) {
  const what = `\`${setting[1]}: ${formatSettingValue(items)}\` below \`${setting[0]}\``;
  return editFirstFile(draft, (text) => withSetting(text, setting, items), what);
}

/** @returns a note if the user must add `what` by hand */
function editFirstFile(
  { project: { path }, texts }: ComposeDraft,
  edit: (text: string) => string | undefined,
  what: string,
): readonly string[] {
  const edited = edit(texts.get(path) ?? '');
  if (edited === undefined) return [`Add ${what} to ${path}.`];
  texts.set(path, edited);
  return [];
}
