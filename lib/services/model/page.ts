import type { CertificateProblem } from '../../operate/addresses/certificate.ts';

/** A page of a service behind a load balancer. */
export interface ServicePage {
  /** The balancer's own name. */
  readonly balancer: string;
  /** The host that the request names. Over HTTPS, the balancer's certificate must be for it. */
  readonly host: string;
  readonly path: string;
  /** Whether to use HTTPS. @default false */
  readonly isSecure?: boolean;
  /** Has the key of a private host. @default none */
  readonly cookie?: string;
}

export interface PageAnswer {
  /** `undefined`: the balancer took the request, but no answer came in time. */
  readonly status: number | undefined;
  /** Who answered, as it calls itself. */
  readonly server: string | undefined;
  /** The service redirects this page to itself, so browsers never see it. Noticed only over HTTPS. */
  readonly isLoop?: true;
  /** Over HTTPS: when the balancer's certificate ends, in milliseconds since the epoch. */
  readonly certificateEndsAt?: number;
}

/** @returns `undefined` if this computer can't reach the balancer in time */
export type RequestPage = (page: ServicePage) => Promise<PageAnswer | CertificateProblem | undefined>;
