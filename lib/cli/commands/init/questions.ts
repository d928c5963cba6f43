import { basename } from 'node:path';
import { counted } from '../../../base/text/words.ts';
import { estimateCost } from '../../../spec/cost/estimate.ts';
import { type OwnPrices, PRICE_LIST } from '../../../spec/cost/prices.ts';
import { outsidePorts } from '../../../spec/flavors/outside-ports.ts';
import { parseSpec } from '../../../spec/parse.ts';
import { NAME, NAME_ALLOWED } from '../../../spec/read/fields.ts';
import { DEFAULT_WINDOW } from '../../../spec/settings/disks.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { Account } from '../../init/account/account.ts';
import type { QuotaRoom } from '../../init/account/quotas.ts';
import type { NewAddress } from '../../init/compose-file.ts';
import { CANDIDATES, chooseFallbackTypes } from '../../init/fallback-types.ts';
import { PROCESSORS, type Processor, type SpecChoices, specFile, withFront } from '../../init/spec-file.ts';
import { askDomain, declaredHosts, type HttpsPrices } from './address-questions.ts';
import { askAlertAddress } from './alerts-question.ts';
import { findObstacleInSpec, parseSpecWithCaddyFlavor } from './caddy-choice.ts';
import { offerCertificate } from './certificate-offer.ts';
import type { ComposeProject } from './compose-project.ts';
import { askEntrance } from './entrance-questions.ts';
import { type AskPerson, type AskQuestion, NONE, RefusedAnswer } from './interview.ts';
import type { InitOptions } from './options.ts';
import { askPublicServices } from './service-questions.ts';

const OUTAGE_NOTE =
  `The machine is replaced about once a month, for a newer image: ${DEFAULT_WINDOW}. Your services stop for some ` +
  'minutes then. To decide each time yourself, remove `outage: window` from swarm.yaml.';

export interface InterviewContext {
  readonly options: InitOptions;
  readonly compose: ComposeProject;
  /** The folder of the Compose file. */
  readonly folder: string;
  /** The folder that `init` prepares. */
  readonly root: string;
  /** Whether the project has no `swarm.yaml` yet. */
  readonly isFirstRun: boolean;
  readonly prices: OwnPrices;
  /**
   * Why `init` can't add the web server Caddy to this project for HTTPS, as text that can follow "because". It is
   * `undefined` if Caddy can be added.
   */
  readonly whyNoCaddy: string | undefined;
  /** The AWS account, unless it can't be read or the user has passed `--no-check`. */
  readonly account: Account | undefined;
  readonly askPerson: AskPerson;
  /** The `user.email` of Git in the project's folder. */
  readonly gitEmail: string | undefined;
}

export interface InitAnswers {
  readonly spec: ClusterSpec;
  /** The new text of `swarm.yaml`, or `undefined` if that file stays as it is. */
  readonly text: string | undefined;
  /** The URLs that services get. The first is that of the main service. */
  readonly addresses: readonly NewAddress[];
  /** Whether Caddy serves the URL, in the place of a load balancer. @default false */
  readonly hasCaddy?: boolean;
  /** The stack's name that `init` adds to the Compose file. It is `undefined` if the file has a name already. */
  readonly stack: string | undefined;
  /** The domain that the user chose, if it has neither a Route 53 zone nor a certificate yet, and so no HTTPS. */
  readonly openDomain?: string;
  /** Whether options such as `--domain` were used, although `swarm.yaml` exists. @default false */
  readonly hasAskedEntrance?: boolean;
  readonly notes: readonly string[];
}

export const monthly = (dollars: number): string => `$${Math.round(dollars).toLocaleString('en-US')} a month`;

/**
 * Asks all questions of `init`, for a project that has no `swarm.yaml` yet, and builds that file's text from the
 * answers.
 */
export async function askForNewCluster(ask: AskQuestion, interview: InterviewContext): Promise<InitAnswers> {
  const { options, prices } = interview;
  const name = await askClusterName(ask, interview);
  const cost = (choices: Partial<SpecChoices>) => estimateNewCluster(interview, choices);
  const { front, awaitsCaddy, ...entrance } = await askEntrance(ask, interview, priceHttps(interview));
  const email = await askAlertAddress(ask, { typed: options.email, gitEmail: interview.gitEmail });
  const processor = await askProcessor(
    ask,
    interview,
    (architecture) => cost({ processor: architecture }).groups[0]?.month ?? 0,
  );
  const price = (machines: number) => cost({ ...front, processor, machines }).month;
  const room = await interview.account?.readRoom(name, PROCESSORS[processor]);
  const machines = entrance.hasCaddy || awaitsCaddy ? 1 : await askMachines(ask, options, { price, room });
  const fallbackTypes = chooseFallbackTypes(processor, await interview.account?.offeringsOf(CANDIDATES[processor]));
  const text = specFile({ name, ...front, email, processor, fallbackTypes, machines }, prices);
  const notes = [...entrance.notes, ...(machines === 1 ? [...noteLowQuota(room), OUTAGE_NOTE] : [])];
  const stack = await askStack(
    ask,
    { ...interview, options: { ...options, stack: options.stack ?? proposeStackName(interview, name) } },
    name,
  );
  return { ...entrance, spec: await parseSpecWithCaddyFlavor(text), text, stack, notes };
}

function estimateNewCluster(interview: InterviewContext, choices: Partial<SpecChoices>) {
  const usual = { name: 'swarm', processor: chooseDefaultProcessor(interview), machines: 1 };
  return estimateCost(parseSpec(specFile({ ...usual, ...choices })), interview.prices);
}

function priceHttps(interview: InterviewContext): HttpsPrices {
  const { balancer } = estimateNewCluster(interview, { ingress: { apex: false } });
  return { balancer: monthly(balancer.month), caddy: monthly(estimateNewCluster(interview, {}).month) };
}

/** The project's `swarm.yaml`, as it is before `init`. */
export interface ExistingSpec {
  readonly spec: ClusterSpec;
  readonly text: string;
  /** Reads the file as it would be with another text, and with Caddy's flavor. */
  readWith(text: string): Promise<ClusterSpec>;
}

/** Adds a load balancer or Caddy to a cluster that has neither, because the user has typed an option that needs one. */
async function askForLateEntrance(
  ask: AskQuestion,
  interview: InterviewContext,
  existing: ExistingSpec,
): Promise<Omit<InitAnswers, 'stack'>> {
  const whyNoCaddy = findObstacleInSpec(existing.spec, existing.text) ?? interview.whyNoCaddy;
  const { front, ...entrance } = await askEntrance(ask, { ...interview, whyNoCaddy }, priceHttps(interview));
  const text = withFront(existing.text, front);
  const replacement = 'If the cluster runs already, `npx cdk deploy` replaces its machine, to open the ports of Caddy.';
  const notes = [...entrance.notes, ...(entrance.hasCaddy ? [replacement] : [])];
  return { ...entrance, notes, text, spec: await existing.readWith(text), hasAskedEntrance: true };
}

/**
 * Asks the questions of `init` for a project that has a `swarm.yaml` already, such as a fresh clone. What can be left is
 * the stack's name, and how visitors reach which service.
 */
export async function askForExistingSpec(
  ask: AskQuestion,
  interview: InterviewContext,
  existing: ExistingSpec,
): Promise<InitAnswers> {
  const { options, compose } = interview;
  const { spec } = existing;
  const stack = await askStack(ask, interview, spec.cluster);
  const wantsService = (options.service ?? NONE) !== NONE;
  const wantsEntrance = wantsService || options.plainHttp || (options.domain ?? NONE) !== NONE;
  const hasOwnEntrance = outsidePorts(spec).some(({ from, to }) =>
    [80, 443].some((port) => from <= port && port <= to),
  );
  if (wantsEntrance && spec.ingress === undefined && !hasOwnEntrance) {
    return { ...(await askForLateEntrance(ask, interview, existing)), stack };
  }
  const answers = {
    spec,
    text: undefined,
    addresses: [],
    stack,
    notes: await offerLateCertificate(ask, interview, spec),
  };
  if (spec.ingress === undefined) {
    const note =
      '--service has no effect, because a URL needs `ingress` in swarm.yaml. See `everswarm docs addresses`.';
    return { ...answers, notes: wantsService ? [...answers.notes, note] : answers.notes };
  }
  const { domain, apex } = spec.ingress;
  const host = domain === undefined || apex === true ? domain : `${spec.cluster}.${domain}`;
  // If the Compose file already names its stack, a service without a URL may be private on purpose. So `init` then
  // gives a service a URL only if the user asks for that with `--service`.
  if (options.service === undefined && compose.name !== undefined)
    return { ...answers, notes: [...answers.notes, ...offerPublishing(interview)] };
  const { addresses, notes } = await askPublicServices(ask, interview, {
    domain,
    host,
    hint: undefined,
    hasIngress: true,
  });
  return { ...answers, addresses, notes: [...answers.notes, ...notes] };
}

/** Other Compose files may show a site that the first run of `init` didn't see. */
function offerPublishing({ options, compose: { services, choice } }: InterviewContext): readonly string[] {
  const { service } = choice;
  if (options.file.length === 0 || service === undefined || declaredHosts(services).length > 0) return [];
  const lead = `No service has a URL. To let everybody on the internet reach ${service.name}, run:`;
  return [`${lead}\neverswarm init --service ${service.name}`];
}

/** Offers a certificate for `--domain` to a project whose `ingress`, which `init` never edits, has no domain yet. */
async function offerLateCertificate(
  ask: AskQuestion,
  interview: InterviewContext,
  spec: ClusterSpec,
): Promise<readonly string[]> {
  const { options, account } = interview;
  if (options.domain === undefined || spec.ingress?.domain !== undefined || account === undefined) return [];
  const domain = await askDomain(ask, options, {});
  if (domain === undefined) return [];
  const found = await account.findCertificate(domain);
  const { certificate, notes } =
    found === undefined ? await offerCertificate(interview, domain) : { certificate: found, notes: [] };
  if (certificate === undefined) return notes;
  const advice = 'Write this into swarm.yaml, and run `everswarm init` again to see the DNS record to add:';
  return [`${advice}\ningress: { domain: ${domain}, certificate: "${certificate}" }`];
}

function askClusterName(ask: AskQuestion, { options, compose, folder }: InterviewContext): Promise<string> {
  return ask<string>({
    flag: '--name',
    flagValue: options.name ?? options.cluster,
    label: 'Name',
    text: 'What is the name of the cluster?',
    fallback: toClusterName(compose.name?.includes('$') === false ? compose.name : basename(folder)),
    read: (answer) => (NAME.test(answer) ? answer : new RefusedAnswer(NAME_ALLOWED)),
  });
}

function toClusterName(text: string): string {
  const letters = text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();
  const words = letters.replace(/[^a-z0-9]+/g, '-').replace(/^[^a-z]+/, '');
  return words.slice(0, 30).replace(/-$/, '') || 'swarm';
}

/**
 * Proposes a name for the Swarm stack, with the cluster's name as the last resort. It prefers the project name that
 * `docker compose` would use, because under another name `everswarm deploy` would not find a stack that is already
 * running.
 */
function proposeStackName({ compose: { usualName } }: InterviewContext, cluster: string): string {
  return STACK_NAME_PATTERN.test(usualName) ? usualName : cluster;
}

const STACK_NAME_PATTERN = /^[a-z0-9][a-z0-9_-]{0,62}$/;

async function askStack(ask: AskQuestion, interview: InterviewContext, cluster: string): Promise<string | undefined> {
  if (interview.compose.name !== undefined) return undefined;
  return await ask({
    flag: '--stack',
    flagValue: interview.options.stack,
    label: 'Stack',
    text: 'What is the name of the stack?',
    hint: 'If it runs already, use the name that you gave to `everswarm deploy`.',
    fallback: proposeStackName(interview, cluster),
    read: (answer) =>
      STACK_NAME_PATTERN.test(answer) ? answer : new RefusedAnswer('up to 63 lower-case letters, digits, - and _'),
  });
}

const PROCESSOR_ALIASES: Readonly<Record<Processor, RegExp>> = {
  arm64: /^(arm|arm64|aarch64|graviton)$/i,
  amd64: /^(amd64|x86|x86[_-]64|x64|intel)$/i,
};

const ALL_PROCESSORS = ['arm64', 'amd64'] as const;
const LOCAL_PROCESSOR: Processor = process.arch === 'arm64' ? 'arm64' : 'amd64';
const parseProcessor = (answer = '') =>
  ALL_PROCESSORS.find((architecture) => PROCESSOR_ALIASES[architecture].test(answer));

/**
 * Chooses the default processor architecture of the machines. `--processor` wins. Otherwise it is `amd64` if a service
 * needs that, this computer's architecture if the project builds images, and `arm64` in all other cases.
 */
function chooseDefaultProcessor({ options, compose: { deployed } }: InterviewContext): Processor {
  const fastest = deployed.some(({ isBuilt }) => isBuilt) ? LOCAL_PROCESSOR : 'arm64';
  return parseProcessor(options.processor) ?? (deployed.some(({ needsAmd64 }) => needsAmd64) ? 'amd64' : fastest);
}

function askProcessor(
  ask: AskQuestion,
  interview: InterviewContext,
  price: (architecture: Processor) => number,
): Promise<Processor> {
  const { options, compose } = interview;
  const hasBuilds = compose.deployed.some(({ isBuilt }) => isBuilt);
  return ask({
    flag: '--processor',
    flagValue: options.processor,
    label: 'Processor',
    text: 'Which processor do the machines have?',
    hint: `All your images must exist for it.${hasBuilds ? ` This computer builds fastest for ${LOCAL_PROCESSOR}.` : ''}`,
    choices: ALL_PROCESSORS.map((architecture) => ({
      lead: architecture,
      text: `${monthly(price(architecture))} for each machine (${PROCESSORS[architecture]}), with disks and IP address`,
    })),
    fallback: chooseDefaultProcessor(interview),
    read: (answer) => parseProcessor(answer) ?? new RefusedAnswer(ALL_PROCESSORS.join(' or ')),
  });
}

/** The most machines that `init` sets up. For a larger cluster, somebody should check the network and the quotas. */
const MAX_MACHINES = 100;

function describeRoom({ machines }: QuotaRoom): string {
  return `Your quota of vCPUs leaves room for ${counted(machines, 'machine')}.`;
}

/** Two machines are no choice, and without room for any machine the user must ask AWS for more anyway. */
function fitsOnlyOne(room: QuotaRoom | undefined): room is QuotaRoom {
  return room?.machines === 1 || room?.machines === 2;
}

function noteLowQuota(room: QuotaRoom | undefined): readonly string[] {
  if (!fitsOnlyOne(room)) return [];
  return [`${describeRoom(room)} One machine fits. For three, of which one may fail, ask for more:\n${room.command}`];
}

function askMachines(
  ask: AskQuestion,
  options: InitOptions,
  { price, room }: { readonly price: (machines: number) => number; readonly room: QuotaRoom | undefined },
): Promise<number> {
  const quota = room === undefined || room.machines >= MAX_MACHINES ? '' : ` ${describeRoom(room)}`;
  return ask({
    flag: '--machines',
    flagValue: options.machines,
    label: 'Machines',
    text: 'How many machines?',
    hint: `The prices are for the whole cluster, in ${PRICE_LIST.region}.${quota}`,
    choices: [
      { lead: '1', text: `${monthly(price(1))}; services are down while it is replaced` },
      { lead: '3', text: `${monthly(price(3))}; one machine or zone may fail` },
      { lead: '4 or more', text: `${monthly(price(4) - price(3))} more for each` },
    ],
    fallback: fitsOnlyOne(room) ? '1' : '3',
    read(answer) {
      const count = /^\d+$/.test(answer) ? Number(answer) : 0;
      if (count === 1 || (count >= 3 && count <= MAX_MACHINES)) return count;
      return new RefusedAnswer(
        `1, or 3 to ${MAX_MACHINES}${count === 2 ? '. Two managers stop when one of them fails' : ''}`,
      );
    },
  });
}
