import { shortList } from '../../../base/text/few.ts';
import { EVERY_HOST } from '../../../cluster/addresses/labels.ts';
import { chooseHosts, type HostAnswers, isCoveredByDomain } from '../../../services/commands/init/choose-hosts.ts';
import { type EntryServiceChoice, findDirectProxy } from '../../../services/commands/init/choose-service.ts';
import { spellHosts } from '../../../services/commands/init/host-variables.ts';
import {
  describeBypass,
  describeFeaturesThatEnd,
  describeOutsideProxy,
  findAddressOf,
  listPlannedAddresses,
} from '../../../services/commands/init/proxy-notes.ts';
import { selectAcceptedHosts } from '../../../services/compose/visitors/accepted-hosts.ts';
import { writeHostLabelLines } from '../../../services/compose/visitors/address-lines.ts';
import { isLabelPath, type ProposedAddress } from '../../../services/compose/visitors/proposed-address.ts';
import type { ServiceFacts } from '../../../services/compose/visitors/service-facts.ts';
import { findWebPorts } from '../../../services/compose/visitors/web-port.ts';
import { withoutDigest } from '../../../services/docker/spec-parts.ts';
import { CliError } from '../../cli-error.ts';
import { EXIT } from '../../exit-codes.ts';
import { linesToAdd, type NewAddress } from '../../init/compose-file.ts';
import { declaredHosts, parseDomain } from './address-questions.ts';
import { findDeclaringComposeFile } from './compose-change.ts';
import type { ComposeProject } from './compose-project.ts';
import { type AskQuestion, NONE, RefusedAnswer } from './interview.ts';
import {
  describeProxyEdit,
  explainEdits,
  formatPublishCommand,
  isRequired,
  listAddressListEdits,
  listNeededEdits,
} from './needed-edits.ts';
import type { InitAnswers, InterviewContext } from './questions.ts';

export interface AddressOffer {
  readonly domain: string | undefined;
  /** The host name that the public service gets, unless the user chooses another name with `--host`. */
  readonly host: string | undefined;
  readonly hint: string | undefined;
  /** Whether the cluster has a load balancer even if no service gets a URL. */
  readonly hasIngress: boolean;
  /** Whether a new Caddy serves the URL, with one host for one service. @default false */
  readonly hasCaddy?: boolean;
}

type AddressesWithNotes = Pick<InitAnswers, 'addresses' | 'notes'>;

/** Asks which services get URLs. There are no `addresses` if the user chose none, or a service has a URL already. */
export async function askPublicServices(
  ask: AskQuestion,
  interview: InterviewContext,
  offer: AddressOffer,
): Promise<AddressesWithNotes> {
  const { options, compose } = interview;
  const { services, choice } = compose;
  const nothing = { addresses: [], notes: [] };
  if (options.service === undefined && (services.length === 0 || declaredHosts(services).length > 0)) return nothing;
  const answers = {
    domain: offer.domain,
    host: chooseHost(options.host, offer),
    isHostTyped: options.host !== undefined,
  };
  const direct = offer.hasCaddy ? findDirectProxy(choice, options.service) : undefined;
  const editsFor = (service: ServiceFacts) => listNeededEdits(service, interview, direct && answers);
  const explainEditsOf = (service: ServiceFacts) => explainEdits(service, editsFor(service), interview, offer);
  const [edit] = choice.service === undefined ? [] : editsFor(choice.service);
  const doubted = edit === undefined ? choice : { ...choice, doubt: edit.cause };
  const question = { ...interview, compose: { ...compose, choice: doubted } };
  const named = await askServices(ask, question, { ...offer, host: answers.host, direct });
  if (named.length === 0 && options.service === undefined && doubted.doubt !== undefined) {
    const edits = choice.service === undefined ? [] : explainEditsOf(choice.service);
    return { ...nothing, notes: edits.length > 0 ? edits : explainHowToPublish(interview, answers, offer) };
  }
  const wanted = named.filter(({ host }) => host === undefined);
  const withheld = wanted.filter((service) => editsFor(service).some(isRequired));
  if (withheld.length > 0) return { ...nothing, notes: withheld.flatMap(explainEditsOf) };
  const { addresses, notes } = await giveAddresses(ask, interview, {
    wanted,
    answers,
    offer,
    isDirect: direct !== undefined,
  });
  return { addresses, notes: [...wanted.flatMap(editsFor).map(describeProxyEdit), ...notes] };
}

/** The services that get URLs, of which the first is the main one, and the answers that shape those URLs. */
interface ChosenServices {
  readonly wanted: readonly ServiceFacts[];
  readonly answers: HostAnswers;
  readonly offer: AddressOffer;
  /** Whether the only service is the project's own Caddy, which visitors reach without a load balancer. */
  readonly isDirect: boolean;
}

async function giveAddresses(
  ask: AskQuestion,
  interview: InterviewContext,
  { wanted, answers, offer, isDirect }: ChosenServices,
): Promise<AddressesWithNotes> {
  const { compose } = interview;
  const { plan } = compose.choice;
  const [first] = wanted;
  if (first === undefined) return { addresses: [], notes: [] };
  const main = offer.hasCaddy && !isDirect ? undefined : findAddressOf(first, plan);
  const port = isDirect ? 443 : await askPort(ask, interview, first);
  const proposals: readonly AddressesWithNotes[] =
    main === undefined
      ? [{ addresses: [{ service: first, host: answers.host, port }], notes: [] }]
      : wanted
          .flatMap((service) => findAddressOf(service, plan) ?? [])
          .map((address) =>
            toNewAddress(address === main ? { ...main, port } : address, chooseHosts(address, main, answers), compose),
          );
  const addresses = proposals.flatMap((proposal) => proposal.addresses).map((address) => ({ ...address, isDirect }));
  const names = addresses.map(({ service }) => service.name);
  return {
    addresses,
    notes: [
      ...describeOutsideProxy(plan, addresses),
      ...describeBypass(plan, names, compose.deployed),
      ...(offer.hasCaddy ? [] : describeFeaturesThatEnd(plan, addresses)),
      ...proposals.flatMap(({ notes }) => notes),
      ...(isDirect ? [] : noteUncoveredHosts(addresses, offer)),
    ],
  };
}

/** Makes a service's URL from the hosts that `deploy` accepts. There is no URL if no host is left. */
function toNewAddress(
  { service, path: routedPath, port, protocol }: ProposedAddress,
  chosenHosts: readonly string[],
  { hostSpellings }: ComposeProject,
): AddressesWithNotes {
  const path = isLabelPath(routedPath) ? routedPath : '';
  const { hosts, notes } = selectAcceptedHosts(service.name, chosenHosts, path);
  if (hosts.length === 0) return { addresses: [], notes };
  const address = {
    service,
    host: hosts.join(),
    hostLabel: spellHosts(hosts, hostSpellings),
    path,
    port: port ?? findWebPorts(service)[0] ?? 80,
    // With `--port`, the user may choose a proxy's port for plain HTTP instead of the proposed one.
    isHttps: protocol === 'https' && port !== 80,
  };
  return { addresses: [address], notes };
}

/** Several services can only be named if a proxy's routes say which requests each of them gets. */
function askServices(
  ask: AskQuestion,
  { options, compose }: InterviewContext,
  { domain, host, hint, hasCaddy, direct }: AddressOffer & { readonly direct: ServiceFacts | undefined },
): Promise<readonly ServiceFacts[]> {
  const { choice } = compose;
  const services = direct === undefined ? compose.services : [direct];
  const routed = hasCaddy ? [] : listPlannedAddresses(choice.plan).map(({ service }) => service.name);
  const offered = hasCaddy ? [] : (choice.offered ?? []).map(({ service }) => service.name);
  const site = host === EVERY_HOST ? (domain ?? 'the load balancer') : host;
  const proposal = offered.length > 0 ? offered.join() : choice.service?.name;
  return ask<readonly ServiceFacts[]>({
    flag: '--service',
    flagValue: options.service,
    label: 'Service',
    text:
      routed.length > 1
        ? 'Which services get the URLs that your proxy gives them?'
        : `Which service answers at ${site}?`,
    hint:
      [choice.doubt && `The default is ${NONE}, because ${choice.doubt}. ${describeExposure(choice)}`, hint]
        .filter(Boolean)
        .join(' ') || undefined,
    choices: [
      ...services.map((candidate) => ({ lead: candidate.name, text: describeService(candidate) })),
      ...(offered.length > 1 ? [{ lead: offered.join(), text: 'each with its hosts and its path' }] : []),
      { lead: NONE, text: 'no address' },
    ],
    fallback: (choice.doubt === undefined ? proposal : undefined) ?? NONE,
    read(answer) {
      const names = [...new Set(answer.split(',').map((name) => name.trim()))];
      const named = names.flatMap((name) => services.find((service) => service.name === name) ?? []);
      const isAllowed = names.length === 1 || names.every((name) => routed.includes(name));
      if ((named.length === names.length && isAllowed) || answer === NONE) return named;
      const several = routed.length > 1 ? `, or several of ${routed.join()}` : '';
      return new RefusedAnswer(`one of ${[...services.map(({ name }) => name), NONE].join(', ')}${several}`);
    },
  });
}

/** Says what becomes public if the user overrules a doubt. */
function describeExposure(choice: EntryServiceChoice): string {
  const names = listProposedNames(choice);
  const subject = names.length === 0 ? 'the service that you name' : shortList(names);
  return `With a URL, everybody on the internet reaches all pages of ${subject}.`;
}

function listProposedNames({ service, offered = [] }: EntryServiceChoice): readonly string[] {
  return offered.length > 0 ? offered.map((address) => address.service.name) : [service?.name ?? []].flat();
}

function askPort(ask: AskQuestion, { options, compose }: InterviewContext, service: ServiceFacts): Promise<number> {
  const ports = [...service.published, ...service.inner];
  const proposed = findAddressOf(service, compose.choice.plan)?.port;
  return ask<number>({
    flag: '--port',
    flagValue: options.port ?? proposed?.toString() ?? (ports.length === 1 ? ports.join() : undefined),
    label: 'Port',
    text: `At which port does ${service.name} speak HTTP, inside its container?`,
    fallback: `${findWebPorts(service)[0] ?? ports[0] ?? 80}`,
    read(answer) {
      const isPort = /^[1-9]\d*$/.test(answer) && Number(answer) <= 65_535;
      return isPort ? Number(answer) : new RefusedAnswer('a port from 1 to 65535');
    },
  });
}

function noteUncoveredHosts(addresses: readonly NewAddress[], { domain }: AddressOffer): readonly string[] {
  if (domain === undefined) return [];
  const hosts = new Set(addresses.flatMap(({ host }) => host.split(',')));
  const uncovered = [...hosts].filter((host) => host !== EVERY_HOST && !isCoveredByDomain(host, domain));
  if (uncovered.length === 0) return [];
  return [
    `The certificate for ${domain} doesn't cover ${shortList(uncovered)}. ` +
      'Add each further domain to `ingress.others` in swarm.yaml (`everswarm docs addresses`).',
  ];
}

/** Explains how to give services URLs by hand, because `init` can't tell that they should be public. */
function explainHowToPublish(
  interview: InterviewContext,
  answers: HostAnswers,
  offer: AddressOffer,
): readonly string[] {
  const { options, compose, root } = interview;
  const { service, doubt, plan, offered = [] } = compose.choice;
  const planned = listPlannedAddresses(plan);
  const main = offered[0] ?? planned[0];
  const subject = service ?? main?.service;
  const file = subject === undefined ? compose.path : findDeclaringComposeFile(subject, root);
  const add = `add ${offer.hasIngress ? '' : '`ingress` to swarm.yaml (`everswarm docs addresses`), and '}this to ${file}:`;
  const cause = `Nothing is public, because ${doubt}.`;
  const edits = subject === undefined ? [] : explainEdits(subject, listAddressListEdits(subject), interview, offer);
  if (edits.length > 0) return edits;
  if (service !== undefined) {
    const command = formatPublishCommand(listProposedNames(compose.choice), options, offer);
    const advice = `${describeExposure(compose.choice)} If you want that, run:\n${command}`;
    return [cause, advice];
  }
  if (main === undefined) return [cause, [`To give a service an address, ${add}`, ...linesToAdd(answers)].join('\n')];
  const withChosenHosts = (address: ProposedAddress): ProposedAddress =>
    answers.domain === undefined ? address : { ...address, hosts: chooseHosts(address, main, answers) };
  const names = shortList(planned.map((address) => address.service.name));
  const lead = `To give ${names} ${planned.length === 1 ? 'an address' : 'addresses'}, ${add}`;
  return [cause, [lead, ...writeHostLabelLines(planned.map(withChosenHosts))].join('\n')];
}

function chooseHost(typedHost: string | undefined, { domain, host }: AddressOffer): string {
  if (typedHost === undefined) return host ?? EVERY_HOST;
  const name = parseDomain(typedHost);
  if (typeof name === 'string' && (domain === undefined || isCoveredByDomain(name, domain))) return name;
  const remedy = `Use a name such as www.${domain ?? 'example.com'}. A certificate covers one level below the domain.`;
  throw new CliError(EXIT.usage, `--host is "${typedHost}"`, remedy);
}

function describeService({ image, isBuilt, published, inner }: ServiceFacts): string {
  const ports = [...published, ...inner];
  const portsText = ports.length === 0 ? '' : `port${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`;
  return [isBuilt ? 'your build' : withoutDigest(image), portsText].filter((part) => part !== '').join(', ');
}
