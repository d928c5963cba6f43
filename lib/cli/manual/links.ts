import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { topicWords } from './find-topic.ts';
import { type ManualSection, type PageFile, pageFiles } from './manual.ts';

export interface ManualLink {
  /** The link's text in the page. */
  readonly text: string;
  /** Where the link leads: an `everswarm docs` command, a URL, or the path of a file in Everswarm's package. */
  readonly target: string;
}

/** The links in a section, each target once. Links to the anchors in `parts`, its own subsections, are left out. */
export function findManualLinks(
  page: PageFile,
  { text }: ManualSection,
  parts: ReadonlySet<string>,
): readonly ManualLink[] {
  const linksByTarget = new Map<string, ManualLink>();
  for (const [, name = '', href = ''] of text.matchAll(/(?<!!)\[([^[\]]+)\]\(([^)]+)\)/g)) {
    const target = resolveLinkTarget(page, href, parts);
    if (target !== undefined && !linksByTarget.has(target))
      linksByTarget.set(target, { text: name.replaceAll('\n', ' '), target });
  }
  return [...linksByTarget.values()];
}

function resolveLinkTarget(page: PageFile, href: string, parts: ReadonlySet<string>): string | undefined {
  if (/^https?:/.test(href)) return href;
  const [path = '', anchor] = href.split('#', 2);
  if (path === '' && anchor !== undefined && parts.has(anchor)) return undefined;
  const file = path === '' ? page.file : resolve(dirname(page.file), path);
  const linked = pageFiles().find((candidate) => candidate.file === file);
  if (linked !== undefined) return `everswarm docs ${topicWords(linked.name, anchor)}`;
  // A link to a source file is left out if the file doesn't exist, as in the published package.
  return existsSync(file) ? relative(process.cwd(), file) : undefined;
}
