import { Fn, Lazy, Token } from 'aws-cdk-lib';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import * as elb from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import * as iam from 'aws-cdk-lib/aws-iam';
import type { RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct, type IConstruct } from 'constructs';
import { NO_SERVICE } from '../../../cluster/addresses/guards.ts';
import { WEB_PORTS } from '../../../cluster/addresses/sites.ts';
import { domainsOf, redirectsOf, secureIngress } from '../../../spec/settings/ingress.ts';
import type { ClusterSpec, IngressDeployment, IngressSpec } from '../../../spec/spec.ts';
import { acknowledge, acknowledgeWildcards } from '../acknowledge.ts';
import { LambdaFunction } from '../lambda-function.ts';
import {
  type AddressPolicyProps,
  addressStatements,
  addressWildcards,
  removeAddressStatements,
} from '../policies/ingress-policy.ts';
import { SwarmDomain } from './domain.ts';
import { chooseIngressSubnets, warnAboutIngressSubnets } from './ingress-subnets.ts';
import type { NetworkChoices, SwarmNetwork } from './network.ts';
import { OtherDomains } from './other-domains.ts';
import { WwwRedirects } from './www-redirects.ts';

export interface SwarmIngressProps {
  readonly cluster: string;
  readonly spec: ClusterSpec;
  readonly ingress: IngressSpec;
  readonly network: SwarmNetwork;
  readonly ingressSubnets: NetworkChoices['ingressSubnets'] | undefined;
  readonly logRetention: RetentionDays;
}

/**
 * All TCP ports on which a service can be published. The others belong to SSH, to Docker's API, and to Swarm, which uses
 * 2377 and 7946.
 */
const SERVICE_PORTS: readonly [from: number, to: number][] = [
  [1, 21],
  [23, 2374],
  [2378, 7945],
  [7947, 65535],
];

const OPEN = 'Everybody who can reach the load balancer may use the services.';

const NOT_FOUND = elb.ListenerAction.fixedResponse(NO_SERVICE.status, {
  contentType: NO_SERVICE.contentType,
  messageBody: NO_SERVICE.body,
});

/** The highest priority number that ELB allows, so that all other rules come first. Source: ELB API, `CreateRule`. */
const LAST_PRIORITY = 50_000;

/**
 * A load balancer for the services of the Swarm. The controller adds a rule and a target group for each service that
 * has a URL. The targets are the managers, because they keep their IP addresses, and every machine of a Swarm answers
 * on a published port.
 */
export class SwarmIngress extends Construct {
  readonly balancer: elb.ApplicationLoadBalancer;
  /** The listener with the services' rules. It answers with 404 if no rule matches. */
  readonly listener: elb.ApplicationListener;
  /** The HTTP listener that redirects to `listener`, or `undefined` if the services are served over HTTP. */
  readonly redirect: elb.ApplicationListener | undefined;
  /** The first of `domains`; `undefined` if the load balancer speaks HTTP only. */
  readonly domain: SwarmDomain | undefined;
  readonly domains: readonly SwarmDomain[];
  private readonly props: SwarmIngressProps;
  private readonly isInternal: boolean;
  private readonly lastCheck: IConstruct | undefined;

  constructor(scope: Construct, id: string, props: SwarmIngressProps) {
    super(scope, id);
    this.props = props;
    const { network } = props;
    const { subnets, isPublic } = chooseIngressSubnets(network, props.ingressSubnets);
    this.isInternal = !isPublic;
    warnAboutIngressSubnets(this, props, subnets);
    const clients = new ec2.SecurityGroup(this, 'Clients', {
      vpc: network.vpc,
      description: 'Load balancer of the Swarm, reached by everybody',
      allowAllOutbound: true,
    });
    acknowledge(clients, 'AwsSolutions-EC23', OPEN);
    this.balancer = new elb.ApplicationLoadBalancer(this, 'Balancer', {
      vpc: network.vpc,
      vpcSubnets: { subnets: [...subnets] },
      internetFacing: isPublic,
      securityGroup: clients,
    });
    acknowledge(
      this.balancer,
      'AwsSolutions-ELB2',
      'Access logs need a bucket, which costs money. Add them with swarm.ingress.balancer.logAccessLogs().',
    );
    const { cluster, logRetention } = props;
    const secure = secureIngress(props.ingress);
    const first = secure && new SwarmDomain(this, 'Domain', { cluster, logRetention, ingress: secure });
    const further = domainsOf({ others: props.ingress.others });
    const others =
      further.length === 0 ? undefined : new OtherDomains(this, 'Others', { cluster, logRetention, others: further });
    this.domains = [...(first === undefined ? [] : [first]), ...(others?.domains ?? [])];
    this.domain = this.domains[0];
    // The checks run one at a time, because Route 53 takes 50 requests at once, and then 10 a second.
    for (const check of new Set(this.domains.map(({ check: { resource } }) => resource))) {
      this.checksBefore([check]);
      this.lastCheck = check;
    }
    this.checksBefore([clients, this.balancer]);
    const http = this.balancer.addListener('Http', { port: 80, defaultAction: NOT_FOUND });
    this.listener = this.domain === undefined ? http : this.addHttps(this.domain, http, clients);
    this.redirect = this.domain && http;
    first?.leadTo(this.balancer);
    others?.serveOn(this.balancer, this.listener);
    const redirects = redirectsOf(props.ingress);
    if (redirects.length > 0)
      new WwwRedirects(this, 'Www', { cluster, logRetention, redirects, listener: this.listener });
    for (const [from, to] of SERVICE_PORTS) {
      network.managers.addIngressRule(clients, ec2.Port.tcpRange(from, to), 'Services, from the load balancer');
    }
  }

  /**
   * Makes CloudFormation check all domains before it creates `parts`, so that a refusal leaves nothing to roll back.
   * The domains are checked in a chain, so it is enough to wait for the last one.
   */
  checksBefore(parts: readonly IConstruct[]): void {
    if (this.lastCheck === undefined) return;
    for (const part of parts) part.node.addDependency(this.lastCheck);
  }

  /**
   * The parts for which all other parts of the load balancer wait. A dependency of every part would bring a template
   * with many domains to its size limit.
   */
  listFirstParts(): readonly IConstruct[] {
    const functions = this.node.findAll().filter((part) => part instanceof LambdaFunction);
    return [this.balancer, ...this.balancer.connections.securityGroups, ...functions];
  }

  private addHttps(
    domain: SwarmDomain,
    http: elb.ApplicationListener,
    clients: ec2.ISecurityGroup,
  ): elb.ApplicationListener {
    const https = this.balancer.addListener('Https', {
      port: 443,
      open: false,
      certificates: [domain.certificate],
      sslPolicy: elb.SslPolicy.RECOMMENDED_TLS,
      defaultAction: NOT_FOUND,
    });
    // Port 443 and the redirect are separate resources. An update to `ingress: {}` then deletes them only after the
    // controller has added rules to the HTTP listener, so visitors always get an answer. CloudFormation would make a
    // change of the security group itself, or of the default action, earlier.
    const access = new ec2.CfnSecurityGroupIngress(this, 'HttpsClients', {
      groupId: clients.securityGroupId,
      description: 'Allow from anyone on port 443',
      cidrIp: '0.0.0.0/0',
      ipProtocol: ec2.Protocol.TCP,
      fromPort: 443,
      toPort: 443,
    });
    acknowledge(access, 'AwsSolutions-EC23', OPEN);
    const redirect = new elb.ApplicationListenerRule(this, 'ToHttps', {
      listener: http,
      priority: LAST_PRIORITY,
      conditions: [elb.ListenerCondition.pathPatterns(['*'])],
      action: elb.ListenerAction.redirect({ protocol: 'HTTPS', port: '443', permanent: true }),
    });
    redirect.node.addDependency(https, access);
    return https;
  }

  /** The ARNs and names of the load balancer that the controller needs. */
  reference(): IngressDeployment {
    const redirects = redirectsOf(this.props.ingress).map(({ from, to }) => ({ from, to }));
    return {
      loadBalancerArn: this.balancer.loadBalancerArn,
      listenerArn: this.listener.listenerArn,
      vpcId: this.props.network.vpc.vpcId,
      dnsName: this.balancer.loadBalancerDnsName,
      isInternal: this.isInternal,
      ...(this.domain && { secureHosts: Fn.split(',', this.domains.map(({ check }) => check.names).join(',')) }),
      ...(this.redirect && { redirectListenerArn: this.redirect.listenerArn }),
      ...(redirects.length > 0 && { redirects }),
      // The value is lazy, because users add their listeners after this construct exists.
      otherPorts: Lazy.list({ produce: () => this.listOtherPorts() }, { omitEmpty: true }),
    };
  }

  /** Looks at the whole app, because a listener may be in another stack, or on a load balancer in front of this one. */
  private listOtherPorts(): string[] {
    const listeners = this.node.root.node.findAll().filter((construct) => construct instanceof elb.CfnListener);
    const ports = listeners.flatMap(({ port }) => (port === undefined || Token.isUnresolved(port) ? [] : port));
    return [...new Set(ports)].filter((port) => !WEB_PORTS.includes(port)).map(String);
  }

  /**
   * Lets the controller manage the services' rules and target groups, and the deployment function remove them. These
   * policies are resources of their own, so that an update that removes the load balancer deletes them last. The
   * controller's policy is a managed one, because its inline policies are near IAM's size limit.
   */
  allow(controller: iam.IRole, deployment: iam.IRole): void {
    const { balancer, listener, redirect } = this;
    const listeners = [listener, ...(redirect === undefined ? [] : [redirect])];
    const props: AddressPolicyProps = { cluster: this.props.cluster, balancer, listeners };
    const manage = new iam.ManagedPolicy(this, 'ManageAddresses', {
      description: 'Lets the controller manage the addresses of services on the load balancer',
      roles: [controller],
      statements: addressStatements(this, props),
    });
    const remove = new iam.Policy(this, 'Remove', {
      roles: [deployment],
      statements: removeAddressStatements(this, props),
    });
    for (const policy of [manage, remove]) acknowledgeWildcards(policy, addressWildcards(this, props));
  }
}
