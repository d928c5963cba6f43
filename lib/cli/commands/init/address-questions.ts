import { shortList } from '../../../base/text/few.ts';
import { EVERY_HOST } from '../../../cluster/addresses/labels.ts';
import { isCoveredByCertificate } from '../../../cluster/addresses/secure-hosts.ts';
import type { ServiceFacts } from '../../../services/commands/init/service-facts.ts';
import { findWebPorts } from '../../../services/commands/init/web-port.ts';
import { createProblems } from '../../../spec/read/problems.ts';
import { readDomain } from '../../../spec/settings/domain-name.ts';
import { INGRESS_FIELDS } from '../../../spec/settings/ingress.ts';
import { CliError } from '../../cli-error.ts';
import { EXIT } from '../../exit-codes.ts';
import { CADDY } from '../../init/caddy.ts';
import { linesToAdd } from '../../init/compose-file.ts';
import type { DomainProof } from '../../init/spec-file.ts';
import { findDeclaringComposeFile } from './compose-change.ts';
import { type AskQuestion, NONE, RefusedAnswer } from './interview.ts';
import type { InitOptions } from './options.ts';
import type { InitAnswers, InterviewContext } from './questions.ts';

function parseDomain(answer: string): string | RefusedAnswer {
  const problems = createProblems(() => undefined);
  return readDomain(answer, [], problems) ?? new RefusedAnswer(problems.all.map(({ remedy }) => remedy).join());
}

/** The host names that the services already have in their `everswarm.host` labels. */
export function declaredHosts(services: readonly ServiceFacts[]): readonly string[] {
  return services.flatMap(({ host }) => host?.split(',') ?? []).map((host) => host.trim());
}

export function askDomain(
  ask: AskQuestion,
  options: InitOptions,
  services: readonly ServiceFacts[],
): Promise<string | undefined> {
  const declared = declaredHosts(services).map((host) => parseDomain(host.replace(/^\*\./, '')));
  const [first, ...others] = declared.filter((host) => typeof host === 'string').sort((a, b) => a.length - b.length);
  const coversAllHosts = others.every((host) => isCoveredByCertificate(host, [`${first}`, `*.${first}`]));
  return ask({
    flag: '--domain',
    flagValue: options.domain,
    label: 'Domain',
    text: 'Which domain will people open?',
    hint: "For example guestbook.example.com. With none, they use the load balancer's own name, over HTTP.",
    fallback: (coversAllHosts ? first : first?.replace(/^[^.]+\./, '')) ?? NONE,
    read: (answer) => (answer === NONE ? undefined : parseDomain(answer)),
  });
}

const LATER = 'later';

/** The monthly prices of HTTPS with a load balancer and with Caddy, as text for the user. */
export interface HttpsPrices {
  readonly balancer: string;
  /** The monthly price of the whole cluster if the web server Caddy serves HTTPS instead of a load balancer. */
  readonly caddy: string;
}

/** Looks for the domain's zone or certificate in the account, and says what the answer `later` leads to. */
async function proposeProof(account: InterviewContext['account'], domain: string) {
  const zoneInAccount = await account?.zoneOf(domain);
  const later =
    account === undefined || zoneInAccount !== undefined
      ? 'HTTP only, until you write one of them into swarm.yaml'
      : 'elsewhere, and it has no certificate yet: `init` offers one';
  return { zoneInAccount, later, fallback: zoneInAccount ?? (await account?.findCertificate(domain)) ?? LATER };
}

export async function askZoneOrCertificate(
  ask: AskQuestion,
  { options, account, whyNoCaddy }: Pick<InterviewContext, 'options' | 'account' | 'whyNoCaddy'>,
  { domain, prices }: { readonly domain: string | undefined; readonly prices: HttpsPrices },
): Promise<DomainProof | typeof CADDY | undefined> {
  const flag = options.certificate === undefined ? '--zone' : '--certificate';
  if (options.zone !== undefined && options.certificate !== undefined) {
    const remedy = 'Use --zone if the DNS of the domain is in Route 53, or --certificate if it is elsewhere.';
    throw new CliError(EXIT.usage, '--zone creates a certificate, so it excludes --certificate', remedy);
  }
  const typed = options.zone ?? options.certificate;
  if (domain === undefined) {
    if (typed === undefined) return undefined;
    throw new CliError(EXIT.usage, `${flag} is for a domain`, 'Add --domain, such as --domain guestbook.example.com.');
  }
  const { zoneInAccount, fallback, later } = await proposeProof(typed === undefined ? account : undefined, domain);
  const caddyObstacle = (options.machines ?? '1') === '1' ? whyNoCaddy : 'Caddy is for one machine';
  const caddy = `anywhere, and Caddy gets the certificate: one machine without a load balancer, ${prices.caddy} in all`;
  return await ask<DomainProof | typeof CADDY | undefined>({
    flag,
    flagValue: typed,
    label: 'Zone or certificate',
    text: `Where is the DNS of ${domain}?`,
    hint: `${caddyObstacle === undefined ? `Except with ${CADDY}, a` : 'A'} load balancer serves the domain: ${prices.balancer}.`,
    choices: [
      zoneInAccount === undefined
        ? { lead: 'Z0123…', text: 'in Route 53, in this zone: aws route53 list-hosted-zones' }
        : { lead: zoneInAccount, text: 'in Route 53, in this zone of your account' },
      { lead: 'arn:aws:acm:…', text: 'elsewhere, and this is its certificate: everswarm docs addresses' },
      ...(caddyObstacle === undefined ? [{ lead: CADDY, text: caddy }] : []),
      { lead: LATER, text: later },
    ],
    fallback,
    read(answer) {
      const zone = INGRESS_FIELDS.zone.safeParse(answer).data;
      if (zone !== undefined) return { zone };
      if (INGRESS_FIELDS.certificate.safeParse(answer).success) return { certificate: answer };
      if (answer === LATER) return undefined;
      if (answer === CADDY && caddyObstacle === undefined) return CADDY;
      const because = answer === CADDY ? `, because ${caddyObstacle}. See \`everswarm docs one-machine\`` : '';
      return new RefusedAnswer(
        `the ID of a zone such as Z0123456789ABC, the ARN of a certificate, or ${LATER}${because}`,
      );
    },
  });
}

export interface AddressOffer {
  readonly domain: string | undefined;
  /** The host name that the public service gets, unless the user chooses another name with `--host`. */
  readonly host: string | undefined;
  readonly hint: string | undefined;
  /** Whether the cluster has a load balancer even if no service gets a URL. */
  readonly hasIngress: boolean;
}

/**
 * Asks which service gets the URL. The result has no `address` if the user chose none, or a service has a URL already.
 */
export async function askPublicService(
  ask: AskQuestion,
  interview: InterviewContext,
  offer: AddressOffer,
): Promise<Pick<InitAnswers, 'address' | 'notes'>> {
  const {
    options,
    compose: { services, deployed, choice },
  } = interview;
  const { domain, hint } = offer;
  const noAddress = { address: undefined, notes: [] };
  if (options.service === undefined && (services.length === 0 || declaredHosts(services).length > 0)) return noAddress;
  const host = chooseHost(options.host, offer);
  const service = await ask({
    flag: '--service',
    flagValue: options.service,
    label: 'Service',
    text: `Which service answers at ${host === EVERY_HOST ? (domain ?? 'the load balancer') : host}?`,
    hint: [choice.doubt && `There is no default: ${choice.doubt}.`, hint].filter(Boolean).join(' ') || undefined,
    choices: [
      ...services.map((candidate) => ({ lead: candidate.name, text: describeService(candidate) })),
      { lead: NONE, text: 'no address' },
    ],
    fallback: choice.doubt === undefined ? choice.service.name : NONE,
    read(answer) {
      const named = services.find(({ name }) => name === answer);
      if (named !== undefined || answer === NONE) return named;
      return new RefusedAnswer(`one of ${[...services.map(({ name }) => name), NONE].join(', ')}`);
    },
  });
  if (service === undefined && options.service === undefined && choice.doubt !== undefined) {
    return { ...noAddress, notes: explainHowToPublish(interview, { ...offer, host }) };
  }
  if (service === undefined || service.host !== undefined) return noAddress;
  const port = await askPort(ask, interview, service);
  return { address: { service, host, port }, notes: warnOfProxyRoutes(service, deployed) };
}

function askPort(ask: AskQuestion, { options, compose }: InterviewContext, service: ServiceFacts): Promise<number> {
  const ports = [...service.published, ...service.inner];
  const proposed = service.name === compose.choice.service?.name ? compose.choice.port : undefined;
  return ask<number>({
    flag: '--port',
    flagValue: options.port ?? (ports.length === 1 ? ports.join() : undefined),
    label: 'Port',
    text: `At which port does ${service.name} speak HTTP, inside its container?`,
    fallback: `${proposed ?? findWebPorts(service)[0] ?? ports[0] ?? 80}`,
    read(answer) {
      const isPort = /^[1-9]\d*$/.test(answer) && Number(answer) <= 65_535;
      return isPort ? Number(answer) : new RefusedAnswer('a port from 1 to 65535');
    },
  });
}

/**
 * Makes warnings for a project that has its own reverse proxy. The load balancer will reach the public service
 * directly, so the proxy's access checks no longer protect that service, and the other services behind the proxy get no
 * URL.
 */
function warnOfProxyRoutes(service: ServiceFacts, deployed: readonly ServiceFacts[]): readonly string[] {
  const protections = [...new Set(service.routes.flatMap((route) => route.guards))];
  const notes = protections.map(
    (protection) => `The address of ${service.name} bypasses the proxy, and so ${protection}.`,
  );
  const routedServices = deployed
    .filter((candidate) => candidate.name !== service.name && candidate.routes.length > 0)
    .map(({ name }) => name);
  if (routedServices.length > 0) {
    notes.push(`The routes to ${shortList(routedServices)} get no address: \`everswarm docs addresses\`.`);
  }
  return notes;
}

/** Explains how to give a service a URL by hand, because `init` can't tell which service should be public. */
function explainHowToPublish(
  { compose, root }: InterviewContext,
  { host, hasIngress }: AddressOffer & { host: string },
): readonly string[] {
  const { service, doubt, port = service && findWebPorts(service)[0] } = compose.choice;
  const file = service === undefined ? compose.path : findDeclaringComposeFile(service, root);
  const ingress = hasIngress ? '' : '`ingress: {}` to swarm.yaml, and ';
  return [
    `Nothing is public, because ${doubt}.`,
    [
      `To give ${service?.name ?? 'a service'} an address, add ${ingress}this to ${file}:`,
      ...linesToAdd({ host, ...(service && { service }), ...(port && { port }) }),
    ].join('\n'),
  ];
}

function chooseHost(typedHost: string | undefined, { domain, host }: AddressOffer): string {
  if (typedHost === undefined) return host ?? EVERY_HOST;
  const name = parseDomain(typedHost);
  if (typeof name === 'string' && (domain === undefined || isCoveredByCertificate(name, [domain, `*.${domain}`])))
    return name;
  const remedy = `Use a name such as www.${domain ?? 'example.com'}. A certificate covers one level below the domain.`;
  throw new CliError(EXIT.usage, `--host is "${typedHost}"`, remedy);
}

function describeService({ image, isBuilt, published, inner }: ServiceFacts): string {
  const ports = [...published, ...inner];
  const portsText = ports.length === 0 ? '' : `port${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`;
  return [isBuilt ? 'your build' : image.replace(/@sha256:.*/, ''), portsText].filter((part) => part !== '').join(', ');
}
