import type { Engine } from './engine.ts';
import type { World } from './world.ts';

/** All simulated services share one network. */
export const VXLAN_ID = 4097;

/** Why an engine rejects all new tasks, while its node is ready and its containers keep running. */
export interface BrokenStarts {
  /**
   * `hidden`: a plain container starts. `hang`: containerd doesn't answer. `overload`: Docker answers too late, and only
   * the tasks still start.
   */
  readonly cause: 'runtime' | 'vxlan' | 'hidden' | 'hang' | 'overload';
  readonly lasts: 'until-restart' | 'until-reboot' | 'forever';
}

/** What keeps tasks from starting. */
export interface StartFaults {
  /** By instance id, with the engine's process at the time of the fault. */
  readonly machines: Map<string, BrokenStarts & { readonly run: number }>;
  /** By service: on which machines its tasks lack something of their own, such as their image or a path. */
  readonly services: Map<string, (instanceId: string) => boolean>;
  /** The services whose image the registry no longer has. Their tasks start only where the image was pulled before. */
  readonly deletedImages: Set<string>;
  /** The services whose registry refuses an expired token. That has the same effect on their tasks. */
  readonly refusedImages: Set<string>;
}

export function machineFaultOf({ startFaults }: World, { instanceId, run }: Engine): BrokenStarts['cause'] | undefined {
  const fault = startFaults.machines.get(instanceId);
  return fault?.lasts === 'until-restart' && fault.run !== run ? undefined : fault?.cause;
}

export function rejects(world: World, engine: Engine, service: string): boolean {
  const fault = machineFaultOf(world, engine);
  if (fault !== undefined && fault !== 'overload') return true;
  const { deletedImages, refusedImages } = world.startFaults;
  const cannotPull = deletedImages.has(service) || refusedImages.has(service);
  if (cannotPull && !engine.disk.images?.includes(service)) return true;
  return world.startFaults.services.get(service)?.(engine.instanceId) === true;
}

/** Notes that the engine has pulled the service's image. */
export function pullImage({ disk }: Engine, service: string): void {
  const { images = [] } = disk;
  if (!images.includes(service)) disk.images = [...images, service];
}
