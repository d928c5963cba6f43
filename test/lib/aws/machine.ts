import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { MachinePaths } from '../../../lib/aws/boot/machine-paths.ts';
import type { CommittedSpec, GroupSpec } from '../../../lib/spec/spec.ts';
import { committed } from '../../support/cluster.ts';
import { MACHINE_PYTHON_PATH } from '../../support/machine-python.ts';

export interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * A directory that stands for a machine. It contains the scripts' paths, and short scripts in place of the commands that
 * would affect the real machine. It records each call of such a command.
 */
export class StubMachine implements AsyncDisposable {
  readonly directory: string;
  readonly paths: MachinePaths;
  /** Where the scripts find the commands that are no stubs. */
  #commands: readonly string[] = COMMANDS;
  #scripts = 0;
  #engine: Server | undefined;

  private constructor(directory: string) {
    this.directory = directory;
    this.paths = {
      run: join(directory, 'run'),
      state: join(directory, 'state'),
      docker: join(directory, 'docker'),
      dockerSocket: join(directory, 'docker.sock'),
      namespaces: join(directory, 'netns'),
      daemonJson: join(directory, 'etc/docker/daemon.json'),
      hostname: join(directory, 'hostname'),
      sysctls: join(directory, 'etc/sysctl.d/everswarm.conf'),
      kernel: join(directory, 'kernel'),
      processes: join(directory, 'processes'),
      program: join(directory, 'program'),
      units: join(directory, 'units'),
      devices: join(directory, 'devices'),
      console: join(directory, 'console'),
    };
  }

  static async create(): Promise<StubMachine> {
    const machine = new StubMachine(await mkdtemp(join(tmpdir(), 'everswarm-script-')));
    for (const name of ['bin', 'run', 'docker', 'devices', 'etc/docker', 'answers', 'kernel/kernel']) {
      await mkdir(join(machine.directory, name), { recursive: true });
    }
    await machine.stub('curl', CURL);
    // Never change the real machine.
    for (const name of ['iptables', 'ip6tables', 'systemd-run', 'modprobe']) await machine.stub(name, 'exit 0');
    await machine.stub('ip', 'echo "2: ens5    inet 10.42.0.10/24 brd 10.42.0.255 scope global ens5"');
    return machine;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#engine?.close();
    await rm(this.directory, { recursive: true, force: true });
  }

  /** Replaces a command by a script that appends its arguments to `calls` and runs the body. */
  async stub(name: string, body: string): Promise<void> {
    const path = join(this.directory, 'bin', name);
    await writeFile(
      path,
      `#!/bin/bash\necho "${name} $*" >> ${join(this.directory, 'calls')}\ncd ${this.directory}\n${body}\n`,
    );
    await chmod(path, 0o755);
  }

  /** Opens the engine's socket. It gives Python the answers that the stub of `curl` gives the shell, or hangs up. */
  async serveEngine(): Promise<void> {
    this.#engine = createServer(({ url = '' }, response) => {
      const address = `http://localhost${decodeURIComponent(url.replaceAll('+', ''))}`;
      execFile(join(this.directory, 'bin', 'curl'), [address], { maxBuffer: 2 ** 28 }, (error, stdout) => {
        if (error === null) response.end(stdout);
        else response.destroy();
      });
    });
    await once(this.#engine.unref().listen(this.paths.dockerSocket), 'listening');
  }

  /** Removes commands from the machine's image. A stub can bring them back, as a package manager would. */
  async lack(...names: readonly string[]): Promise<void> {
    const image = join(this.directory, 'image');
    await mkdir(image);
    const targets = new Map<string, string>();
    for (const directory of COMMANDS.toReversed())
      for (const name of await readdir(directory)) targets.set(name, join(directory, name));
    for (const name of names) targets.delete(name);
    await Promise.all([...targets].map(([name, target]) => symlink(target, join(image, name))));
    this.#commands = [image];
  }

  /** Replaces systemctl by a script that runs only the boot script's installations. They can't run twice at a time. */
  async systemd(): Promise<void> {
    await this.stub(
      'systemctl',
      `case "$*" in is-active*) exit 1 ;; start*everswarm-install@*) ;; *) date +%s.%N > "started $*"; exit 0 ;; esac
      code=0
      for unit; do
        name=\${unit#everswarm-install@} name=\${name%.service}
        # It waits for half a minute.
        [ "$name" = "$unit" ] || [ "$name" = connection ] && continue
        case "$*" in
          *--no-block*) /usr/bin/flock "$name.lock" bash script "$name" > /dev/null 2>&1 & ;;
          *) /usr/bin/flock "$name.lock" bash script "$name" || code=1 ;;
        esac
      done
      exit $code`,
    );
  }

  async put(name: string, text: string): Promise<void> {
    await mkdir(join(this.directory, name, '..'), { recursive: true });
    await writeFile(join(this.directory, name), text);
  }

  async read(name: string): Promise<string> {
    return (await readFile(join(this.directory, name), 'utf8')).trim();
  }

  async calls(): Promise<string[]> {
    return (await this.read('calls')).split('\n');
  }

  /**
   * Runs a script after inserting its parameters, as Systems Manager does. With a wrapper, which may be `env`, it runs a
   * part of the boot script.
   */
  async run(
    script: string,
    parameters: Readonly<Record<string, string>> = {},
    wrapper: readonly string[] = [],
    part: 'run' | 'packages' | 'agent' | 'connection' = 'run',
  ): Promise<Ended> {
    const text = script.replace(/\{\{ (\w+) \}\}/g, (_, name: string) => parameters[name] ?? `no-${name}`);
    // Systems Manager runs several documents at once. The boot script runs itself again, by this name.
    this.#scripts += 1;
    const name = wrapper.length > 0 ? 'script' : `script-${this.#scripts}`;
    await this.put(name, text);
    const [command = 'bash', ...rest] = [...wrapper, 'bash', join(this.directory, name)];
    const argument = wrapper.length > 0 ? [part] : [];
    const env = { PATH: [join(this.directory, 'bin'), ...this.#commands].join(':') };
    const child = spawn(command, [...rest, ...argument], { env, stdio: ['ignore', 'pipe', 'pipe'] });
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      stdout += chunk;
    });
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      stderr += chunk;
    });
    return await new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code, signal) => resolve({ code: code ?? (signal === null ? -1 : -2), stdout, stderr }));
    });
  }
}

const COMMANDS = [
  ...MACHINE_PYTHON_PATH,
  '/usr/local/sbin',
  '/usr/local/bin',
  '/usr/sbin',
  '/usr/bin',
  '/sbin',
  '/bin',
];

/** Answers for the instance metadata and for the engine's API. */
const CURL = `
case "$*" in
  */api/token*) echo token ;;
  */instance-id*) echo i-0000000a ;;
  */local-ipv4*) echo 10.42.0.10 ;;
  */placement/region*) echo eu-central-1 ;;
  */_ping*) echo -n OK ;;
  */services) cat answers/services 2> /dev/null ;;
  */volumes/create) . ./answers/volume ;;
  */swarm/join*) cat > join-body; . ./answers/join ;;
  *) exit 22 ;;
esac`;

/** A spec in which all groups have these settings. */
export function specWith(change: Partial<GroupSpec> = {}): CommittedSpec {
  const base = committed();
  const groups = Object.fromEntries(
    Object.entries(base.spec.groups).map(([name, group]) => [name, { ...group, ...change }]),
  );
  return { ...base, spec: { ...base.spec, groups } };
}
