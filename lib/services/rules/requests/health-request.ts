/**
 * Reads which URL a health check requests. Anything unclear gives no result, because the load balancer will send the
 * same request every few seconds, and must do no harm with it.
 */

import { splitShownCommand } from '../../compose/values/command-words.ts';

/** Where a container serves the load balancer. */
export interface ServedPort {
  /** The service's name, by which its health check may address its own task. */
  readonly name: string;
  readonly port: number;
  readonly protocol: string;
}

/** The URLs that a command requests with GET or HEAD, or `undefined` if the command is unclear. */
type Requests = readonly string[] | undefined;

const LOCAL_HOSTS = ['localhost', '127.0.0.1', '[::1]', '0.0.0.0'];
/** A URL with a query doesn't match, because a query may have a token, and viewers can read the load balancer's path. */
const PLAIN_URL = /^(?:(https?):\/\/)?([\w.-]+|\[::1\])(?::(\d{1,5}))?(\/[\w.~/%=&:@+,-]{0,255})?$/;

/**
 * Finds the path that a health check plainly requests at this port of its own container.
 * @param test the check as Docker stores it, such as `['CMD-SHELL', 'curl -f http://localhost/up || exit 1']`
 */
export function findRequestedPath([form, ...words]: readonly string[], served: ServedPort): string | undefined {
  const requests = form === 'CMD-SHELL' ? readScript(words.join(' ')) : form === 'CMD' ? readCommand(words) : [];
  const [url = '', ...others] = new Set(requests);
  const [, protocol = 'http', host, port = protocol === 'https' ? 443 : 80, path = '/'] = PLAIN_URL.exec(url) ?? [];
  const isOwnContainer = host !== undefined && [...LOCAL_HOSTS, served.name].includes(host);
  const isServedPort = Number(port) === served.port && protocol === served.protocol;
  return others.length === 0 && isOwnContainer && isServedPort ? path : undefined;
}

/** Matches a text in quotes, an escaped character, a redirection of the output, or an operator between commands. */
const SHELL_SYNTAX = /('[^']*'|"(?:[^"\\]|\\.)*"|\\.)|((?:(?<!\S)[\d&])?>>?\s*&?[\w/.-]+)|[|&;\n]+/gs;
/** Stands between two commands. No script contains this character, because a program's arguments can't. */
const SEPARATOR = '\0';

function readScript(script: string): Requests {
  if (/[$`]/.test(script)) return undefined;
  const commands = script
    .replace(SHELL_SYNTAX, (_, quoted, redirection) => quoted ?? (redirection ? ' ' : SEPARATOR))
    .split(SEPARATOR);
  const requests = commands.map((command) => readCommand(splitShownCommand(command)));
  return requests.includes(undefined) ? undefined : requests.flatMap((urls) => urls ?? []);
}

function readCommand([path = '', ...words]: readonly string[]): Requests {
  const program = path.split('/').at(-1) ?? '';
  const [first = '', second = ''] = words;
  const client = CLIENTS.get(program);
  if (client !== undefined) return readClientArguments(words, client);
  if (/^(ba|da|a)?sh$/.test(program) && /^-[eu]*c[eu]*$/.test(first)) return readScript(second);
  if (program === 'busybox' || program === 'exec') return readCommand(words);
  if (program === 'timeout' && /^\d+s?$/.test(first)) return readCommand(words.slice(1));
  if (words.length === 2 && /^(-[cer]|--eval|eval)$/.test(first) && second.includes('://')) return readCode(second);
  // A command such as `exit 1` or `grep -q ok` requests nothing.
  return [path, ...words].some((word) => word.includes('://') || CLIENTS.has(word)) ? undefined : [];
}

/** The options of an HTTP client that leave the URL as it is, and send no body. */
interface ClientOptions {
  readonly switches: ReadonlySet<string>;
  readonly withValue: ReadonlySet<string>;
}

const setOf = (options: string): ReadonlySet<string> => new Set(options.trim().split(/\s+/));

const CLIENTS: ReadonlyMap<string, ClientOptions> = new Map([
  [
    'curl',
    {
      switches: setOf(`-f -s -S -L -k -I -i -v -q -g -4 -6 --fail --fail-with-body --silent --show-error --location
        --insecure --head --include --verbose --globoff --ipv4 --ipv6 --no-progress-meter --retry-connrefused`),
      withValue: setOf(`-o -m -w -H -A -u -X --output --max-time --write-out --header --user-agent --user --request
        --connect-timeout --retry --retry-delay --retry-max-time --noproxy --cacert`),
    },
  ],
  [
    'wget',
    {
      switches: setOf(`-q -s -S -v -nv -4 -6 --quiet --spider --server-response --verbose --no-verbose --no-proxy
        --no-check-certificate --no-cache`),
      withValue: setOf(`-O -o -T -t -U -Y --output-document --output-file --timeout --tries --user-agent --header
        --proxy --method`),
    },
  ],
]);
const METHOD_OPTIONS = setOf('-X --request --method');

function readClientArguments(words: readonly string[], client: ClientOptions): Requests {
  const urls: string[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [option, attached] = splitOption(word);
    if (!word.startsWith('-')) urls.push(word);
    else if (client.switches.has(word)) continue;
    else if (client.switches.has(option) && !word.startsWith('--')) rest.unshift(`-${attached}`);
    else if (!client.withValue.has(option) || isOtherMethod(option, attached || rest.shift())) return undefined;
  }
  return urls;
}

function isOtherMethod(option: string, value: string | undefined): boolean {
  return METHOD_OPTIONS.has(option) && value !== 'GET' && value !== 'HEAD';
}

/** Splits `--timeout=3` and `-T3` into the option and its value, and `-fsS` into `-f` and the further letters. */
function splitOption(word: string): readonly [option: string, attached: string] {
  const [, long, short, attached = ''] = /^(?:(--[^=]*)=?|(-.?))(.*)$/s.exec(word) ?? [];
  return [long ?? short ?? word, attached];
}

/** Matches a call such as `fetch('http://…')` or `urlopen("http://…", timeout=3)`, whose URL is a whole literal. */
const GET_CALL = /\b(?:fetch|get|urlopen|file_get_contents)\(\s*(['"])(https?:\/\/[^'"]*)\1\s*[,)]/;

/** Reads a one-line program, as in `node -e` or `python -c`, which images without curl use. */
function readCode(code: string): Requests {
  const [, , url] = GET_CALL.exec(code) ?? [];
  const isPlain = code.split('://').length === 2 && !/\b(method|body|data)['"]?\s*[:=]|POST/.test(code);
  return url !== undefined && isPlain ? [url] : undefined;
}
