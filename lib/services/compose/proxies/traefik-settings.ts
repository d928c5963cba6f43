import { SpecError } from '../../../spec/error.ts';
import { readCompose } from '../read/read-compose.ts';
import { fieldAt, type Tree, textsOf } from '../values/tree.ts';
import { type ProxySettings, wordsIn } from './route.ts';
import { settingsIn } from './routes.ts';

type Setting = readonly [name: string, value: string];

/**
 * All that Traefik is told by options, variables and files, with the names of its options: `providers.docker.network`.
 * Source: https://doc.traefik.io/traefik/getting-started/configuration-overview/
 */
export function traefikSettings(service: Tree, texts: ReadonlyMap<string, string>): ProxySettings {
  const line = ['entrypoint', 'command'].flatMap((field) => textsOf(fieldAt(service, field))).join(' ');
  const options = [...line.matchAll(/--([\w.[\]-]+)(?:=(\S*))?/g)].map(
    ([, name = '', value = '']): Setting => [name, value.replace(/["']/g, '')],
  );
  const variables = [...settingsIn(fieldAt(service, 'environment'))].flatMap(([name, value]): Setting[] =>
    name.startsWith('traefik_') ? [[name.split('_').slice(1).join('.'), value]] : [],
  );
  const inFiles = [...texts].flatMap(([path, text]) =>
    /^\s*\[[\w.-]+\]/m.test(text) ? inToml(text) : inYaml(path, text),
  );
  return new Map([...options, ...variables, ...inFiles].map(([name, value]) => [name.toLowerCase(), value]));
}

function inYaml(path: string, text: string): readonly Setting[] {
  const flat = (tree: Tree, name: string): readonly Setting[] => {
    if (tree.kind !== 'fields' || tree.fields.size === 0) return [[name.slice(1), textsOf(tree).join(',')]];
    return [...tree.fields].flatMap(([key, value]) => flat(value, `${name}.${key}`));
  };
  try {
    // Traefik's own templates are no YAML.
    return flat(readCompose(text.replace(/\{\{[^{}\n]*\}\}/g, ''), path), '');
  } catch (error) {
    if (error instanceof SpecError) return [];
    throw error;
  }
}

/** Reads only tables, and values that end in their line. */
function inToml(text: string): readonly Setting[] {
  let table = '';
  return text.split('\n').flatMap((whole): Setting[] => {
    const line = whole.trim();
    const [, header] = /^\[+([^[\]]+)\]/.exec(line) ?? [];
    table = header === undefined ? table : `${header}.`;
    if (header !== undefined) return [[header, '']];
    const [, name, value = ''] = /^([\w.-]+)\s*=([^#]*)/.exec(line) ?? [];
    if (name === undefined) return [];
    // The names in a longer list are unknown.
    const isOpen = value.includes('[') && !value.includes(']');
    return [[`${table}${name}`, isOpen ? '…' : wordsIn(value.replace(/["'[\]]/g, '')).join(',')]];
  });
}

/** Whether a part of the settings is switched on. Each setting below it does that, too. */
export function isOn(settings: ProxySettings, part: string): boolean {
  const isSet = [...settings.keys()].some((name) => name === part || name.startsWith(`${part}.`));
  return isSet && settings.get(part)?.toLowerCase() !== 'false';
}
