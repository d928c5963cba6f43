/** The step that a probe reports if the boot script has not started. */
const NOT_STARTED = 'none';

/** Says how far an unfinished boot has come, in words that follow "the boot script". */
export function describeBootStep(step: string): string {
  return step === NOT_STARTED ? 'has not been started by cloud-init' : `is at the step "${step}"`;
}
