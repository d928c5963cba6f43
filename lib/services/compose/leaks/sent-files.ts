import { relative } from 'node:path';
import { sourceOfObjectEntry } from '../build/read-recipe.ts';
import type { LocalFiles } from '../local-files.ts';
import {
  type FilePlace,
  fieldAt,
  fieldsOf,
  itemsOf,
  oneOrMany,
  servicesOfTree,
  type Tree,
  type TreeFields,
  type TreePath,
  textOf,
} from '../values/tree.ts';

/** A file whose content goes to the Swarm. */
export interface OutgoingFile {
  /** The file's path, as the Compose files spell it. */
  readonly typed: string;
  readonly place: FilePlace;
  readonly path: TreePath;
  /** The services that get the file. */
  readonly users: readonly string[];
}

/** Lists the files whose contents go to the Swarm, except those of mounts, of builds and of `--env-file`. */
export function listOutgoingFiles(tree: TreeFields, { folder, variableFiles }: LocalFiles): readonly OutgoingFile[] {
  const services = servicesOfTree(tree);
  const serviceNames = services.map(([name]) => name);
  const toOutgoingFile = (
    file: Tree | undefined,
    path: TreePath,
    users: readonly string[],
  ): readonly OutgoingFile[] => {
    const typed = textOf(file);
    return file === undefined || !typed ? [] : [{ typed, place: file.place, path, users }];
  };
  const ofServices = services.flatMap(([name, { fields }]) =>
    ['env_file', 'label_file'].flatMap((field) =>
      oneOrMany(fields.get(field)).flatMap((one) =>
        toOutgoingFile(fieldAt(one, 'path') ?? one, ['services', name, field], [name]),
      ),
    ),
  );
  const objects = ['secrets', 'configs'].flatMap((section) =>
    [...fieldsOf(tree.fields.get(section))].flatMap(([key, entry]) => {
      const users = serviceNames.filter((name) =>
        itemsOf(fieldAt(tree, 'services', name, section))
          .map(sourceOfObjectEntry)
          .includes(key),
      );
      // A secret or config that no service uses is still uploaded to the Swarm, so it counts as sent to all services.
      return toOutgoingFile(fieldAt(entry, 'file'), [section, key, 'file'], users.length > 0 ? users : serviceNames);
    }),
  );
  const ofVariables = [...(variableFiles ?? [])].flatMap(([path, by]) =>
    by === 'command' ? [] : [{ typed: relative(folder, path), place: tree.place, path: [], users: serviceNames }],
  );
  return [...ofServices, ...objects, ...ofVariables];
}
