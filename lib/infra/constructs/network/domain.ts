import { Stack, Token } from 'aws-cdk-lib';
import * as acm from 'aws-cdk-lib/aws-certificatemanager';
import type { ApplicationLoadBalancer } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import { ARecord, HostedZone, type IHostedZone, RecordTarget } from 'aws-cdk-lib/aws-route53';
import { LoadBalancerTarget } from 'aws-cdk-lib/aws-route53-targets';
import { Construct, type IConstruct } from 'constructs';
import { EverswarmError } from '../../../base/errors.ts';
import { dnsRecordNames } from '../../../spec/settings/ingress.ts';
import { DomainCheck, type DomainCheckProps } from './domain-check.ts';

export type SwarmDomainProps = Omit<DomainCheckProps, 'records'>;

/** The certificate belongs to another Region than the stack, so its load balancer can't use it. */
export class CertificateRegionError extends EverswarmError {
  readonly code = 'CertificateRegion';
  constructor(certificate: string, region: string, place = 'ingress') {
    super(
      `${place}.certificate: "${certificate}" is in another Region than the stack, which is in ${region}. ` +
        `Use a certificate in ${region}: aws acm list-certificates --region ${region}`,
    );
    this.name = 'CertificateRegionError';
  }
}

/**
 * The domain of the cluster's services: its certificate, and its records if Route 53 has them.
 * @throws CertificateRegionError
 */
export class SwarmDomain extends Construct {
  readonly name: string;
  readonly certificate: acm.ICertificate;
  readonly check: DomainCheck;
  /** The domain's zone in Route 53, or `undefined` if its DNS is elsewhere. */
  private readonly zone: IHostedZone | undefined;
  private readonly hasApex: boolean;

  constructor(scope: Construct, id: string, props: SwarmDomainProps) {
    super(scope, id);
    const { domain, zone, certificate, apex = false } = props.ingress;
    this.name = domain;
    this.hasApex = apex;
    const place = props.shared && `ingress.others[${domain}]`;
    if (certificate !== undefined) refuseOtherRegion(this, certificate, place);
    const records = dnsRecordNames(domain, apex === true);
    this.check = new DomainCheck(this, 'Check', { ...props, records });
    if (zone === undefined) {
      this.certificate = acm.Certificate.fromCertificateArn(this, 'Certificate', certificate);
      return;
    }
    // The zone may belong to a parent domain. `zoneName` is only used to complete the names of the records.
    this.zone = HostedZone.fromHostedZoneAttributes(this, 'Zone', { hostedZoneId: zone, zoneName: domain });
    this.certificate = new acm.Certificate(this, 'Certificate', {
      domainName: domain,
      subjectAlternativeNames: [`*.${domain}`],
      validation: acm.CertificateValidation.fromDns(this.zone),
    });
    this.certificate.node.addDependency(this.check.resource);
  }

  /** Whether the stack creates the domain's records. */
  get hasRecords(): boolean {
    return this.zone !== undefined;
  }

  /**
   * Creates DNS records that point the domain at the load balancer, if Route 53 has the domain.
   * @param after the resources that must exist before clients can find the records
   */
  leadTo(balancer: ApplicationLoadBalancer, ...after: readonly IConstruct[]): void {
    if (this.zone === undefined) return;
    const { zone, name } = this;
    const target = RecordTarget.fromAlias(new LoadBalancerTarget(balancer));
    const add = (id: string, recordName: string) =>
      new ARecord(this, id, { zone, recordName, target }).node.addDependency(...after);
    add('Names', `*.${name}.`);
    if (this.hasApex) add('Apex', `${name}.`);
  }
}

/** Refuses a certificate from another Region. If the Region is unknown at synthesis, `DomainCheck` does it later. */
function refuseOtherRegion(scope: Construct, certificate: string, place: string | undefined): void {
  const { region } = Stack.of(scope);
  if (!Token.isUnresolved(region) && certificate.split(':')[3] !== region) {
    throw new CertificateRegionError(certificate, region, place);
  }
}
