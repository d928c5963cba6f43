import { dirname, join, resolve } from 'node:path';
import {
  describePortsThatStayClosed,
  findClosedPorts,
  withoutOpenedPorts,
} from '../../../services/compose/visitors/closed-ports.ts';
import type { ServiceFacts } from '../../../services/compose/visitors/service-facts.ts';
import { findRecordedLocation, type RecordedLocation } from '../../../spec/settings/recorded-location.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import type { Account } from '../../init/account/account.ts';
import type { AccountFinding } from '../../init/account/finding.ts';
import { applyRecordedLocation, readRecordedLocations } from '../../init/cdk-settings.ts';
import type { NewAddress } from '../../init/compose-file.ts';
import { openProjectFolder, type ProjectFolder } from '../../init/folder.ts';
import { InitError } from '../../init/init-error.ts';
import { type Installation, planInstallations } from '../../init/installations.ts';
import { runNpm } from '../../init/npm.ts';
import { cdkVersions, isClone, type PackageCopy, packRunningVersion, readPackedCopy } from '../../init/own-package.ts';
import {
  describeFilesKeptOutOfImages,
  detectProjectLayout,
  isGitAddress,
  type ProjectFileChange,
  type ProjectLayout,
  planCdkFiles,
  planIgnoreFiles,
  refuseCredentials,
} from '../../init/project-files.ts';
import { withSchemaLine } from '../../init/spec-file.ts';
import { describeOldNodeInWorkflows } from '../../init/workflows.ts';
import { readGitEmail } from '../../system/ask-git.ts';
import { readCustomPrices } from '../../system/own-prices.ts';
import { print } from '../../terminal/output.ts';
import { readSpecFile } from '../change/read-spec-file.ts';
import type { CheckedAccount } from './account-view.ts';
import { declaredHosts } from './address-questions.ts';
import { confirmFileChanges } from './agree.ts';
import { caddyFiles, findObstacleToCaddy, parseEditedSpec } from './caddy-choice.ts';
import { planComposeFileChanges } from './compose-change.ts';
import { type ComposeProject, openProject } from './compose-project.ts';
import { recordFurtherStack } from './further-stack.ts';
import { planGitAttributes } from './git-attributes.ts';
import { createInterviewer, createPersonAsker } from './interview.ts';
import { chooseLocation } from './location.ts';
import { ENTRANCE_OPTIONS, INIT_OPTIONS, type InitOptions, OPTIONS, SPEC_OPTIONS } from './options.ts';
import { pointOutProductionFiles } from './production-files.ts';
import { askForExistingSpec, askForNewCluster, type InitAnswers } from './questions.ts';
import { describeInitOutcome, type InitOutcome } from './result.ts';

export const init: CommandDefinition = {
  detail: [
    'It reads the Compose files as `deploy` does, asks a few questions, and writes swarm.yaml and what the CDK needs. ' +
      'It creates nothing in AWS, except a certificate if you agree to that at a terminal.',
    'With credentials, it checks the account: its plan, the bootstrap, the quotas, the instance type and the domain.',
    'It records the Region and the account in cdk.json. A project that exists gets that record only after a question.',
    'It also records -f, --env-file and --compose-profile there, for later commands. --update never changes those.',
    'In a project that is set up, --stack with another name only records those options for that further stack.',
    'Each question has an option. With --yes or without a terminal, it takes the defaults.',
    "Alerts go to Git's user.email. If Git has no such address, or a no-reply address, --yes needs --email.",
    'Without a certificate, it writes a load balancer only after a yes or --plain-http. A later --domain adds one.',
    'It asks before it adds to a file that exists. It keeps what a swarm.yaml declares, so you can run it again.',
  ],
  operands: [{ syntax: '[folder]', what: "the project's folder [this directory]" }],
  options: INIT_OPTIONS,
  changes: true,
  examples: [
    { line: 'init', what: 'answer the questions' },
    { line: 'init --yes --machines 1 --email ops@example.com', what: 'the cheapest cluster, with nothing public' },
    {
      line: 'init --domain guestbook.example.com --certificate caddy',
      what: 'HTTPS on one machine, without a load balancer',
    },
    { line: 'init --domain guestbook.example.com --zone Z0123456789ABC', what: 'answer two of the questions' },
    { line: 'init --stack staging -f compose.yaml -f staging.yaml', what: 'record the files for `deploy staging`' },
  ],
  async run(context, typed) {
    try {
      const [folder, options] = [typed.operands[0], parseOptions(typed, OPTIONS)];
      const furtherStack = await recordFurtherStack(context, folder, options);
      print(context, furtherStack ?? describeInitOutcome(context, await setUp(context, folder, options)));
      return EXIT.done;
    } catch (error) {
      throw error instanceof InitError ? new CliError(EXIT.failed, error.message, error.remedy) : error;
    }
  },
};

async function setUp(
  context: CommandContext,
  typedFolder: string | undefined,
  options: InitOptions,
): Promise<InitOutcome> {
  refuseCredentials(options.package ?? '');
  const folder = openProjectFolder(typedFolder ?? '.');
  const layout = detectProjectLayout(folder.read);
  const { specFile, home } = layout;
  const compose = await openProject(context.world, folder, options);
  const earlyNotes = await pointOutProductionFiles(context, compose, { folder: typedFolder, isUpdate: options.update });
  const prices = readCustomPrices(context.world);
  const cdkJson = folder.read('cdk.json');
  const recorded = readLocation(folder, specFile);
  const opened = await openAccountIfWanted(context, options, recorded);
  const awsAccount = typeof opened === 'object' ? opened : undefined;
  const askPerson = createPersonAsker(context);
  const composeFolder = dirname(resolve(folder.path, compose.path));
  const paths = { folder, compose, specFile };
  const whyNoCaddy = findObstacleToCaddy(paths, options.service);
  const interview = {
    options,
    account: awsAccount,
    askPerson,
    compose,
    folder: composeFolder,
    root: folder.path,
    isFirstRun: !folder.has(specFile),
    prices,
    whyNoCaddy,
    gitEmail: await readGitEmail(folder.path, context.world.variables),
  };
  const existingSpec = folder.read(specFile);
  const ask = createInterviewer(context);
  const answers =
    existingSpec === undefined
      ? await askForNewCluster(ask, interview)
      : await askForExistingSpec(ask, interview, {
          spec: await readSpecFile(context, resolve(folder.path, specFile)),
          text: existingSpec,
          readWith: (text) => parseEditedSpec(context.world, resolve(folder.path, specFile), text),
        });
  const { spec, addresses, hasCaddy } = answers;
  const [address] = addresses;
  const account = await checkAccount(opened, answers);
  const findings = listFindings(account);
  const ebsKey = findings.find((finding) => finding.ebsKey)?.ebsKey;
  const { location, notes: locationNotes } = await chooseLocation(askPerson, {
    specFile,
    recorded,
    findings,
    isNew: cdkJson === undefined,
    typedRegion: options.region,
    account: awsAccount,
  });

  const { source, copy } = await choosePackageSource(context, folder, layout, options);
  const labelled = await planComposeFileChanges({ project: compose, folder }, answers, interview.isFirstRun);
  const proposedChanges: readonly ProjectFileChange[] = [
    { path: specFile, before: existingSpec, after: withSchemaLine(answers.text ?? existingSpec ?? '', home) },
    ...labelled.changes,
    ...(hasCaddy && address ? caddyFiles(paths, address) : []),
    ...planCdkFiles(folder.read, layout, {
      source,
      versions: cdkVersions(),
      ebsKey,
      location,
      composeOptions: compose.record,
    }),
    ...planIgnoreFiles(folder.read, compose.secretLines),
    ...(await planGitAttributes(folder, askPerson, cdkJson === undefined)),
  ].filter(({ before, after }) => before !== after);

  const agreed = await confirmFileChanges(context, proposedChanges);
  const skipped = proposedChanges.filter((change) => !agreed.includes(change)).map(({ path }) => path);
  for (const { path, after } of agreed) folder.write(path, after);
  const hasPackages = !skipped.includes(`${home}package.json`);
  const earlierCopies = copy !== undefined && hasPackages ? folder.keep(copy) : [];
  const written = agreed.map(({ path }) => path);
  const installations = hasPackages ? planInstallations(folder, layout, written) : [];
  const automatic = installations.filter(({ isNpm }) => isNpm && options.install);
  await install(context, folder, automatic);

  const listAgreedPaths = (isNew: boolean) =>
    agreed.filter((change) => isNew === (change.before === undefined)).map(({ path }) => path);
  const services = await compose.servicesWith(new Map(agreed.map(({ path, after }) => [path, after])));
  const dropped = describeFilesKeptOutOfImages(agreed, compose.takenFromBuilds);
  const ignoredOptions = existingSpec === undefined ? [] : noteIgnoredOptions(options, specFile, answers);
  const isCopyNew = copy !== undefined && hasPackages && source !== layout.source;
  return {
    ...{ spec, account, prices, skipped, earlyNotes, folder: typedFolder },
    isNewSpec: existingSpec === undefined,
    gitEmail: interview.gitEmail,
    created: [...listAgreedPaths(true), ...(isCopyNew ? [copy.path] : [])],
    changed: listAgreedPaths(false),
    notes: [
      ...noteEarlierCopies(earlierCopies),
      ...ignoredOptions,
      ...compose.notes,
      ...answers.notes,
      ...labelled.notes,
      ...dropped,
      ...locationNotes,
      ...describeOldNodeInWorkflows(folder),
    ],
    ...readFinalLocation(context, { folder, specFile, options }),
    ...findPublicHost(answers, services, skipped.includes(compose.path)),
    closed: listClosedPorts(services, compose, spec),
    composeOptions: await compose.formatDeployOptions(),
    recordedOptions: composeRecordIn(agreed, compose),
    externalNetworks: labelled.externalNetworks,
    installs: installations.filter((installation) => !automatic.includes(installation)).map(({ command }) => command),
  };
}

/**
 * Opens the AWS account for the checks of `init`. Returns `undefined` with `--no-check`, and the reason as a string if
 * the account can't be read.
 */
async function openAccountIfWanted(
  { world }: CommandContext,
  { check, region, profile }: InitOptions,
  recorded: RecordedLocation | undefined,
) {
  return check
    ? await world.openAccount(applyRecordedLocation({ region, profile }, recorded, world.variables))
    : undefined;
}

function composeRecordIn(written: readonly ProjectFileChange[], { record }: ComposeProject) {
  return written.some(({ path }) => path === 'cdk.json') ? record : undefined;
}

function readLocation(folder: ProjectFolder, specFile: string): RecordedLocation | undefined {
  return findRecordedLocation(readRecordedLocations(folder.read('cdk.json') ?? ''), specFile);
}

/** Reads what `cdk.json` records now, and chooses the options with which the next commands reach the checked account. */
function readFinalLocation(
  { world: { variables } }: CommandContext,
  {
    folder,
    specFile,
    options,
  }: { readonly folder: ProjectFolder; readonly specFile: string; readonly options: InitOptions },
): Pick<InitOutcome, 'location' | 'awsOptions'> {
  const location = readLocation(folder, specFile);
  const profile = options.profile === undefined ? [] : ['--profile', options.profile];
  const named = variables['AWS_REGION'];
  const region = options.region === undefined || options.region === named ? [] : ['--region', options.region];
  const findsRegion = named === undefined && options.region === location?.region;
  return {
    location,
    awsOptions: { cdk: [...profile, ...region], everswarm: findsRegion ? profile : [...profile, ...region] },
  };
}

async function checkAccount(opened: Account | string | undefined, answers: InitAnswers): Promise<CheckedAccount> {
  if (typeof opened !== 'object') return opened;
  return { region: opened.region, findings: await opened.check(answers.spec, answers.openDomain) };
}

function listFindings(account: CheckedAccount): readonly AccountFinding[] {
  return typeof account === 'object' ? account.findings : [];
}

/**
 * Finds the public host name in the Compose files as `init` has left them, because the user may have declined the
 * change that adds the URL.
 */
function findPublicHost(
  { addresses, hasCaddy }: InitAnswers,
  services: readonly ServiceFacts[],
  isComposeFileSkipped: boolean,
): Pick<InitOutcome, 'host' | 'addresses' | 'hasCaddy'> {
  const isServed = hasCaddy === true && !isComposeFileSkipped;
  const isLabelled = ({ service }: NewAddress): boolean =>
    services.some(({ name, host }) => name === service.name && host !== undefined);
  const written = isServed ? addresses : addresses.filter(isLabelled);
  return {
    host: written[0]?.host.split(',')[0] ?? declaredHosts(services).find((host) => host !== ''),
    addresses: written,
    hasCaddy: isServed,
  };
}

/** Describes the ports that `deploy` would note as closed, in the Compose files as `init` has left them. */
function listClosedPorts(
  services: readonly ServiceFacts[],
  { deployed }: ComposeProject,
  spec: ClusterSpec,
): readonly string[] {
  const active = services.filter(({ name }) => deployed.some((service) => service.name === name));
  return withoutOpenedPorts(findClosedPorts(active), spec).map(describePortsThatStayClosed);
}

/**
 * Returns a note that names the typed options that have no effect, such as `--machines`. They only apply to a new
 * `swarm.yaml`, and the project has that file already.
 */
function noteIgnoredOptions(
  options: InitOptions,
  specFile: string,
  { hasAskedEntrance }: InitAnswers,
): readonly string[] {
  const ignored = [...SPEC_OPTIONS, ...(hasAskedEntrance ? [] : ENTRANCE_OPTIONS)];
  const flags = ignored.filter((name) => options[name] !== undefined).map((name) => `--${name}`);
  return flags.length === 0 ? [] : [`${specFile} exists, and counts instead of ${flags.join(', ')}. Edit it.`];
}

function noteEarlierCopies(paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return [];
  return [
    `Until \`npx cdk deploy\` has succeeded, the cluster needs its earlier version of Everswarm. So keep ` +
      `${paths.join(', ')} until all of this project's clusters are updated. See \`everswarm docs updates\`.`,
  ];
}

/**
 * Chooses the source of the dependency `everswarm` in the project's `package.json`: a Git URL or a packed file. An
 * existing source stays, unless `--package` or `--update` asks for another one, or its packed file is missing.
 */
async function choosePackageSource(
  { world, terminal }: CommandContext,
  folder: ProjectFolder,
  { home, source }: ProjectLayout,
  options: InitOptions,
): Promise<{ readonly source: string; readonly copy?: PackageCopy }> {
  if (options.package !== undefined && isGitAddress(options.package)) return { source: options.package };
  const isPackedFileMissing =
    source?.startsWith('file:') === true && !folder.has(resolve(folder.path, home, source.slice(5)));
  if (options.package === undefined && !options.update && source !== undefined && !isPackedFileMissing)
    return { source };
  if (options.package === undefined && isClone()) terminal.note('Building the package of this clone');
  const copy =
    options.package === undefined ? await packRunningVersion(world.variables) : readPackedCopy(options.package);
  return { source: `file:${copy.path.slice(home.length)}`, copy };
}

async function install(
  { world, terminal }: CommandContext,
  folder: ProjectFolder,
  installations: readonly Installation[],
): Promise<void> {
  if (installations.length > 0) terminal.note('');
  for (const { home, command } of installations) {
    terminal.note(`Running ${command}`);
    await runNpm('install --include=dev --no-audit --no-fund', join(folder.path, home), world.variables);
  }
}
