import { topicWords } from './find-topic.ts';
import { type ManualPage, type ManualSection, pageFiles, readPage } from './manual.ts';
import { plainText } from './render.ts';

/** A section of the manual that contains the searched words. */
export interface SearchMatch {
  readonly page: string;
  readonly section: string;
  readonly title: string;
  /** The command that prints the section. */
  readonly command: string;
  /** The section's sentence or table row that contains most of the searched words. */
  readonly excerpt: string;
}

/**
 * The smallest number of sentences by which a section's count of search hits is divided for its rank. Without this
 * minimum, a tiny section with a single hit would always win.
 */
const MIN_SENTENCES_FOR_RANK = 10;
/**
 * Matches the places where the search splits Markdown into excerpts: the end of a sentence, or the beginning of a
 * paragraph, a list item or a table row.
 */
const BREAK = /(?<=\D[.?](?:\*\*)?)\s+|\n\s*(?:\n|- |\d+\. |(?=\|))/;
/** The words of a question that say nothing about its topic. */
const FILLER = /^(an?|can|do|does|how|i|is|my|our|the|to|we)$/i;
/**
 * The endings that are cut from a searched word, so that `rotating` finds "rotate" and `passwords` finds "password".
 */
const ENDING = /(?<=[a-z]{4})(ing|ed|es|e|s)$/i;

/**
 * Finds the sections that have words beginning with the typed words, so `stop` also finds "stopped". Pages for users
 * come first. Sections then rank by how many of the words they have, and by how often, with headings counting most.
 * @param needs whether a section must have each word, or only some
 */
export function searchManual(typed: readonly string[], needs: 'each' | 'some' = 'each'): readonly SearchMatch[] {
  const words = extractWordStems(typed);
  if (words.length === 0) return [];
  const patterns = words.map((word) => new RegExp(`(?<![a-z\\d])${word.replaceAll(/\W/g, '\\$&')}`, 'gi'));
  const countsIn = (text: string) => patterns.map((pattern) => text.match(pattern)?.length ?? 0);
  const sum = (counts: readonly number[]) => counts.reduce((all, count) => all + count, 0);
  const countDistinctWords = (text: string) => countsIn(text).filter((count) => count > 0).length;

  const ranked = pageFiles()
    .flatMap(({ name }) => readPage(name) ?? [])
    .flatMap((page) => page.sections.map((section) => ({ page, section, parts: splitIntoExcerpts(section) })))
    .map((candidate) => ({
      ...candidate,
      kinds: countDistinctWords([candidate.section.title, ...candidate.parts].join(' ')),
    }))
    .filter(({ kinds }) => kinds >= (needs === 'each' ? words.length : 1))
    .map(({ page, section, parts, kinds }) => ({
      kinds,
      isForDevelopers: page.folder === 'dev',
      score:
        sum(countsIn(section.title)) + sum(countsIn(parts.join(' '))) / Math.max(parts.length, MIN_SENTENCES_FOR_RANK),
      match: createMatch(
        page,
        section,
        parts.toSorted((a, b) => countDistinctWords(b) - countDistinctWords(a))[0] ?? '',
      ),
    }));
  return ranked
    .toSorted((a, b) => Number(a.isForDevelopers) - Number(b.isForDevelopers) || b.kinds - a.kinds || b.score - a.score)
    .map(({ match }) => match);
}

function extractWordStems(typed: readonly string[]): readonly string[] {
  const words = typed.flatMap((argument) => argument.split(/[\s?]+/)).filter((word) => word !== '');
  const topics = words.filter((word) => !FILLER.test(word));
  return (topics.length > 0 ? topics : words).map((word) => word.replace(ENDING, ''));
}

function createMatch(page: ManualPage, section: ManualSection, excerpt: string): SearchMatch {
  const { anchor, title } = section;
  const command = `everswarm docs ${topicWords(page.name, section === page.sections[0] ? undefined : anchor)}`;
  return { page: page.name, section: anchor, title, command, excerpt };
}

/**
 * Splits a section's text, without its subsections, into the pieces that a search result can quote: sentences, table
 * rows and lines of code. Markdown syntax is removed, as it is in a terminal.
 */
function splitIntoExcerpts({ ownText }: ManualSection): readonly string[] {
  return ownText
    .replaceAll(/<!--.*?-->|^\[[^\]]+\]: \S+$|^\|[-:| ]+$/gm, '')
    .split(/^\s*```.*$/m)
    .flatMap((block, index) => block.split(index % 2 === 1 ? '\n' : BREAK))
    .map((part) => plainText(part.replaceAll(/\s+/g, ' ')).trim())
    .map((part) => part.replaceAll(/^(\||-|\d+\.) | \|$/g, '').replaceAll(' | ', ': '))
    .filter((part) => part !== '');
}
