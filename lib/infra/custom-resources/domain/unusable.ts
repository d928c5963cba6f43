import { DeploymentError } from '../../../aws/deployment-error.ts';

/**
 * The advice for a refused domain, hosted zone or certificate, which completes the sentence "Use …". With
 * `namesCommand`, the text includes the AWS CLI command that lists the choices.
 */
export type DomainRemedy = string | { readonly text: string; readonly namesCommand: true };

interface DomainRefusal {
  readonly field: 'domain' | 'zone' | 'certificate';
  readonly value: string;
  readonly found: string;
  readonly remedy: DomainRemedy;
}

/**
 * The error for a `domain`, `zone` or `certificate` under `ingress` in `swarm.yaml` that can't work. It is worded like
 * the other errors about that file.
 */
export class UnusableDomainError extends DeploymentError {
  readonly refusal: DomainRefusal;
  /**
   * The error's message without its last sentence, "Nothing was created for the domain", which is only true of a
   * deployment.
   */
  readonly problem: string;
  readonly namesCommand: boolean;

  /** @param path the section of `swarm.yaml` that has the refused field, such as `ingress.others[example.com]` */
  constructor(refusal: DomainRefusal, path = 'ingress') {
    const { field, value, found, remedy } = refusal;
    const { text, namesCommand } = typeof remedy === 'string' ? { text: remedy, namesCommand: false } : remedy;
    const problem = `${path}.${field}: "${value}" ${found}. Use ${text}.`;
    super('UnusableDomain', `${problem} Nothing was created for the domain.`);
    this.refusal = refusal;
    this.problem = problem;
    this.namesCommand = namesCommand;
  }
}

export function unusableDomainError(
  field: DomainRefusal['field'],
  value: string,
  found: string,
  remedy: DomainRemedy,
): UnusableDomainError {
  return new UnusableDomainError({ field, value, found, remedy });
}
