// Reasons to skip a test on this computer, for the option `skip`. Under `.ci/run` there are none, so the test fails.
import { spawnSync } from 'node:child_process';
import { mayFallBack } from '../../scripts/setup/privileges.mjs';
import { hasJava, hasPrograms } from '../../scripts/setup/programs.mjs';

function unless(isThere: boolean, what: string): string | false {
  return !isThere && mayFallBack() && `this computer lacks ${what}`;
}

export function withoutPrograms(...names: readonly string[]): string | false {
  const missing = names.filter((name) => !hasPrograms(name));
  return unless(missing.length === 0, missing.join(' and '));
}

export function withoutJava(): string | false {
  return unless(hasJava(), 'Java 17 or newer');
}

/** Containers and Ubuntu's AppArmor forbid a network of one's own even where `unshare` is installed. */
export function withoutOwnNetwork(): string | false {
  const trial = 'ip link set lo up && [ -e /proc/net/if_inet6 ]';
  const { status } = spawnSync('unshare', ['--map-root-user', '--net', 'sh', '-c', trial]);
  return unless(status === 0, 'network namespaces with IPv6 for this user');
}

/** A BPF iterator needs the real root user, and the kernel's description of its types. */
export function withoutSocketIterators(): string | false {
  const { status } = spawnSync('unshare', ['--net', 'test', '-r', '/sys/kernel/btf/vmlinux']);
  return unless(status === 0, "root's rights on a kernel with BTF");
}

/** Only root may listen on port 80, and only Linux has further loopback addresses without any setup. */
export function withoutPort80(): string | false {
  return unless(process.platform === 'linux' && process.getuid?.() === 0, "root's rights on Linux");
}
