/** What the Swarm's machines have, and what its services reserve. */
export interface LoadsSeen extends LoadReport {
  /** By instance type: what such a machine has for tasks, at least. Types that EC2 didn't describe are missing. */
  readonly types: ReadonlyMap<string, ResourcesSeen>;
}

/** A manager's list. */
export interface LoadReport {
  readonly machines: readonly {
    readonly nodeId: string;
    readonly resources: ResourcesSeen;
  }[];
  /** The global ones, and those with tasks. */
  readonly services: readonly ServiceLoad[];
  /** True if the report had no space for all services. Global ones and those with unplaced tasks come first. */
  readonly isCut: boolean;
}

export interface ResourcesSeen {
  /** Thousandths of a processor. */
  readonly cpus: number;
  readonly memoryMiB: number;
}

export interface ServiceLoad {
  readonly id: string;
  readonly name: string;
  /** `global`: one task on each machine. `job`: its tasks end by themselves. */
  readonly mode: 'replicated' | 'global' | 'job';
  /** What each task reserves. */
  readonly reserved: ResourcesSeen;
  readonly constraints: readonly string[];
  /** The most tasks on one machine. @default any number */
  readonly mostPerNode: number | undefined;
  /** Ports that its tasks open on their machine itself, e.g. `tcp/80`. */
  readonly hostPorts: readonly string[];
  /** Processor architectures of its image, as `node.platform.arch` names them. @default any */
  readonly architectures: readonly string[];
  readonly tasks: readonly TasksSeen[];
}

/** Equal tasks. */
export interface TasksSeen {
  /** `undefined`: they have no place. */
  readonly nodeId: string | undefined;
  readonly count: number;
  /** Why no machine can take them, in Swarm's words. `undefined`: Swarm has not looked for a place yet. */
  readonly refusal?: string | undefined;
}
