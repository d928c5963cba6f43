import { type Refusal, skipsIn } from '../command.ts';
import { type Entry, mount, type Project } from './project.ts';
import type { Deployment } from './team.ts';

/** What a person has at hand after a refusal. */
export interface Desk {
  readonly deployment: Deployment;
  /** The files that were deployed last. */
  readonly former: Project | undefined;
  /** @returns whether `volumes keep` has worked */
  keep(operands: readonly string[]): Promise<boolean>;
}

/** Does what the words say. @returns `false` if this person can't */
type Way = (words: readonly string[], desk: Desk, entry: Entry | undefined) => unknown;

const addLines: Way = ([lines = ''], { deployment }) => {
  for (const [, key = '', value = ''] of lines.matchAll(/`x-everswarm (\S+): (\w+)`/g)) {
    deployment.project.lines[key] = value;
  }
};

/** The ways to keep the data, by the words of the message. The first that fits decides. */
const REMEDIES: readonly (readonly [RegExp, Way])[] = [
  [
    /Use `(\S+): \{ name: (\S+) \}` below(.*)/,
    ([key = '', name = '', rest = ''], desk) => {
      desk.deployment.project.volumes[key] = { name };
      addLines([rest], desk, undefined);
    },
  ],
  [
    /Use the mount `(\S+):(\S+)`, .* find its data in \S+ instead of (\S+)\.(?: |$)/,
    ([source = '', target = '', former = ''], { deployment: { project } }, entry) => {
      project.volumes[source] = {};
      project.sources.data = project.sources.data.map((file) => file.replace(former, target));
      return entry !== undefined && mount(entry, { source, target });
    },
  ],
  [
    /Use the mount `([^:`]+):([^`]+)`(?:, with `\S+:(?: \{ name: (\S+) \})?`)?/,
    ([source = '', target = '', name], { deployment: { project } }, entry) => {
      if (!source.startsWith('.')) project.volumes[source] = name ? { name } : (project.volumes[source] ?? {});
      return entry !== undefined && mount(entry, { source, target });
    },
  ],
  [/Use `everswarm volumes keep ([^`]+)` first/, ([operands = ''], desk) => desk.keep(operands.split(' '))],
  // The model has no `exec`, so this only checks that the deployment between the export and the import gets through.
  [
    /Use `everswarm exec --stdout .* Then repeat this command with `(--skip [^`]+)`/,
    ([flags = ''], { deployment }) => deployment.skip.push(...skipsIn(flags)),
  ],
  [/Use `hostname: "(\S+)"`/, ([hostname], _, entry) => entry !== undefined && Object.assign(entry, { hostname })],
  [
    /Use the former image/,
    (_, { deployment: { project }, former }, entry) => {
      const before = former?.services.find(({ name }) => name === entry?.name);
      if (entry === undefined || former === undefined || before === undefined) return false;
      if (before.image === undefined) project.sources = structuredClone(former.sources);
      return Object.assign(entry, { image: before.image });
    },
  ],
  [
    /Use no mount at (\S+?)\.( |$)/,
    ([path], _, entry) =>
      entry !== undefined && Object.assign(entry, { mounts: entry.mounts.filter(({ target }) => target !== path) }),
  ],
  [/Use (?:the line|one more line[^`]*) (`x-everswarm \S+: volume`)/, addLines],
  [/Use one more line.* (`x-everswarm \S+: skip`) to leave the mount out/, addLines],
  [
    /^(\S+) .*Use a volume without/,
    ([name], { deployment: { project } }) => {
      for (const [key, volume] of Object.entries(project.volumes)) if (volume.name === name) project.volumes[key] = {};
    },
  ],
  [
    /^(\S+) .*Use a volume with another key/,
    ([name], { deployment: { project, stack } }, entry) => {
      const nameOf = (key: string): string => project.volumes[key]?.name ?? `${stack}_${key}`;
      const taken = entry?.mounts.filter(({ source }) => nameOf(source) === name) ?? [];
      for (const one of taken) {
        one.source = `new-${one.source}`;
        project.volumes[one.source] = {};
      }
      return taken.length > 0;
    },
  ],
  [/Use a name of its own/, (_, { deployment }) => Object.assign(deployment, { stack: 'other', isNamed: true })],
  [/Use `--prune`/, (_, { deployment }) => Object.assign(deployment, { prune: true })],
  [
    /can only be shared on one machine, but (\S+) .*Use one replica/,
    ([name], { deployment: { project } }) => {
      for (const entry of project.services) if (entry.name === name) entry.replicas = 1;
    },
  ],
  [
    /Use the volume without `everswarm.data: shared`/,
    (_, { deployment: { project } }) => {
      for (const volume of Object.values(project.volumes)) delete volume.labels;
    },
  ],
  [/Use one replica/, (_, __, entry) => entry !== undefined && Object.assign(entry, { replicas: 1 })],
];

/** The ways to say that one means it. */
const CONSENTS: readonly (readonly [RegExp, Way])[] = [
  [/If it may be lost, add (.*) at the top level/, addLines],
  [
    /(?:add|or) `(--skip [^`]+)` to the command/,
    ([flags = ''], { deployment }) => deployment.skip.push(...skipsIn(flags)),
  ],
  [
    /To share it, .* give \S+ the label/,
    (_, __, entry) => entry !== undefined && Object.assign(entry, { shares: true }),
  ],
];

/**
 * Answers a refusal. A person who wants to consent follows the remedy if the message offers no consent.
 * @returns whether the person could do what the message says
 */
export async function answer({ service, text }: Refusal, choice: 'remedy' | 'consent', desk: Desk): Promise<boolean> {
  const entry = desk.deployment.project.services.find(({ name }) => name === service);
  // A remedy for a rename in two steps also names the data that must give way.
  const [, givenUp] = /, and `--skip (\S+)` in the command/.exec(text) ?? [];
  if (givenUp !== undefined && choice === 'remedy') desk.deployment.skip.push(givenUp);
  for (const [pattern, way] of choice === 'consent' ? [...CONSENTS, ...REMEDIES] : REMEDIES) {
    const words = pattern.exec(text)?.slice(1);
    if (words !== undefined) return (await way(words, desk, entry)) !== false;
  }
  return false;
}
