import { nameAnonymousVolume } from '../../../../lib/services/rules/unnamed/mounts.ts';
import { type Command, isRollingBack, skipsIn, warningsOf } from '../command.ts';
import { type Container, foldersOf, mountFor } from '../model/container.ts';
import { HOST } from '../model/images.ts';
import { containersOf, type Service, shortNameOf } from '../model/swarm.ts';
import type { Project } from '../people/project.ts';

/** An acknowledged write, with the service and the container that have read it last. */
export interface Write {
  readonly number: number;
  /** As in `Image.data`. */
  readonly file: string;
  readonly path: string;
  readonly service: Service;
  readonly container: Container;
  /** How many commands had ended by then. None of them can excuse its loss. */
  readonly commandsBefore: number;
  /** It is outside all mounts of the Compose file, so Compose would lose it with the container. */
  readonly isUnmounted: boolean;
}

/** What a person has said, and has been told. */
interface Excusing {
  readonly command: Command;
  /** The last deployed files of the stack that had the service. */
  readonly project: Project | undefined;
  readonly silent: ReadonlySet<string>;
  /** A command has named the write's folder as data without a disk. */
  readonly isSeen: boolean;
  readonly isOnDisk: boolean;
}

/**
 * All exceptions of the rule.
 * @param now the service after the command; `undefined` if it is removed
 * @returns why it may do without this write
 */
export function excuseFor(write: Write, now: Service | undefined, excusing: Excusing): string | undefined {
  const { file, path, service, container } = write;
  const { command, project } = excusing;
  const skip = skipsIn(command.words.join(' '));
  const { store } = mountFor(container, path);
  const name = shortNameOf(service);
  const folders = foldersOf(path);
  if (
    skip.includes(store.name) ||
    folders.some((one) => skip.includes(nameAnonymousVolume(service.stack, name, one)))
  ) {
    return '--skip';
  }
  if ([...folders, path].some((one) => project?.lines[`${name}:${one}`] === 'skip')) return 'a skip line';
  if (now === undefined && store.name !== '') return 'the service is removed, and its volume stays';
  const maySave = isRollingBack(command) || command.words[0] === 'remove';
  if (maySave && store.name === '' && excusing.isOnDisk) return 'a copy to a disk';
  const isByChance = file.includes(HOST) && container.hostname === container.id;
  if (isByChance && store.name === '') return 'Compose would give it another host name, too';
  const subjects = [...folders, store.name, container.machine].filter(Boolean);
  const isWarned = warningsOf(command).some(
    (one) => one.includes(name) && subjects.some((subject) => one.includes(subject)),
  );
  const why = isWarned ? whyOnlyWarned(write, now, excusing) : undefined;
  return why && `a warning: ${why}`;
}

function whyOnlyWarned({ path, container }: Write, now: Service | undefined, excusing: Excusing) {
  const { command, silent, isSeen } = excusing;
  const { store } = mountFor(container, path);
  const next = containersOf(now)[0];
  const mayGoOn = !isSeen || isRollingBack(command) || command.words[0] === 'remove';
  if (
    silent.has(container.machine) &&
    mayGoOn &&
    (store.name === '' || next?.mounts.some((one) => one.store === store))
  ) {
    return 'its machine did not answer';
  }
  const isAtVolume = next?.mounts.some((one) => one.store === store && next.image.volumes.includes(one.target));
  const isMoved = !next?.mounts.some((one) => one.store === store && one.target === mountFor(container, path).target);
  if (isAtVolume && isMoved) return "the same disk is at the image's VOLUME";
  const hadSources = store.kind === 'disk' && mountFor(container, path).target === container.image.folder;
  if (hadSources && next?.image.data.some((one) => mountFor(next, one).store === store)) {
    return 'the disk has left the sources, and the program follows it';
  }
  if (next?.image.isSlow && next.image !== container.image && !isMoved) return 'no machine had the image';
  return store.kind === 'local' ? 'the volume has no disk' : undefined;
}
