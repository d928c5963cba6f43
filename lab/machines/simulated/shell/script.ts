import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import type { Host } from '../../host.ts';
import { EXIT, failed, type Outcome } from '../documents/document.ts';
import { hang, type Machine } from '../machine.ts';
import type { World } from '../swarm/world.ts';
import { run } from './shell.ts';

/** What a script can affect. */
interface Place {
  readonly world: World;
  readonly host: Pick<Host, 'poweredOff'>;
  readonly machine: Machine;
}

type Perform = (place: Place, words: readonly string[]) => string | Outcome | Promise<string | Outcome>;

/** The lines that a simulated machine understands. Tests and `npm run verify:aws` send them. */
const LINES: readonly (readonly [RegExp, Perform])[] = [
  [/^cat \/proc\/uptime$/, ({ world, machine }) => `${secondsUp(world, machine).toFixed(2)} 0.00\n`],
  [/^sysctl -qw kernel\.panic=0$/, () => ''],
  [/^grep -qx (\S+) \/sys\/devices\/virtual\/dmi\/id\/board_asset_tag && echo ([co]) > \/proc\/sysrq-trigger$/, sysrq],
  [/^(docker (?:service (?:create|update|rm)|node update) .+)$/, docker],
  [/^nsenter --net=\S+\/ingress_sbox cat \/proc\/sys\/net\/ipv4\/vs\/expire_nodest_conn$/, ipvsSetting],
  [/^test -b \S+_vol(\w+) && head -c (\d+) .+ \| tr -d '\\000' \| wc -c && .+ \| gzip -1 \| wc -c$/, sample],
];

/** Runs the script of AWS-RunShellScript, line by line. A simulated machine has no real shell. */
export async function runScript(place: Place, script: string): Promise<Outcome> {
  let stdout = '';
  for (const line of script.split('\n')) {
    const [form, perform] = LINES.find(([known]) => known.test(line)) ?? [];
    if (form === undefined || perform === undefined) {
      return { exitCode: 127, stdout, stderr: `simulated machines can't run "${line}"\n` };
    }
    const result = await perform(place, form.exec(line)?.slice(1) ?? []);
    if (typeof result !== 'string' && result.exitCode !== EXIT.done) return result;
    stdout += typeof result === 'string' ? result : result.stdout;
  }
  return { exitCode: EXIT.done, stdout, stderr: '' };
}

function secondsUp({ clock }: World, { poweredAt }: Machine): number {
  return (clock.now() - poweredAt) / 1000;
}

async function docker({ world, machine }: Place, [line = '']: readonly string[]): Promise<Outcome> {
  const words = line.split(' ').map((word) => word.replace(/^'(.*)'$/, '$1'));
  const { code, ...output } = await run(world, machine, words);
  return { exitCode: code, ...output };
}

/** The engine has made the network of published ports, with its settings. */
function ipvsSetting({ machine: { engine } }: Place): string | Outcome {
  return engine?.process === 'up' ? '1\n' : failed(EXIT.other, 'nsenter: cannot open ingress_sbox');
}

/** A new volume reads as random bytes, like an encrypted one on AWS. */
function sample({ machine }: Place, [id, bytes]: readonly string[]): string | Outcome {
  const disk = machine.attached.get(`vol-${id}`);
  if (disk === undefined) return { exitCode: 1, stdout: '', stderr: '' };
  const data = disk.format === 'blank' ? randomBytes(Number(bytes)) : Buffer.alloc(Number(bytes)).fill('ext4', 0, 4096);
  return `${data.filter(Boolean).length}\n${gzipSync(data, { level: 1 }).length}\n`;
}

/** `c` crashes the kernel, and `o` switches the power off, but only on the instance that the line names. */
function sysrq({ world, host, machine }: Place, [target, key]: readonly string[]): string {
  const { instanceId } = machine.launchRequest;
  if (target !== instanceId) return '';
  if (key === 'c') hang(world, machine);
  else host.poweredOff(instanceId);
  return '';
}
