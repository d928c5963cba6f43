/** The paths that the scripts use on a machine. Tests render the scripts with other paths. */
export interface MachinePaths {
  /**
   * The folder with the boot state, the lock, and the number (fence) by which the machine refuses outdated commands. It
   * is on a tmpfs, so each boot starts without them.
   */
  readonly run: string;
  /** State that survives a reboot, such as the init commands that have run. */
  readonly state: string;
  /** Docker's data folder. A machine with a fixed IP address mounts its lasting EBS volume here. */
  readonly docker: string;
  readonly dockerSocket: string;
  /** The network namespaces of Docker's networks. */
  readonly namespaces: string;
  readonly daemonJson: string;
  readonly hostname: string;
  /** Kernel settings that systemd applies at each boot. */
  readonly sysctls: string;
  /** The folder through which the running kernel's settings are changed. */
  readonly kernel: string;
  /** The folder in which the kernel describes each process. */
  readonly processes: string;
  /** A copy of the boot script for the next boot. */
  readonly program: string;
  readonly units: string;
  /** The folder in which disk devices are named by their EBS volume IDs. */
  readonly devices: string;
  /** The serial console, whose output EC2 keeps. */
  readonly console: string;
}

export const MACHINE_PATHS: MachinePaths = {
  run: '/run/everswarm',
  state: '/var/lib/everswarm',
  docker: '/var/lib/docker',
  dockerSocket: '/run/docker.sock',
  namespaces: '/run/docker/netns',
  daemonJson: '/etc/docker/daemon.json',
  hostname: '/etc/hostname',
  sysctls: '/etc/sysctl.d/99-everswarm.conf',
  kernel: '/proc/sys',
  processes: '/proc',
  program: '/usr/local/lib/everswarm/boot',
  units: '/etc/systemd/system',
  devices: '/dev/disk/by-id',
  console: '/dev/console',
};
