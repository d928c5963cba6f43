import { type AcmService, createAcmService } from './acm/service.ts';
import type { Region } from './region.ts';
import { createRoute53Service, type Route53Service } from './route-53/service.ts';

/** What a domain needs: its DNS zones and its certificates. */
export interface DomainServices {
  readonly route53: Route53Service;
  readonly acm: AcmService;
}

/** Creates both services, and lets the load balancers use the certificates. @param shared another Region's Route 53 */
export function createDomainServices(
  { context, settings, internals, linkCertificates }: Region,
  shared?: Route53Service,
): DomainServices {
  const route53 =
    shared ?? createRoute53Service(context, settings.recordMilliseconds, settings.throttle === 'published');
  const { listeners } = internals.balancer;
  const acm = createAcmService({
    dns: route53.world,
    issueMilliseconds: settings.certificateMilliseconds,
    usersOf: (certificateArn) => {
      const using = listeners.filter(({ tls, certificateList = [] }) =>
        [tls?.certificateArn, ...certificateList].includes(certificateArn),
      );
      return [...new Set(using.map(({ balancerArn }) => balancerArn))];
    },
  });
  linkCertificates(acm.certificates);
  return { route53, acm };
}
