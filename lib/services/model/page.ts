import type { Timestamp } from '../../base/time.ts';
import type { CertificateProblem } from '../../operate/addresses/certificate.ts';

/** A page of a service behind a load balancer. */
export interface ServicePage {
  /** The DNS name of the load balancer. */
  readonly balancer: string;
  /** The host that the request names. Over HTTPS, the balancer's certificate must be for it. */
  readonly host: string;
  readonly path: string;
  /** Whether to use HTTPS. @default false */
  readonly isSecure?: boolean;
  /** The `Cookie` header, such as the access key that a private URL requires. @default none */
  readonly cookie?: string;
}

export interface PageAnswer {
  /** The HTTP status. It is `undefined` if the load balancer took the request, but no answer came in time. */
  readonly status: number | undefined;
  /** The `Server` header of the answer. */
  readonly server: string | undefined;
  /** The `Location` header of the answer. @default none */
  readonly location?: string;
  /** The `Set-Cookie` headers of the answer. @default none */
  readonly setCookies?: readonly string[];
  /** When the load balancer's certificate expires. Absent without HTTPS. */
  readonly certificateEndsAt?: Timestamp;
}

/** Requests a page from the load balancer. @returns `undefined` if this computer can't reach the balancer in time */
export type RequestPage = (page: ServicePage) => Promise<PageAnswer | CertificateProblem | undefined>;
