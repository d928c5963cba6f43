/** How visitors reach the cluster: the domain, its certificate, and the services that get URLs. */

import { findDirectProxy } from '../../../services/commands/init/choose-service.ts';
import { CliError } from '../../cli-error.ts';
import { EXIT } from '../../exit-codes.ts';
import { CADDY, FLAVOR } from '../../init/caddy.ts';
import type { SpecFront } from '../../init/spec-file.ts';
import {
  askDomain,
  askZoneOrCertificate,
  declaredHosts,
  type HttpsPrices,
  type HttpsQuestion,
  parseDomain,
} from './address-questions.ts';
import { offerCertificate } from './certificate-offer.ts';
import { type AskQuestion, NONE } from './interview.ts';
import { askPlainHttp, explainForwarding, explainMissingHttps } from './plain-http.ts';
import type { InitAnswers, InterviewContext } from './questions.ts';
import { askPublicServices } from './service-questions.ts';

type Entrance = Pick<InitAnswers, 'addresses' | 'hasCaddy' | 'openDomain' | 'notes'> & {
  /** The part that belongs in `swarm.yaml`. */
  readonly front: SpecFront;
  /** Whether the project's own Caddy still lacks its URL, and will need a cluster of one machine. @default false */
  readonly awaitsCaddy?: boolean;
};

/** Asks for the domain, its certificate and the public services, in the same way for a first and a later run. */
export async function askEntrance(
  ask: AskQuestion,
  interview: InterviewContext,
  prices: HttpsPrices,
): Promise<Entrance> {
  const { options, compose } = interview;
  const whyNoCaddy = (options.machines ?? '1') === '1' ? interview.whyNoCaddy : 'Caddy is for one machine';
  const prefersCaddy =
    whyNoCaddy === undefined && !options.plainHttp && findDirectProxy(compose.choice, options.service) !== undefined;
  const domain = await askDomain(ask, options, compose);
  const wanted = { domain, prices, prefersCaddy };
  const { https, notes: httpsNotes } = await askHttps(ask, { ...interview, whyNoCaddy }, wanted);
  const hasCaddy = https === CADDY || (prefersCaddy && domain === undefined);
  const proof = https === CADDY ? undefined : https;
  const { addresses, notes: advice } = await askPublicServices(ask, interview, {
    domain,
    host: domain,
    hint: domain === undefined && !hasCaddy ? `An address needs a load balancer: ${prices.balancer}.` : undefined,
    hasIngress: https !== undefined || (domain !== undefined && options.plainHttp),
    hasCaddy,
  });
  const notes = [...httpsNotes, ...advice];
  if (hasCaddy) return enterThroughCaddy({ addresses, notes }, prefersCaddy);
  const apex = needsApexRecord(domain, addresses, interview);
  const entrance = { front: { ingress: { domain, proof, apex } }, addresses, notes };
  return proof === undefined ? await askForHttpOnly(ask, interview, { ...entrance, domain, httpsNotes }) : entrance;
}

function enterThroughCaddy({ addresses, notes }: Pick<Entrance, 'addresses' | 'notes'>, isOwnCaddy: boolean): Entrance {
  if (addresses.length > 0) return { front: { flavor: FLAVOR }, addresses, hasCaddy: true, notes };
  if (isOwnCaddy) return { front: {}, addresses, notes, awaitsCaddy: true };
  const remedy = notes.length > 0 ? notes.join('\n') : 'Name one with --service.';
  throw new CliError(EXIT.usage, 'Caddy needs a service that gets its requests', remedy);
}

/** Whether the domain itself needs a DNS record, and not only the names below it. */
function needsApexRecord(
  domain: string | undefined,
  addresses: Entrance['addresses'],
  { options, compose }: InterviewContext,
): boolean {
  const hosts = declaredHosts(compose.services).concat(addresses.flatMap(({ host }) => host.split(',')));
  // Without any host, a later `init --service` must still be able to give its service the domain itself, unless
  // the user has chosen another host, because the old server may keep the domain's own DNS record.
  const isChosen = hosts.length > 0 || options.service === NONE;
  const plannedHosts = isChosen ? hosts : [options.host === undefined ? domain : parseDomain(options.host)];
  return domain !== undefined && plannedHosts.includes(domain);
}

/** Keeps a load balancer that has no certificate only if the user chooses plain HTTP. */
async function askForHttpOnly(
  ask: AskQuestion,
  { options, compose }: InterviewContext,
  {
    domain,
    httpsNotes,
    ...wanted
  }: Entrance & { readonly domain: string | undefined; readonly httpsNotes: readonly string[] },
): Promise<Entrance> {
  const labelled = compose.services.filter(({ host }) => host !== undefined).map((service) => ({ service }));
  const sites = [...wanted.addresses, ...labelled];
  const [site] = sites;
  const openDomain = domain === undefined ? {} : { openDomain: domain };
  const isChosen =
    site === undefined ? options.plainHttp && domain !== undefined : await askPlainHttp(ask, options, sites);
  if (isChosen) {
    const note = `${domain ?? 'The site'} has no HTTPS yet. To add it, edit \`ingress\` in swarm.yaml: \`everswarm docs addresses\`.`;
    return { ...wanted, ...openDomain, notes: [note, ...wanted.notes] };
  }
  const closed = { ...openDomain, front: {}, addresses: [] };
  if (site !== undefined) {
    const refusal = 'Until then, `everswarm deploy` refuses the label everswarm.host, which needs a load balancer.';
    const meanwhile = labelled.length > 0 ? [refusal] : explainForwarding(site);
    return { ...closed, notes: [...httpsNotes, ...explainMissingHttps(options, domain), ...meanwhile] };
  }
  const { service } = compose.choice;
  return { ...closed, notes: [...wanted.notes, ...(service === undefined ? [] : explainForwarding({ service }))] };
}

async function askHttps(ask: AskQuestion, interview: InterviewContext, wanted: HttpsQuestion) {
  const https = await askZoneOrCertificate(ask, interview, wanted);
  const isAnswered = (https ?? interview.options.zone ?? interview.options.certificate) !== undefined;
  if (isAnswered || wanted.domain === undefined) return { https, notes: [] };
  const { certificate, notes } = await offerCertificate(interview, wanted.domain);
  return { https: certificate === undefined ? undefined : { certificate }, notes };
}
