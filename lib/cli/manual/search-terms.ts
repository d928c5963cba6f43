/** Turns the manual's text and a user's question into the terms that the search compares. */
import { stemmer } from 'stemmer';

/** Matches a word, or a name made of several words, such as `quorum-lost`, `env_file` or `swarm.yaml`. */
const WORD = /[\p{L}\d]+(?:[-_.][\p{L}\d]+)*/gu;

/** The words of a question that say nothing about its topic. */
const FILLERS: ReadonlySet<string> = new Set(
  (
    'a about after an and any are at be before by can cannot cant do does doesnt dont each for from get go has ' +
    'have how i if in into is isnt it me much my not of on or other our should that the there this to use we ' +
    'what when where which why with wont work working works you your'
  ).split(' '),
);

/** The words in each group count as one term, because people rarely know which of them the manual uses. */
const SYNONYMS = [
  'machine server instance node vm',
  'database db postgres postgresql mysql mariadb mongo mongodb',
  'app application',
  'site website',
  'colleague teammate coworker',
  'container task',
  'variable env var',
  'deploy deployment redeploy',
  'delete remove destroy',
  'grow increase enlarge expand resize bigger larger',
  'fail failure broken',
  'stuck hang frozen',
  'cost price bill expensive cheap cheaper',
  'certificate cert ssl tls',
  'memory ram',
  'mail email e-mail',
  'alert notify notification',
  'reach talk communicate',
  'older old previous earlier',
  'several multiple',
  'macos mac macbook',
];

const TERMS_BY_STEM: ReadonlyMap<string, string> = new Map(
  SYNONYMS.map((group) => group.split(' ').map(stemmer)).flatMap(([term = '', ...others]) =>
    others.map((stem) => [stem, term] as const),
  ),
);

/** Lists the words of a text in lower case, without fillers. A name such as `env_file` stays one word. */
export function splitIntoWords(text: string): readonly string[] {
  const words = text.toLowerCase().replaceAll(/['’]/g, '').match(WORD) ?? [];
  return words.filter((word) => !FILLERS.has(word));
}

/** Lists the term of each word. A name also gives the terms of its parts, so that `quorum` finds `quorum-lost`. */
export function splitIntoTerms(text: string): string[] {
  return splitIntoWords(text).flatMap((word) => {
    const parts = word.split(/[-_.]/);
    return (parts.length === 1 ? parts : [word, ...parts.filter((part) => !FILLERS.has(part))]).map(toSearchTerm);
  });
}

/** The manual repeats a few thousand words, and each search reads all of it, so each word is stemmed only once. */
const cachedTerms = new Map<string, string>();

/** The term is the same for all forms of a word, such as "rotate" and "rotating", and for its synonyms. */
export function toSearchTerm(word: string): string {
  const cached = cachedTerms.get(word);
  if (cached !== undefined) return cached;
  const stem = stemmer(word);
  const term = TERMS_BY_STEM.get(stem) ?? stem;
  cachedTerms.set(word, term);
  return term;
}
