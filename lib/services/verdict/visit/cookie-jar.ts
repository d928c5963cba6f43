/**
 * Keeps the cookies of one visit to one host, because many logins redirect until the browser returns a cookie.
 * `templates/everswarm/reports/cookies.py` does the same on a manager. Source: RFC 6265, sections 5.1 to 5.4.
 */

import type { Timestamp } from '../../../base/time.ts';

interface StoredCookie {
  /** The cookie as a request has it: `name=value`. */
  readonly pair: string;
  readonly path: string;
  readonly isSecure: boolean;
}

export class CookieJar {
  readonly #cookies = new Map<string, StoredCookie>();

  /** Stores or deletes the cookies of the `Set-Cookie` headers in the response for `url`. */
  store(headers: readonly string[], url: URL, now: Timestamp): void {
    for (const header of headers) this.#storeOne(header, url, now);
  }

  #storeOne(header: string, url: URL, now: Timestamp): void {
    const [first = '', ...parts] = header.split(';');
    const [name, value] = splitPair(first);
    if (!first.includes('=') || name === '') return;
    const attributes = new Map(parts.map(splitPair).map(([key, text]) => [key.toLowerCase(), text]));
    const domain = attributes.get('domain')?.replace(/^\./, '').toLowerCase() || url.hostname;
    if (!`.${url.hostname}`.endsWith(`.${domain}`)) return;
    const declaredPath = attributes.get('path') ?? '';
    const path = declaredPath.startsWith('/') ? declaredPath : url.pathname.replace(/\/[^/]*$/, '') || '/';
    const key = `${name};${path}`;
    if (hasExpired(attributes, now)) this.#cookies.delete(key);
    else this.#cookies.set(key, { pair: `${name}=${value}`, path, isSecure: attributes.has('secure') });
  }

  /** Lists the cookies that a browser would send with a request for `url`, those with longer paths first. */
  select({ protocol, pathname }: URL): readonly string[] {
    return [...this.#cookies.values()]
      .filter(({ isSecure }) => !isSecure || protocol === 'https:')
      .filter(({ path }) => pathname === path || pathname.startsWith(path.endsWith('/') ? path : `${path}/`))
      .sort((a, b) => b.path.length - a.path.length)
      .map(({ pair }) => pair);
  }
}

function splitPair(text: string): readonly [name: string, value: string] {
  const [name = '', ...rest] = text.split('=');
  return [name.trim(), rest.join('=').trim()];
}

function hasExpired(attributes: ReadonlyMap<string, string>, now: Timestamp): boolean {
  const maxAge = attributes.get('max-age') ?? '';
  if (/^-?\d+$/.test(maxAge)) return Number(maxAge) <= 0;
  const date = attributes.get('expires') ?? '';
  // A browser ignores a date without a time of day, while `Date.parse` takes even `0` for a year.
  return date.includes(':') && Date.parse(date) <= now;
}
