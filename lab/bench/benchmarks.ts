/** The program of each benchmark, in this folder, and what it measures. */
export const BENCHMARKS: ReadonlyMap<string, readonly [program: string, about: string]> = new Map([
  ['addresses', ['addresses/main.ts', 'failed requests during updates, rollouts and repairs']],
  ['data', ['data/main.ts', 'whether common mistakes with deploy lose data']],
  ['deploy', ['deploy/main.ts', 'the time until a changed page answers']],
  ['domains', ['addresses/domains.ts', 'failed requests while other domains come and go']],
  ['full-disks', ['volumes/full-disks.ts', "the runbook's remedies for full disks"]],
  ['mounts', ['mounts/main.ts', 'mounted files, compared with Docker Compose']],
  ['one-machine', ['one-machine/main.ts', 'the pauses of a site on one machine']],
  ['outage', ['one-machine/outage.ts', 'the replacement of the only manager']],
  ['releases', ['releases/main.ts', 'failed requests during bad releases']],
  ['replicas', ['replicas/main.ts', 'the time from a jump in load to enough tasks']],
  ['roles', ['roles/main.ts', 'the credentials of services with a role']],
  ['roll', ['roll/main.ts', 'a rollout of all machines under load']],
  ['size', ['size/main.ts', 'probes, commands and repairs with 30 and with 300 services']],
  ['verify', ['verify.ts', 'all that npm run verify:aws measures']],
  ['volumes', ['volumes/main.ts', 'the pauses and lost commits of a database']],
  ['watch', ['watch/main.ts', 'the time from the crash of a service to its event']],
]);
