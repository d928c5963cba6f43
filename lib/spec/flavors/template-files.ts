import { createHash } from 'node:crypto';
import { join } from 'node:path';
import Handlebars from 'handlebars';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { utf8Text } from '../read/utf8-text.ts';
import { type LocatedTemplate, placesIn } from './located-template.ts';

/** How flavors are read. */
export interface FolderReader {
  /**
   * @param folder the file must be in it. A link could add a file of this computer, such as credentials, to the machines
   * @returns `undefined` if there is no such file
   */
  read(path: string, folder?: string): Promise<Uint8Array | undefined>;
  fetch(url: string): Promise<Pick<Response, 'ok' | 'status' | 'text'>>;
}

export interface FlavorFolder {
  readonly path: string;
  readonly reader: FolderReader;
  readonly problems: SpecProblems;
}

/** Reads a template of the folder; `undefined` if it was refused. */
export async function readTemplate(
  { path, reader, problems }: FlavorFolder,
  name: string,
  place: SpecPath,
): Promise<string | undefined> {
  const missing = `is not in ${path}`;
  const read = async () => (await reader.read(join(path, name), path)) ?? missing;
  const found = /(^|\/)\.\.(\/|$)/.test(name) ? missing : await read().catch((error) => whyUnread(error, missing));
  if (typeof found !== 'string') return utf8Text(found, join(path, name));
  problems.add(place, name, found, 'a file in the folder of the flavor');
  return undefined;
}

function whyUnread(error: unknown, missing: string): string {
  if (!(error instanceof Error && 'code' in error)) throw error;
  if (error.code === 'EISDIR') return 'is a folder';
  return error.code === 'ENOTDIR' ? missing : `can't be read (${error.code})`;
}

/**
 * A script as a machine can run it. An editor on Windows ends lines with a carriage return, which Linux takes as a part
 * of the interpreter's name and of each last word.
 */
export function runnable(text: string): string {
  return text.replace(/^\ufeff/, '').replaceAll('\r\n', '\n');
}

interface Including {
  readonly text: string;
  /** A shell runs the text, so it runs what the text includes, too. */
  readonly runs: boolean;
}

/** Reads the templates that others include, and those that these include. */
export async function readIncludes(
  folder: FlavorFolder,
  texts: readonly Including[],
): Promise<readonly LocatedTemplate[]> {
  const includes = new Map<string, LocatedTemplate>();
  const open = texts.toSorted((one, other) => Number(one.runs) - Number(other.runs));
  for (let from = open.pop(); from !== undefined; from = open.pop()) {
    for (const name of includedBy(from.text)) {
      if (includes.has(name)) continue;
      const isRemote = name.startsWith('https://');
      const found = isRemote ? await download(folder, name) : await readTemplate(folder, name, ['files']);
      const text = from.runs ? runnable(found ?? '') : (found ?? '');
      const at = placesIn(isRemote ? name : join(folder.path, name), text);
      includes.set(name, { kind: 'include', name, text, declared: undefined, at });
      if (found !== undefined) open.push({ text, runs: from.runs });
    }
  }
  return [...includes.values()];
}

/** The names in `{{> name}}`. The validation of the spec reports a template that can't be parsed. */
function includedBy(template: string): readonly string[] {
  const names: string[] = [];
  class Includes extends Handlebars.Visitor {
    override PartialStatement({ name }: hbs.AST.PartialStatement): void {
      if ('original' in name) names.push(String(name.original));
    }
  }
  try {
    new Includes().accept(Handlebars.parse(template));
  } catch {
    return [];
  }
  return names;
}

/** Downloads a template. Its address ends with the hash of its content, so it can't change unnoticed. */
async function download({ reader, problems }: FlavorFolder, address: string): Promise<string | undefined> {
  const [, url = '', hash = ''] = /^(https:\/\/[^#\s]+)#sha256=([0-9a-f]{64})$/.exec(address) ?? [];
  const place = ['files'];
  if (url === '') {
    problems.add(place, address, 'has no checksum', 'an address that ends with #sha256= and 64 hexadecimal digits');
    return undefined;
  }
  const refuse = (found: string, remedy: string): undefined => problems.add(place, url, found, remedy) as undefined;
  try {
    const answer = await reader.fetch(url);
    if (!answer.ok) return refuse(`answers with HTTP ${answer.status}`, 'an address that returns the template');
    const text = await answer.text();
    const actual = createHash('sha256').update(text).digest('hex');
    if (actual === hash) return text;
    return refuse(`has the hash ${actual}`, 'this hash, if you trust the new content');
  } catch (error) {
    return refuse(
      `can't be downloaded: ${error instanceof Error ? error.message : String(error)}`,
      'an address that works',
    );
  }
}
