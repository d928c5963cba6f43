import { labelsIn } from '../labels.ts';
import type { ProxyFiles } from '../results.ts';
import { fieldAt, type Tree, textOf } from '../values/tree.ts';

/**
 * Puts a service's variables into its templates, as the image of nginx does when it starts. An empty variable stays in
 * the text, because the old server may have a value for it.
 * Source: github.com/nginxinc/docker-nginx, entrypoint/20-envsubst-on-templates.sh
 */
export function fillNginxTemplates(files: ProxyFiles, service: Tree): ProxyFiles {
  if (!files.hasNginxTemplates) return files;
  const variables = labelsIn(fieldAt(service, 'environment'));
  const fill = (text: string): string =>
    text.replace(/\$\{\w+\}|\$\w+/g, (reference) => textOf(variables.get(reference.replace(/\W/g, ''))) || reference);
  return { ...files, texts: new Map([...files.texts].map(([path, text]) => [path, fill(text)])) };
}

/** Finds a variable that a directive still has in a filled template. The variables of nginx itself are in lower case. */
export function findUnfilledVariable(settings: string, directive: string): string | undefined {
  return new RegExp(`(?<![\\w$])${directive}\\s[^;{]*?\\$\\{?([A-Z]\\w*)`).exec(settings)?.[1];
}
