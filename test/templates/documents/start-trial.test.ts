import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseStartTrial } from '../../../lib/controller/observe/start-trial.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { ME } from '../../lib/aws/ssm/documents/manager-machine.ts';

/**
 * Runs the document several times on one machine.
 * @param docker branches of a `case` over Docker's arguments. Docker does everything else without a word
 * @returns what each run says about its container
 */
async function tryContainers(docker: string, runs = 1): Promise<readonly (string | undefined)[]> {
  await using machine = await StubMachine.create();
  await machine.stub('systemctl', 'echo active');
  await machine.stub('ip', 'exit 0');
  await machine.stub('docker', `case "$*" in import*) cat > /dev/null ;; ${docker} esac`);
  const results = [];
  for (let run = 0; run < runs; run += 1) {
    const { stdout } = await machine.run(documentScript('demo', 'start-trial', machine.paths));
    results.push(parseStartTrial(stdout, ME)?.container);
  }
  return results;
}

describe('the trial container of a machine (Safety 39)', () => {
  it('has failed if the engine refuses it', async () => {
    assert.deepEqual(await tryContainers('run*) exit 125 ;;'), ['failed']);
  });

  it('has no result if time runs out, because the machine may only be busy', async () => {
    // `timeout` exits with this code.
    assert.deepEqual(await tryContainers('run*) exit 124 ;;'), ['unknown']);
  });

  it('starts although the container of the last trial cannot be removed', async () => {
    const refuseKnownName = 'run*) until [ "$1" = --name ]; do shift; done; mkdir "container-$2" || exit 125 ;;';
    assert.deepEqual(await tryContainers(`rm*) exit 1 ;; ${refuseKnownName}`, 2), ['started', 'started']);
  });

  it('fails if the bridge of the tasks is gone, but not if Docker has never made that network', async () => {
    const lacksBridge = 'run*"--network docker_gwbridge"*) exit 125 ;;';
    assert.deepEqual(await tryContainers(lacksBridge), ['failed']);
    assert.deepEqual(await tryContainers(`"network inspect"*) exit 1 ;; ${lacksBridge}`), ['started']);
  });
});

describe('the trial of a machine whose Docker gives no answer (Safety 39)', () => {
  /**
   * @param silent the first word of the request that times out
   * @param state the state of the program's thread meanwhile, as in `ps`
   */
  async function tryWhileSilent(silent: string, state: string, program = 'containerd') {
    await using machine = await StubMachine.create();
    await machine.stub('systemctl', 'echo active');
    await machine.stub('ip', 'exit 0');
    // The request times out after the script has looked at the threads twenty times, however long that takes.
    const timeOut = 'until [ "$(grep -c ^sleep calls)" -ge 20 ]; do /bin/sleep 0.01; done; exit 124';
    await machine.stub('sleep', '/bin/sleep 0.001');
    await machine.stub(
      'docker',
      `case "$1" in ${silent}) : > calls; ${timeOut} ;; import) cat > /dev/null ;; ps) echo alive; echo ended ;; esac`,
    );
    await machine.put('processes/7/task/8/stat', `8 (${program}) ${state} 1 7`);
    await machine.put('processes/9/task/9/stat', '9 (java) R 1 9');
    await machine.put('processes/9/cgroup', '0::/system.slice/docker-alive.scope');
    return parseStartTrial((await machine.run(documentScript('demo', 'start-trial', machine.paths))).stdout, ME);
  }

  it('finds a hang if the daemons sleep, and counts only the tasks that still have a process', async () => {
    assert.deepEqual(await tryWhileSilent('version', 'T'), { container: 'hangs', leftovers: [], runningTasks: 1 });
    assert.equal((await tryWhileSilent('run', 'S'))?.container, 'hangs');
  });

  it('has no result if a daemon waits for a processor or a disk', async () => {
    assert.equal((await tryWhileSilent('run', 'R'))?.container, 'unknown');
    assert.equal((await tryWhileSilent('import', 'D'))?.container, 'unknown');
  });

  it('has no result if the daemons sleep because a program that Docker has started is slow', async () => {
    for (const program of ['docker-init', 'exe']) {
      assert.equal((await tryWhileSilent('run', 'D', program))?.container, 'unknown', program);
    }
  });
});
