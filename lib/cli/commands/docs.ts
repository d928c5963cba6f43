import { CliError } from '../cli-error.ts';
import type { CommandDefinition } from '../command.ts';
import type { CommandContext } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';
import { findTopic, type ManualTopic } from '../manual/find-topic.ts';
import { findManualLinks } from '../manual/links.ts';
import { type ManualFolder, pageFiles, readPage, splitIntoSections } from '../manual/manual.ts';
import { renderMarkdown } from '../manual/render.ts';
import { findUnknownWords, type SearchMatch, searchManual } from '../manual/search.ts';
import { wrapAfterLead, wrapList } from '../terminal/layout.ts';
import { print } from '../terminal/output.ts';

/** The widest that a page is printed, because longer lines are hard to read. */
const MAX_COLUMNS = 100;

/** The number of search results that fit on a screen. */
const MAX_MATCHES = 8;

/** The folders in the list of pages, with their headings. Pages for developers can be opened, but aren't listed. */
const LISTED_FOLDERS: readonly (readonly [ManualFolder, string])[] = [
  ['start', 'Start'],
  ['apps', 'Your apps'],
  ['cluster', 'The cluster'],
  ['reference', 'Look up'],
];

export const docs: CommandDefinition = {
  detail: [
    'It needs no AWS account and no network: the pages are those of the installed version. ' +
      'A section needs only its own name. Other words are searched in the text. ' +
      'A long text opens in the pager (PAGER, or less).',
  ],
  operands: [
    {
      syntax: '[page]',
      what: 'a page, a word such as rollback or cron, an alarm, a held rule, an event, or a word to search',
    },
    { syntax: '[section...]', what: 'a section of the page, or further words' },
  ],
  examples: [
    { line: 'docs', what: 'list the pages' },
    { line: 'docs rollback', what: 'how to roll back' },
    { line: 'docs quorum-lost', what: 'what to do about the alarm quorum-lost' },
    { line: 'docs backups restore-a-database', what: 'one section of a page' },
    { line: 'docs rotate password', what: 'list the sections that fit these words best' },
  ],
  async run(context, { operands: [page, ...rest] }) {
    if (page === undefined) printPageList(context);
    else await showOrSearch(context, page, rest);
    return EXIT.done;
  },
};

async function showOrSearch(context: CommandContext, first: string, rest: readonly string[]): Promise<void> {
  let topic: ManualTopic;
  try {
    topic = findTopic(first, rest.length === 0 ? undefined : rest.join('-'));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const typed = [first, ...rest].join(' ');
    const unknownWords = findUnknownWords(typed);
    const matches = searchManual(typed);
    // For a mistyped name, the error is more useful than a search, because it suggests the nearest name.
    if (matches.length === 0 || (unknownWords.length > 0 && looksLikeName(first, rest))) throw error;
    return printMatches(context, matches, unknownWords);
  }
  await showTopic(context, topic);
}

/** Whether the user has typed a single word, or a page and something like `deploy-from-ci`. */
function looksLikeName(first: string, rest: readonly string[]): boolean {
  if (rest.length === 0) return !first.includes(' ');
  return readPage(first) !== undefined && /^\S+-\S+$/.test(rest.join(' '));
}

function printMatches(context: CommandContext, matches: readonly SearchMatch[], unknownWords: readonly string[]): void {
  const notice = `The manual doesn't mention "${unknownWords.join('" or "')}". These sections come closest:`;
  const lead = unknownWords.length === 0 ? [] : [...wrapAfterLead('', notice, computePageWidth(context)), ''];
  const formatEntry = ({ command, excerpt }: SearchMatch): readonly string[] => [
    context.paint('strong', command),
    ...wrapAfterLead('  ', excerpt, computePageWidth(context)),
  ];
  const more = matches.length - MAX_MATCHES;
  const hint = more > 0 ? ['', `… and ${more} more. List all with \`-o yaml\`.`] : [];
  print(context, {
    data: { matches },
    lines: () => [...lead, ...matches.slice(0, MAX_MATCHES).flatMap(formatEntry), ...hint],
  });
}

function computePageWidth({ terminal: { columns } }: CommandContext): number | undefined {
  return columns === undefined ? undefined : Math.min(columns, MAX_COLUMNS);
}

function printPageList(context: CommandContext): void {
  const pages = pageFiles().map(({ name, folder }) => ({
    name,
    title: readPage(name)?.sections[0].title ?? '',
    folder,
  }));
  const width = Math.max(...pages.map(({ name }) => name.length));
  const formatEntry = ([listed, heading]: (typeof LISTED_FOLDERS)[number]): readonly string[] => {
    const items = pages
      .filter(({ folder }) => folder === listed)
      .map(({ name, title }) => ({ lead: `everswarm docs ${name.padEnd(width)}`, text: title }));
    return ['', context.paint('strong', heading), ...wrapList(items, context.terminal.columns, '')];
  };
  print(context, { data: pages, lines: () => LISTED_FOLDERS.flatMap(formatEntry).slice(1) });
}

async function showTopic(context: CommandContext, { page, section }: ManualTopic): Promise<void> {
  const { terminal, paint, world } = context;
  const columns = computePageWidth(context);
  const lines = (): readonly string[] => {
    const links = findManualLinks(page, section, new Set(splitIntoSections(section.text).map(({ anchor }) => anchor)));
    const items = links.map(({ text, target }) => ({ lead: target, text }));
    const more = items.length === 0 ? [] : ['', paint('strong', 'See also'), ...wrapList(items, columns)];
    return [...renderMarkdown(section.text, { paint, columns }), ...more];
  };
  const isLong = context.format === 'table' && terminal.rows !== undefined && lines().length >= terminal.rows;
  if (isLong && (await world.page(lines()))) return;
  const { anchor, title, text } = section;
  print(context, { data: { page: page.name, section: anchor, title, file: page.file, text }, lines });
}
