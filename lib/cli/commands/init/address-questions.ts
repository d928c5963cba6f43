import { isCoveredByCertificate, PUBLIC_SUFFIX } from '../../../cluster/addresses/secure-hosts.ts';
import { proposeDomain } from '../../../services/commands/init/choose-hosts.ts';
import type { ServiceFacts } from '../../../services/compose/visitors/service-facts.ts';
import { createProblems } from '../../../spec/read/problems.ts';
import { readDomain } from '../../../spec/settings/domain-name.ts';
import { INGRESS_FIELDS } from '../../../spec/settings/ingress.ts';
import { CliError } from '../../cli-error.ts';
import { EXIT } from '../../exit-codes.ts';
import { CADDY } from '../../init/caddy.ts';
import type { DomainProof } from '../../init/spec-file.ts';
import type { ComposeProject } from './compose-project.ts';
import { type AskQuestion, NONE, RefusedAnswer } from './interview.ts';
import type { InitOptions } from './options.ts';
import type { InterviewContext } from './questions.ts';

export function parseDomain(answer: string): string | RefusedAnswer {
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
  { services = [], choice }: Partial<Pick<ComposeProject, 'services' | 'choice'>>,
): Promise<string | undefined> {
  const declared = declaredHosts(services).map((host) => parseDomain(host.replace(/^\*\./, '')));
  const [first, ...others] = declared.filter((host) => typeof host === 'string').sort((a, b) => a.length - b.length);
  const coversAllHosts = others.every((host) => isCoveredByCertificate(host, [`${first}`, `*.${first}`]));
  const parent = first?.replace(/^[^.]+\./, '') ?? '';
  const routed = choice?.doubt === undefined ? proposeDomain(choice?.offered ?? []) : undefined;
  const proposed = routed !== undefined && typeof parseDomain(routed) === 'string' ? routed : NONE;
  return ask({
    flag: '--domain',
    flagValue: options.domain,
    label: 'Domain',
    text: 'Which domain will people open?',
    hint: 'For example guestbook.example.com. HTTPS needs a domain, and you can add one later.',
    fallback: (coversAllHosts || PUBLIC_SUFFIX.test(parent) ? first : parent) ?? proposed,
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

/** What the question about a domain's certificate depends on. */
export interface HttpsQuestion {
  readonly domain: string | undefined;
  readonly prices: HttpsPrices;
  /** Whether the project has a Caddy that works unchanged only without a load balancer. */
  readonly prefersCaddy: boolean;
}

/** Looks for the domain's zone or certificate in the account, and says what the answer `later` leads to. */
async function proposeProof(account: InterviewContext['account'], domain: string) {
  const zoneInAccount = await account?.zoneOf(domain);
  const later =
    account === undefined || zoneInAccount !== undefined
      ? 'no HTTPS yet'
      : 'elsewhere, and it has no certificate yet: `init` offers one';
  return { zoneInAccount, later, fallback: zoneInAccount ?? (await account?.findCertificate(domain)) ?? LATER };
}

export async function askZoneOrCertificate(
  ask: AskQuestion,
  { options, account, whyNoCaddy }: Pick<InterviewContext, 'options' | 'account' | 'whyNoCaddy'>,
  { domain, prices, prefersCaddy }: HttpsQuestion,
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
  const whose = prefersCaddy ? 'your Caddy, with its settings unchanged,' : 'Caddy';
  const caddy = `anywhere, and ${whose} gets the certificate: one machine without a load balancer, ${prices.caddy} in all`;
  return await ask<DomainProof | typeof CADDY | undefined>({
    flag,
    flagValue: typed,
    label: 'Zone or certificate',
    text: `Where is the DNS of ${domain}?`,
    hint: `${whyNoCaddy === undefined ? `Except with ${CADDY}, a` : 'A'} load balancer serves the domain: ${prices.balancer}.`,
    choices: [
      zoneInAccount === undefined
        ? { lead: 'Z0123…', text: 'in Route 53, in this zone: aws route53 list-hosted-zones' }
        : { lead: zoneInAccount, text: 'in Route 53, in this zone of your account' },
      { lead: 'arn:aws:acm:…', text: 'elsewhere, and this is its certificate: everswarm docs addresses' },
      ...(whyNoCaddy === undefined ? [{ lead: CADDY, text: caddy }] : []),
      { lead: LATER, text: later },
    ],
    fallback: prefersCaddy ? CADDY : fallback,
    read(answer) {
      const zone = INGRESS_FIELDS.zone.safeParse(answer).data;
      if (zone !== undefined) return { zone };
      if (INGRESS_FIELDS.certificate.safeParse(answer).success) return { certificate: answer };
      if (answer === LATER) return undefined;
      if (answer === CADDY && whyNoCaddy === undefined) return CADDY;
      const because = answer === CADDY ? `, because ${whyNoCaddy}. See \`everswarm docs one-machine\`` : '';
      return new RefusedAnswer(
        `the ID of a zone such as Z0123456789ABC, the ARN of a certificate, or ${LATER}${because}`,
      );
    },
  });
}
