import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { packageRoot } from '../../base/package-root.ts';
import { withUnixLineEnds } from '../../base/text/line-ends.ts';

/** A part of a page: from a heading to the next one of the same level or above. */
export interface ManualSection {
  /** The heading's anchor as GitHub makes it, such as `held-stuck` for the heading `held: stuck`. */
  readonly anchor: string;
  readonly title: string;
  /** The whole section in Markdown, with its heading and its subsections. */
  readonly text: string;
  /** The text between the section's heading and its first subsection. */
  readonly ownText: string;
}

export interface ManualPage extends PageFile {
  /**
   * The page's sections in their order. The first entry belongs to the page's title, and so contains the whole page.
   */
  readonly sections: readonly [ManualSection, ...ManualSection[]];
}

const ROOT = packageRoot();
/** The folder `docs`, in a clone of the repository or in the published package. */
export const MANUAL = ROOT !== undefined && existsSync(join(ROOT, 'docs')) ? join(ROOT, 'docs') : undefined;

/** The folders of the manual, in the order of reading. */
const FOLDERS = ['start', 'apps', 'cluster', 'reference', 'dev'] as const;
export type ManualFolder = (typeof FOLDERS)[number];

/** The pages directly in `docs` that are for developers. The other pages there are listed as reference. */
const FOR_DEVELOPERS: ReadonlySet<string> = new Set(['architecture']);

/** The pages that come first in their folder. The other pages follow in alphabetical order. */
const FIRST_PAGES = [
  'install',
  'getting-started',
  'how-it-works',
  'concepts',
  'production',
  'services',
  'releases',
  'secrets',
  'cluster',
  'troubleshooting',
  'runbook',
];

/** This file is for readers in a browser. In a terminal, `everswarm docs` lists the pages itself. */
const TABLE_OF_CONTENTS = 'README.md';

export interface PageFile {
  /** The file's name without `.md`, which is unique in the manual. */
  readonly name: string;
  readonly folder: ManualFolder;
  readonly file: string;
}

let cachedPages: readonly PageFile[] | undefined;

/** All pages in the order of reading, without the records in `docs/decisions`. */
export function pageFiles(): readonly PageFile[] {
  cachedPages ??= listPages();
  return cachedPages;
}

function listPages(): readonly PageFile[] {
  if (MANUAL === undefined) return [];
  const pagesIn = (path: string) =>
    readdirSync(path)
      .filter((name) => name.endsWith('.md') && name !== TABLE_OF_CONTENTS)
      .map((name) => ({ name: basename(name, '.md'), file: join(path, name) }));
  const topLevelPages = pagesIn(MANUAL);
  const rank = (name: string) => (FIRST_PAGES.includes(name) ? FIRST_PAGES.indexOf(name) : FIRST_PAGES.length);
  return FOLDERS.flatMap((folder) =>
    [
      ...pagesIn(join(MANUAL, folder)),
      ...topLevelPages.filter(({ name }) => folder === (FOR_DEVELOPERS.has(name) ? 'dev' : 'reference')),
    ]
      .toSorted((a, b) => rank(a.name) - rank(b.name) || a.name.localeCompare(b.name, 'en'))
      .map((page) => ({ ...page, folder })),
  );
}

/** Reads a page of the manual, or returns `undefined` if no page has this name. */
export function readPage(name: string): ManualPage | undefined {
  const pageFile = pageFiles().find((page) => page.name === name);
  return (
    pageFile && { ...pageFile, sections: splitIntoSections(withUnixLineEnds(readFileSync(pageFile.file, 'utf8'))) }
  );
}

export function splitIntoSections(markdown: string): ManualPage['sections'] {
  const lines = markdown.split('\n');
  const headings = [...findHeadings(lines)];
  const [first, ...rest] = headings.map(({ line, level, title }, index) => {
    const next = headings.find((other) => other.line > line && other.level <= level);
    const text = lines.slice(line, next?.line).join('\n').trimEnd();
    return {
      anchor: toHeadingAnchor(title),
      title,
      text,
      ownText: lines.slice(line + 1, headings[index + 1]?.line).join('\n'),
    };
  });
  return [first ?? { anchor: '', title: '', text: markdown, ownText: markdown }, ...rest];
}

function* findHeadings(lines: readonly string[]): Iterable<{ line: number; level: number; title: string }> {
  let isCode = false;
  for (const [line, text] of lines.entries()) {
    if (/^\s*```/.test(text)) isCode = !isCode;
    const [, marks, title] = (isCode ? undefined : /^(#+) (.+)$/.exec(text)) ?? [];
    if (marks !== undefined && title !== undefined) yield { line, level: marks.length, title };
  }
}

/** GitHub's anchor of a heading. */
export function toHeadingAnchor(title: string): string {
  return title
    .toLowerCase()
    .replaceAll(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');
}
