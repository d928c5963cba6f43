import assert from 'node:assert/strict';
import type { DeployedCluster } from './deployed-cluster.ts';
import type { ServiceFolder } from './service-folder.ts';

/** The fields of a service that only runs. */
export const IDLE = 'image: busybox, init: true, command: sleep 9999';

/** Runs `everswarm` in a folder, and asks Docker about the result. */
export function stackCommands(get: () => DeployedCluster, folder: () => ServiceFolder) {
  const docker = async (...words: string[]) => (await get().stage.engines.onAnyManager(['docker', ...words])).trim();
  const list = (kind: string, stack: string) =>
    docker(kind, 'ls', '--format', '{{.Name}}', '--filter', `label=com.docker.stack.namespace=${stack}`);
  const tasksOf = (service: string) => docker('service', 'ps', '--format', '{{.ID}} {{.CurrentState}}', service);
  const untilRuns = (service: string) =>
    get().progress.until(`${service} runs`, 120, async () => /^(\S+) Running/m.exec(await tasksOf(service))?.[1]);

  const untilUpdate = (service: string, state: string) =>
    get().progress.until(`the update of ${service} is in the state ${state}`, 120, async () => {
      const status = await docker('service', 'inspect', '--format', '{{json .UpdateStatus}}', service);
      return status.includes(`"State":"${state}`) || undefined;
    });

  /** Runs a command, checks its exit code, and returns all that it printed. */
  async function ends(code: number, line: string, release = '1'): Promise<string> {
    const ended = await folder().everswarm(line.split(' '), { env: { RELEASE: release } });
    assert.equal(ended.code, code, `${line}\n${ended.stdout}${ended.stderr}`);
    return ended.stdout + ended.stderr;
  }

  return { docker, list, tasksOf, untilRuns, untilUpdate, ends };
}
