import { suggest } from '../../base/text/suggest.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import type { EngineSettings } from './engine-fields.ts';

/** The values that an option of a log driver may have, and how an error describes them. */
interface Rule {
  readonly pattern: RegExp;
  readonly says: string;
  /** The first and last major version of Docker that have the option. Absent if all versions have it. */
  readonly since?: number;
  readonly until?: number;
}

const rule = (pattern: RegExp, says: string): Rule => ({ pattern, says });
const since = (first: number, known: Rule): Rule => ({ ...known, since: first });
const PORT = '([0-5]?\\d{1,4}|6[0-4]\\d{3}|65[0-4]\\d\\d|655[0-2]\\d|6553[0-5])';
const ANY = rule(/^/, 'any text');
const FLAG = rule(/^(1|t|T|TRUE|true|True|0|f|F|FALSE|false|False)$/, '"true" or "false"');
const SIZE = rule(/^(?=.*[1-9])\d+(\.\d+)? ?([kmgtp]i?b?|b)?$/i, 'a size such as 10m');
const COUNT = rule(/^\+?0*[1-9]\d{0,8}$/, 'a whole number from 1, in quotes');
const FROM_0 = rule(/^\+?\d{1,9}$/, 'a whole number from 0, in quotes');
const DURATION = rule(/^(\d+(\.\d+)?(ns|us|µs|ms|s|m|h))+$/, 'a time such as 10s');
const URL = rule(/^https?:\/\/[^\s/?#]+\/?$/, 'a URL without a path, e.g. https://splunk.example.com:8088');
const COMMON = { labels: ANY, 'labels-regex': ANY, env: ANY, 'env-regex': ANY, tag: ANY };
const FILES = { 'max-size': SIZE, 'max-file': COUNT, compress: FLAG };

/** The options of every log driver. `cache-…` is for the copy that Docker keeps for `docker service logs`. */
const BUILT_IN = {
  mode: rule(/^(blocking|non-blocking)$/, 'blocking or non-blocking'),
  'max-buffer-size': rule(/^\d+(\.\d+)? ?([kmgtp]i?b?|b)?$/i, 'a size such as 4m'),
  'cache-disabled': FLAG,
  'cache-max-size': SIZE,
  'cache-max-file': COUNT,
  'cache-compress': FLAG,
};

/**
 * The log drivers that Docker 20.10 to 29 have, with their options. Source: `ValidateLogOpt` in the
 * folders below moby's daemon/logger. `test/lib/spec/engine` compares them with real engines.
 */
const DRIVERS: Readonly<Record<string, Readonly<Record<string, Rule>>>> = {
  'json-file': { ...COMMON, ...FILES },
  local: FILES,
  none: {},
  journald: COMMON,
  syslog: {
    ...COMMON,
    'syslog-address': rule(/^$|^(udp|tcp|tcp\+tls):\/\/[^\s/]+$|^unix(gram)?:\/\/\/\S+$/, 'e.g. udp://10.42.0.5:514'),
    'syslog-facility': rule(
      /^(kern|user|mail|daemon|auth|syslog|lpr|news|uucp|cron|authpriv|ftp|local[0-7]|1?\d|2[0-3])$/,
      'a facility such as daemon or local0',
    ),
    'syslog-tls-ca-cert': ANY,
    'syslog-tls-cert': ANY,
    'syslog-tls-key': ANY,
    'syslog-tls-skip-verify': ANY,
    'syslog-format': rule(/^(rfc3164|rfc5424|rfc5424micro)$/, 'rfc3164, rfc5424 or rfc5424micro'),
  },
  gelf: {
    ...COMMON,
    'gelf-address': rule(new RegExp(`^(udp|tcp)://[^\\s/:]+:${PORT}(/\\S*)?$`), 'e.g. udp://10.42.0.5:12201'),
    'gelf-compression-type': rule(/^(gzip|zlib|none)$/, 'gzip, zlib or none'),
    'gelf-compression-level': rule(/^(-1|\d)$/, 'a number from -1 to 9, in quotes'),
    'gelf-tcp-max-reconnect': FROM_0,
    'gelf-tcp-reconnect-delay': FROM_0,
  },
  fluentd: {
    ...COMMON,
    'fluentd-address': rule(
      new RegExp(`^((tcp|tls)://)?[^\\s/:]*(:${PORT})?$|^unix:///\\S+$`),
      'e.g. 10.42.0.5:24224 or unix:///run/fluent.sock',
    ),
    'fluentd-async': FLAG,
    'fluentd-async-reconnect-interval': since(23, DURATION),
    'fluentd-async-connect': { ...FLAG, until: 27 },
    'fluentd-buffer-limit': rule(/^\d+(\.\d+)? ?([kmgtp]i?b?|b)?$/i, 'a size such as 8m'),
    'fluentd-max-retries': FROM_0,
    'fluentd-request-ack': FLAG,
    'fluentd-retry-wait': DURATION,
    'fluentd-sub-second-precision': FLAG,
    'fluentd-write-timeout': since(28, DURATION),
    'fluentd-read-timeout': since(29, DURATION),
  },
  awslogs: {
    tag: ANY,
    'awslogs-group': rule(/./, 'the name of a log group'),
    'awslogs-stream': ANY,
    'awslogs-region': ANY,
    'awslogs-endpoint': ANY,
    'awslogs-credentials-endpoint': ANY,
    'awslogs-create-group': FLAG,
    'awslogs-datetime-format': ANY,
    'awslogs-multiline-pattern': ANY,
    'awslogs-format': since(23, rule(/^(json\/emf)?$/, 'json/emf')),
    'awslogs-force-flush-interval-seconds': COUNT,
    'awslogs-max-buffered-events': COUNT,
  },
  splunk: {
    ...COMMON,
    'splunk-url': URL,
    'splunk-token': ANY,
    'splunk-source': ANY,
    'splunk-sourcetype': ANY,
    'splunk-index': ANY,
    'splunk-capath': ANY,
    'splunk-caname': ANY,
    'splunk-insecureskipverify': FLAG,
    'splunk-format': rule(/^(inline|json|raw)$/, 'inline, json or raw'),
    'splunk-verify-connection': FLAG,
    'splunk-gzip': FLAG,
    'splunk-gzip-level': rule(/^(-1|\d)$/, 'a number from -1 to 9, in quotes'),
    'splunk-index-acknowledgment': FLAG,
  },
  gcplogs: {
    labels: ANY,
    'labels-regex': ANY,
    env: ANY,
    'env-regex': ANY,
    'gcp-project': ANY,
    'gcp-log-cmd': FLAG,
    'gcp-meta-zone': ANY,
    'gcp-meta-name': ANY,
    'gcp-meta-id': ANY,
  },
};

/** The option that a log driver can't work without, by the name of the driver. */
const REQUIRED: Readonly<Record<string, string>> = { gelf: 'gelf-address', awslogs: 'awslogs-group' };

/**
 * Refuses log settings with which an engine, or each container on it, would not start.
 * @param release the engine's major version; `undefined` if the image may have any
 */
export function checkLogOptions(
  { engine, release }: { readonly engine: EngineSettings; readonly release: number | undefined },
  path: SpecPath,
  problems: SpecProblems,
): void {
  const { 'log-driver': driver = 'json-file', 'log-opts': options = {} } = engine;
  const rules = Object.hasOwn(DRIVERS, driver) ? DRIVERS[driver] : undefined;
  if (rules === undefined) checkPlugin(driver, options, path, problems);
  else if (driver !== 'none') {
    const all: Readonly<Record<string, Rule>> = { ...rules, ...BUILT_IN };
    const known = Object.fromEntries(Object.entries(all).filter(([, optionRule]) => hasOption(optionRule, release)));
    for (const [name, value] of Object.entries(options)) checkOption({ driver, name, value, known }, path, problems);
    checkCombinations(driver, options, [...path, 'log-opts'], problems);
  }
}

function hasOption({ since: first = 0, until = 99 }: Rule, release: number | undefined): boolean {
  return release === undefined || (first <= release && release <= until);
}

interface Option {
  readonly driver: string;
  readonly name: string;
  readonly value: string;
  readonly known: Readonly<Record<string, Rule>>;
}

function checkOption({ driver, name, value, known }: Option, path: SpecPath, problems: SpecProblems): void {
  const at = [...path, 'log-opts', name];
  const allowed = Object.hasOwn(known, name) ? known[name] : undefined;
  if (allowed === undefined) {
    const suggestion = suggest(name, Object.keys(known));
    const hint = suggestion === undefined ? '' : ` (did you mean \`${suggestion}\`?)`;
    const found = `is no option of the log driver ${driver}${hint}, and the engine would not start`;
    problems.add(at, undefined, found, `one of ${Object.keys(known).join(', ')}`);
  } else if (!allowed.pattern.test(value)) {
    problems.add(at, value, `is not allowed by the log driver ${driver}`, allowed.says);
  }
}

/**
 * Checks a log driver that isn't built in. The engine can install a plugin only after it has started, so it can't start
 * with the plugin's options.
 */
function checkPlugin(driver: string, options: object, path: SpecPath, problems: SpecProblems): void {
  if (/[/:]/.test(driver) && Object.keys(options).length === 0) return;
  const suggestion = suggest(driver, Object.keys(DRIVERS));
  const hint = suggestion === undefined ? '' : ` (did you mean \`${suggestion}\`?)`;
  const found = `is not a log driver that is built into Docker${hint}`;
  const remedy = `one of ${Object.keys(DRIVERS).join(', ')}; services can use a plugin through their own \`logging\``;
  problems.add([...path, 'log-driver'], driver, found, remedy);
}

/** Refuses combinations of log options in which one option needs or excludes another. */
function checkCombinations(
  driver: string,
  options: Readonly<Record<string, string>>,
  path: SpecPath,
  problems: SpecProblems,
): void {
  const refuse = (name: string, found: string, remedy: string) =>
    problems.add([...path, name], undefined, found, remedy);
  const has = (name: string) => Object.hasOwn(options, name);
  const required = REQUIRED[driver];
  if (required !== undefined && !has(required)) {
    problems.add(path, undefined, `lacks \`${required}\`, which the log driver ${driver} needs`, `\`${required}\` too`);
  }
  if (has('max-buffer-size') && options['mode'] !== 'non-blocking') {
    refuse('max-buffer-size', 'works only with the mode non-blocking', '`mode: non-blocking` too');
  }
  if (has('awslogs-datetime-format') && has('awslogs-multiline-pattern')) {
    refuse('awslogs-datetime-format', 'excludes `awslogs-multiline-pattern`', 'only one of the two options');
  }
  checkGelfProtocol(options, path, problems);
  const isCompressed = /^(1|t)/i.test(options['compress'] ?? (driver === 'local' ? 'true' : ''));
  if (isCompressed && Number(options['max-file'] ?? 3) === 1) {
    refuse('max-file', 'is 1, but only rotated files can be compressed', '2 or more, or `compress: "false"`');
  }
}

/** Refuses options of the gelf driver that don't work with the protocol of `gelf-address`. */
function checkGelfProtocol(options: Readonly<Record<string, string>>, path: SpecPath, problems: SpecProblems): void {
  const address = options['gelf-address'] ?? '';
  if (address === '') return;
  for (const name of Object.keys(options)) {
    const protocol = findRequiredProtocol(name);
    if (protocol === undefined || address.startsWith(`${protocol}:`)) continue;
    const found = `works only with a ${protocol.toUpperCase()} address`;
    problems.add([...path, name], undefined, found, `another address, or no \`${name}\``);
  }
}

function findRequiredProtocol(option: string): 'udp' | 'tcp' | undefined {
  if (option.startsWith('gelf-compression')) return 'udp';
  return option.startsWith('gelf-tcp') ? 'tcp' : undefined;
}
