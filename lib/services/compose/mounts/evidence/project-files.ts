import type { LocalFiles } from '../../local-files.ts';
import type { ProjectFiles } from '../../results.ts';
import type { BindMount } from '../binds.ts';
import { below, normal } from '../paths.ts';
import { digestOf } from './signs.ts';

export function projectFiles(
  binds: readonly BindMount[],
  { inspect, read, folder: project }: LocalFiles,
): ProjectFiles {
  return {
    async digestAt(service, named) {
      // A machine has named this path, and must not lead out of the mounted folder.
      const path = normal(named);
      const [bind] = binds
        .filter((one) => one.service === service && below(one.target, path))
        .sort((a, b) => b.target.length - a.target.length);
      const entry = bind && (await inspect(`${bind.source.path}/${below(bind.target, path)}`));
      const isTracked = entry?.kind === 'file' && (await entry.git?.(project))?.tracked.has('');
      const content = isTracked ? await read(entry.realPath) : undefined;
      return content && digestOf(content);
    },
    async departed(name, files) {
      const folder = binds.find(({ source }) => source.name === name)?.source.path;
      if (folder === undefined) return [];
      const ignored = await (await (await inspect(folder))?.git?.(project))?.ignored(files);
      const entries = await Promise.all(files.map((file) => inspect(`${folder}/${file}`)));
      return files.filter((file, at) => entries[at]?.kind !== 'file' && !ignored?.has(file));
    },
  };
}
