/** How the key of a private URL gets from a link into the browser's cookie. */

import { HIDDEN } from '../../base/text/mask.ts';

const COOKIE = 'everswarm-key';
/** The form of a private URL's access key. The load balancer ignores case, so only length makes a key strong. */
export const KEY_PATTERN = '[0-9a-f]{32,64}';
export const KEY_PAGE_PATH = '/.everswarm/key';

export function formatKeyCookie(key: string): string {
  return `${COOKIE}=${key}`;
}

/** Hides the keys of private URLs in a text, because AWS's errors can quote the conditions of a rule. */
export function hideAccessKeys(text: string): string {
  return text.replace(new RegExp(formatKeyCookie(KEY_PATTERN), 'gi'), formatKeyCookie(HIDDEN));
}

/** Builds the link that stores a key and then opens the service's `url`. Browsers never send what follows the `#`. */
export function buildKeyLink(url: string, key: string): string {
  return url.replace(/(?<=\/\/[^/]+)\/.*/, (path) => `${KEY_PAGE_PATH}#${key}${path === '/' ? '' : path}`);
}

/** The lifetime of the cookie that holds a private URL's access key. It is the longest that Chromium allows. */
const COOKIE_SECONDS = 400 * 24 * 3_600;

/**
 * The page that stores a link's key in a cookie. It is the same for all hosts and contains no key, and AWS limits it to
 * 1,024 characters. `__Host-` keeps the cookie away from other hosts and from HTTP. The cookie holds the last three
 * keys, so that an old link doesn't lock a browser out.
 */
export const KEY_PAGE = [
  '<!doctype html><meta name="viewport" content="width=device-width"><title>Key</title><body>',
  '<noscript>This link needs JavaScript.</noscript><script>',
  'onhashchange = () => location.reload();',
  `const [, key, path = "/"] = /^#(${KEY_PATTERN})([/].*)?$/i.exec(location.hash) || [];`,
  `const keys = new Set(["${COOKIE}=" + key, ...(document.cookie.match(/${COOKIE}=${KEY_PATTERN}/gi) || [])]);`,
  'if (key) document.cookie = "__Host-" + [...keys].slice(0, 3).join("&") +',
  `"; Path=/; Secure; SameSite=Lax; Max-Age=${COOKIE_SECONDS}";`,
  'if (!key) document.body.append("This link is incomplete. Ask for the whole link.");',
  'else if (document.cookie.includes(key)) location.replace(location.origin + path);',
  'else document.body.append("This link needs cookies.");',
  '</script>',
].join('');
