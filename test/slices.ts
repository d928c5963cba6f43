// Divides the third tier into slices, of which each night runs one. A slice has one topic, so that it can also follow a
// change of that topic, and should take at most one CPU hour. `--verbose` prints the cost of each file.

/** A file belongs to the first slice with a pattern for its path. */
const PATTERNS = {
  guests: [/^test\/guest\//],
  machines: [
    /^test\/(lab\/machines|lib\/aws|templates)\//,
    /^test\/e2e\/(installed-software|connections|mesh|monitor|network|simulated-reports|unregistered-tasks|usage)\./,
    /^test\/e2e\/agent-watchdog\./,
  ],
  repairs: [
    /^test\/e2e\/(bad-day|by-hand|false-alarms|full|half-dead|heal|refused-launch|throttled)\./,
    /^test\/e2e\/(silent-leader|slow-manager)\./,
  ],
  rollouts: [/^test\/e2e\/(ami-.*|docker-releases|ebs-key|ensembles|impact|refresh.*|workers)\./],
  data: [
    /^test\/(lab\/volumes|sim\/deploys)\//,
    /^test\/e2e\/[\w-]*(data|disasters|disks|mounts|moving|outlive|volume)[\w-]*\./,
  ],
  releases: [
    /^test\/e2e\/[\w-]*(apps|build|compose|deploy|everyday|images|order|promotion|releases|rollback|start|verdicts)\./,
  ],
  services: [/^test\/e2e\//],
  seeds: [/^test\/sim\/(campaign\.|planted\/)/],
  simulation: [/^test\/sim\//],
  tools: [/^/],
} as const;

export const SLICES: readonly string[] = Object.keys(PATTERNS);

export function sliceOf(file: string): string | undefined {
  return Object.entries(PATTERNS).find(([, patterns]) => patterns.some((pattern) => pattern.test(file)))?.[0];
}

/** `today` gives each slice its turn. @returns `undefined` for an unknown name */
export function chooseSlice(name: string, now: Date): string | undefined {
  const day = Math.floor(now.getTime() / 86_400_000);
  return name === 'today' ? SLICES[day % SLICES.length] : SLICES.find((slice) => slice === name);
}
