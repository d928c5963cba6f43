/**
 * Packs modules of `templates/everswarm` into one program for a document.
 * Why: docs/decisions/0045-a-document-carries-its-modules.md
 */
import { gzipSync } from 'fflate/browser';
import { compactPython } from './text/compact-source.ts';

/** Returns a file of `templates/`, with the line ends of Unix. */
type ReadTemplate = (name: string) => string;

const PACKAGE = 'everswarm';
/** Modules import each other only in this form, also inside a function. */
const IMPORT = /^ *from (everswarm\.[\w.]+) import /gm;

/**
 * Returns one Python program: a loader into which the given modules, and all that they import, are packed.
 * @param entries names in the package, such as `reports.loads`
 */
export function pythonProgram(entries: readonly string[], read: ReadTemplate): string {
  const text = [...collectSources(entries, read)]
    .map(([name, source]) => `\n# module ${name}\n${compactPython(source)}`)
    .join('');
  // Use fflate, because a laptop and Lambda must compute the same bytes, and those of `node:zlib` vary by system.
  const packed = gzipSync(Buffer.from(text), { level: 9, mem: 8, mtime: 0 });
  const loader = stripComments(read('loader.py')).trimEnd();
  return loader.replace('PACKED = ""', `PACKED = "${Buffer.from(packed).toString('base64')}"`);
}

/** Collects the code of modules and their imports, by name. Packages are empty: `__init__.py` has only a docstring. */
function collectSources(entries: readonly string[], read: ReadTemplate): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  const add = (name: string): void => {
    if (sources.has(name)) return;
    for (const dot of name.matchAll(/\./g)) sources.set(name.slice(0, dot.index), '');
    const source = stripComments(read(`${name.replaceAll('.', '/')}.py`));
    sources.set(name, source);
    for (const [, imported = ''] of source.matchAll(IMPORT)) add(imported);
  };
  for (const entry of entries) add(`${PACKAGE}.${entry}`);
  return sources;
}

/** Leaves out comments, docstrings and empty lines. A class may have nothing but its docstring, so it gets `pass`. */
function stripComments(source: string): string {
  return source
    .replace(/^(class [^\n]*:\n +)""".*?"""$/gms, '$1pass')
    .replace(/^ *""".*?"""\n/gms, '')
    .replace(/^ *(#.*)?\n/gm, '');
}
