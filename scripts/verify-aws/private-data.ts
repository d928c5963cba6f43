import { BlockList, isIPv4, isIPv6 } from 'node:net';
import { homedir } from 'node:os';

/** These addresses identify nobody, and they explain faults of the network. */
const NOT_PUBLIC = new BlockList();
for (const range of [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '224.0.0.0/3',
]) {
  const [address = '', bits] = range.split('/');
  NOT_PUBLIC.addSubnet(address, Number(bits));
}

/** Hosts that are the same for everybody, such as AWS's endpoints, and the machines' private names. */
const COMMON_HOST =
  /(?:^|\.)(?:amazonaws\.com|amazon\.com|docker\.(?:io|com)|github\.com|(?:ec2|compute)\.internal|aws|localhost)$/;
const OWN_AWS_HOST = /\b(?:ec2(?:-\d+){4}\.[\w.-]{1,40}|[\w-]{1,63}\.[\w-]{1,20}\.elb)\.amazonaws\.com/g;
const UNIT = /\.(?:service|socket|timer|mount|target|slice|scope)$/;
const NAME_OF_RUN = /verify-[0-9a-f]{6}|^cdk-ev[0-9a-f]{6}-/;
/** The ARNs of these services have a name where other ARNs have the kind of resource. */
const WITHOUT_KIND = ['s3', 'sns', 'sqs'];

/** What a public report must not contain, and what the report says instead. */
const PRIVATE: readonly (readonly [RegExp, (found: string) => string])[] = [
  [/-----BEGIN [A-Z ]+-----[\s\S]*?-----END [A-Z ]+-----/g, () => '<key>'],
  [/\barn:aws[\w-]*:(?:[^\s"'`;()[\]{}<>|,]|,(?!arn:)(?=\w)|<\w+>)*/g, hideNamesInArn],
  [/\bA[KS]IA[A-Z0-9]{12,}\b|\bA(?:ROA|IDA)[A-Z0-9]{12,}(?::[\w+=.@-]+)?/g, () => '<key>'],
  [/\bSWM(?:TKN|KEY)-[\w+/=-]+|\beyJ[\w-]+\.[\w.-]+|(?<=\b(?:Bearer|Basic) )[\w+/=.~-]{8,}/g, () => '<token>'],
  [
    /(?<=(?:token|tokenvalue|password|secret|signature|credential|access_?key)(?:="?|\\?": ?\\?"|:(?=\S{20})|: (?=[\w+/=-]{20})))[^\s"'&,\\]+/gi,
    hideSecret,
  ],
  [/(?<=:\/\/)[^\s/]+@/g, () => ''],
  // Events name the person who gave a command, and the ID of a session begins with that name.
  [/(?<=\(by )[^)\n]+(?=\))|(?<=\/data-channel\/)[^\s?"']+|(?<=\/(?:home|Users)\/)[\w.-]+/g, () => '<user>'],
  [/(?<=\bsession )[\w.@+=-]+-[0-9a-z]{17,}/gi, () => '<session>'],
  [/[\w.+-]{1,64}@(?!sha256:)[\w-]+(?:\.[\w-]+)*/g, (found) => (UNIT.test(found) ? found : '<email>')],
  // For example the encoded message of a denied call.
  [/[\w+/=-]{80,}/g, (found) => (NAME_OF_RUN.test(found) ? found : '<text>')],
  // The ID of an instance or a volume can have twelve digits in a row.
  [/(?<!\d|\b[a-z]+-[0-9a-f]+)\d{12}(?!\d)/g, () => '<account>'],
  [OWN_AWS_HOST, () => '<host>'],
  [/(?<=:\/\/|ENOTFOUND |EAI_AGAIN )[a-z][\w-]*(?:\.[\w-]+)+/gi, hideHost],
  [
    /(?<![\w.-])(?:[a-z0-9-]+\.)+(?:com|net|org|io|dev|cloud|corp|lan|local|internal|edu|gov|eu|de|uk|fr)(?![\w-]|\.\w)/g,
    hideHost,
  ],
  // The SSM agent's version has four numbers too.
  [
    /(?<!version )\b\d{1,3}(?:\.\d{1,3}){3}\b/g,
    (found) => (isIPv4(found) && !NOT_PUBLIC.check(found) ? '<address>' : found),
  ],
  [
    /(?<![\w:])[23][0-9a-f]{3}(?::{1,2}[0-9a-f]{1,4})+(?:::)?/gi,
    (found) => (isIPv6(found) || isIPv6(found.replace(/:\d+$/, '')) ? '<address>' : found),
  ],
];

/** Removes private data from a text. Call this before you shorten the text, because half a secret matches no pattern. */
export function withoutPrivateData(text: string): string {
  const withoutHome = homedir().length > 1 ? text.replaceAll(homedir(), '~') : text;
  return PRIVATE.reduce((rest, [pattern, hide]) => rest.replace(pattern, hide), withoutHome);
}

/** Keeps the service, the kind of resource and the run's own names, which show where a policy is wrong. */
function hideNamesInArn(arn: string): string {
  const [, partition, service = '', region = '', account = '', ...rest] = arn.split(':');
  const resource = rest.join(':');
  const kind = WITHOUT_KIND.includes(service) ? '' : (/^[\w-]+[/:]/.exec(resource)?.[0] ?? '');
  const path = resource.slice(kind.length);
  // The name of a role's session is often a person's name.
  const name = kind === 'assumed-role/' ? path.replace(/\/.*/, '') : path;
  const isPublic = name === '*' || account === 'aws' || (service === 'ssm' && account === '') || NAME_OF_RUN.test(name);
  const owner = account.replace(/\d+/, '<account>');
  return `arn:${partition}:${service}:${region}:${owner}:${kind}${isPublic ? name : '<name>'}`;
}

/** In an ARN, `secret:` is followed by the secret's name. */
function hideSecret(value: string): string {
  return NAME_OF_RUN.test(value) ? value : '<secret>';
}

function hideHost(host: string): string {
  return COMMON_HOST.test(host) ? host : '<host>';
}
