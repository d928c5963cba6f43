/** Turns the manual's text and a user's question into the terms that the search compares. */
import { stemmer } from 'stemmer';

/** Matches a word, or a name made of several words, such as `quorum-lost`, `env_file` or `swarm.yaml`. */
const WORD = /[\p{L}\d]+(?:[-_.][\p{L}\d]+)*/gu;

/** The words of a question that say nothing about its topic. */
const FILLERS: ReadonlySet<string> = new Set(
  (
    'a about an and any are at be by can cant cannot do does doesnt dont for from get has have how i if in into is ' +
    'isnt it me much my not of on or our should that the there this to use we what when where which why with wont ' +
    'you your'
  ).split(' '),
);

/** The manual has one word for each thing. These are the other words that people use for the same thing. */
const OTHER_WORDS: Readonly<Record<string, string>> = {
  machine: 'server instance node vm',
  database: 'db postgres postgresql mysql mariadb mongo mongodb',
  variable: 'env var',
  deployment: 'deploy',
  deploy: 'deployment',
};

/** Lists the words of a text in lower case, without fillers. A name such as `env_file` stays one word. */
export function splitIntoWords(text: string): readonly string[] {
  const words = text.toLowerCase().replaceAll(/['’]/g, '').match(WORD) ?? [];
  return words.filter((word) => !FILLERS.has(word));
}

/** Lists the stem of each word. A name also gives the stems of its parts, so that `quorum` finds `quorum-lost`. */
export function splitIntoTerms(text: string): string[] {
  return splitIntoWords(text).flatMap((word) => {
    const parts = word.split(/[-_.]/);
    return (parts.length === 1 ? parts : [word, ...parts.filter((part) => !FILLERS.has(part))]).map(stemOf);
  });
}

/** Lists the manual's own terms for a term that the user has typed. */
export function findSynonyms(term: string): readonly string[] {
  return Object.entries(OTHER_WORDS)
    .filter(([, others]) => splitIntoTerms(others).includes(term))
    .map(([word]) => stemOf(word));
}

/** The manual repeats a few thousand words, and each search reads all of it, so each word is stemmed only once. */
const stems = new Map<string, string>();

/** The stem is the same for all forms of a word, such as "rotate" and "rotating". */
export function stemOf(word: string): string {
  const stem = stems.get(word) ?? stemmer(word);
  stems.set(word, stem);
  return stem;
}
