/** The load balancer's certificate, as this computer sees it. */
export type CertificateSeen = CertificateProblem | { readonly certificateEndsAt?: number };

/** Why this computer refuses the load balancer's certificate, as a browser would. */
export interface CertificateProblem {
  /** The reason, such as `the certificate has expired`. */
  readonly refused: string;
  /**
   * True if the cause may be this computer, such as a wrong clock or a missing root certificate, so that other
   * computers may accept the load balancer's certificate.
   */
  readonly onlyHere?: true;
}
