/** Matches a word that could be a host name. A host is always a whole word. */
const WORD = /[\w.-]+/g;
/** What stands before the host in `http://u:p@api`, `-h api`, `--host=api`, `host: 'api'` and `/dev/tcp/api`. */
const BEFORE = /(\/\/([^\s/]*@)?|\/dev\/tcp\/|\s-[hH]\s+|(host(name)?|server)(=|:\s*|\s+))["']?$/i;
/** Matches what follows the host in `api:80`, `api:$PORT`, `nc api 80` and `("api", 80)`. */
const AFTER = /^(:[\d$]|["']?,?\s+\d{2,5}\b|["'],\d)/;
/** Matches commands whose operand is a host, even without a port. */
const CLIENT = /(^|[\s/(])(curl|wget|ping|nslookup|getent)\s[^|;&]*["']?$/;
/** How many characters before and after a word in a command are checked to decide whether the word is a host name. */
const CONTEXT = 200;
/** Only this many characters of a text are searched, because a longer text is a script or a key. */
const MAX_TEXT_LENGTH = 10_000;

interface Mention {
  readonly host: string;
  readonly at: number;
}

function findHostMentions(command: string): readonly Mention[] {
  return [...command.slice(0, MAX_TEXT_LENGTH).matchAll(WORD)].flatMap(({ 0: word, index }) => {
    const end = index + word.length;
    const before = command.slice(Math.max(0, index - CONTEXT), index);
    const after = command.slice(end, end + CONTEXT);
    // The host can follow `-h` without a space, as in `mysql -hdb`.
    if (/^-h\w/.test(word)) return [{ host: word.slice(2), at: index + 2 }];
    const isUser = /^(:[^\s/]*)?@/.test(after);
    const isOperand = /\s["']?$/.test(before) && CLIENT.test(before) && !/\s(-u|--user)\s+["']?$/.test(before);
    return !isUser && (BEFORE.test(before) || AFTER.test(after) || isOperand) ? [{ host: word, at: index }] : [];
  });
}

/** The words of a command that stand where a host would. Compare them with the names that you look for. */
export function findHostsInCommand(command: string): readonly string[] {
  return findHostMentions(command).map(({ host }) => host);
}

/** Replaces a host in the words of a command. A user or a database with the host's name is left alone. */
export function withHost(words: readonly string[], host: string, other: string): string[] {
  const places = findHostMentions(words.join(' ')).flatMap((one) => (one.host === host ? [one.at] : []));
  let start = 0;
  return words.map((word) => {
    const positions = places.map((at) => at - start).filter((at) => at >= 0 && at < word.length);
    start += word.length + 1;
    return positions.reduceRight((text, at) => text.slice(0, at) + other + text.slice(at + host.length), word);
  });
}

/** Returns the given names that settings or commands use as a host, such as `DB_HOST=db` or `redis://cache`. */
export function hostsAmong(names: readonly string[], texts: readonly string[]): readonly string[] {
  const found = new Set(texts.flatMap(findHostsInCommand));
  return names.filter((name) => found.has(name));
}
