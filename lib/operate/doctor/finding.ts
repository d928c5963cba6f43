/**
 * `error`: a part of the cluster does not work or is at risk. `warning`: it will become a problem, or a service is in
 * trouble. `note`: a recommendation.
 */
export type Severity = 'error' | 'warning' | 'note';

export const CHECKS = [
  'services',
  'access',
  'controller',
  'parts',
  'quorum',
  'machines',
  'roles',
  'strangers',
  'network',
  'ingress',
  'tags',
  'engines',
  'images',
  'workloads',
  'disks',
  'data',
  'backups',
  'launches',
  'encryption',
  'rollouts',
  'tokens',
  'alarms',
  'listeners',
  'declaration',
  'versions',
] as const;
/**
 * The name of a check of `doctor`. `credentials` runs only if an IAM role for services is in use, and `secrets` only if
 * `copyTo` copies backups to another Region. `watchdog` runs only if a machine answers.
 */
export type CheckName = (typeof CHECKS)[number] | 'credentials' | 'secrets' | 'watchdog';

/** A problem that `everswarm doctor` has found, with what to do about it. */
export interface Finding {
  readonly check: CheckName;
  readonly severity: Severity;
  readonly what: string;
  /** What to do about the problem, as a complete sentence. */
  readonly remedy: string;
  /**
   * Set if this problem comes from the cluster's diagnosis, which `status`, the dashboard and the mails show too: the
   * kind of the diagnosed problem, such as `machine-down`.
   */
  readonly kind?: string;
  /** Set if this problem comes from the cluster's diagnosis: the machine, volume or service that it is about. */
  readonly subject?: string;
  /**
   * A key from `SYMPTOM` that identifies this problem, set if the problem may be only the effect of another problem.
   * `withDiagnosis` uses the key to look up the root cause in the cluster's diagnosis, and then removes this field.
   */
  readonly symptom?: string;
  /**
   * The kind of the diagnosed root cause of this problem, such as `machine-down`. `remedy` is then the advice for that
   * cause.
   */
  readonly explainedBy?: string;
}

/** The result of one check of `everswarm doctor`, such as `quorum`: a summary, and the problems that it found. */
export interface CheckResult {
  readonly check: CheckName;
  /**
   * The check's summary, such as `3 machines, all healthy`, which `doctor` prints if the check found no problem. For a
   * skipped check, it says why the check was skipped.
   */
  readonly said: string;
  /** Further facts that `doctor` prints for the check, whether or not it found a problem. @default none */
  readonly details?: readonly string[];
  /** False if the check was skipped. */
  readonly looked: boolean;
  readonly findings: readonly Finding[];
}
