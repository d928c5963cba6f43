import { compareText } from '../../../base/text/text-order.ts';
import { buildKeyLink } from '../../../cluster/addresses/key-page.ts';
import { type AddressOverview, admittedInWords, BY_KEY } from '../../../operate/addresses/address-overview.ts';
import { describeAddressProblem } from '../../../operate/addresses/in-words.ts';
import type { IngressOverview } from '../../../operate/addresses/ingress-overview.ts';
import type { CommandContext } from '../../command-context.ts';
import { fitTable, wrapAfterLead } from '../../terminal/layout.ts';
import type { Paint, TextTone } from '../../terminal/style.ts';

/** One line for each URL, e.g. `http://shop.example.com/ → shop_web`. */
export function urlLines(addresses: readonly AddressOverview[], paint: Paint): readonly string[] {
  return addresses.flatMap(({ urls, service }) => urls.map((url) => `${paint('strong', url)} → ${service}`));
}

/** Says who may open each private URL, and how a browser gets the key. */
export function privateNotes(addresses: readonly AddressOverview[]): readonly string[] {
  return addresses.flatMap(({ service, urls: [url = ''], admits }) => {
    if (admits === undefined) return [];
    const link = admits.includes(BY_KEY)
      ? ` Put the key into this link, and open it once: ${buildKeyLink(url, 'KEY')}`
      : '';
    return [`${service} admits only ${admittedInWords(admits)}.${link}`];
  });
}

/**
 * Formats the table of URLs that `everswarm ps` prints for the given services, with the health of each URL and any
 * problems. It begins with an empty line. Returns no lines if none of the services asks for a URL.
 */
export function ingressLines(
  ingress: IngressOverview | undefined,
  services: ReadonlySet<string>,
  { terminal: { columns }, paint }: Pick<CommandContext, 'terminal' | 'paint'>,
): readonly string[] {
  const isChosen = ({ service }: { readonly service: string }): boolean => services.has(service);
  const addresses = ingress?.addresses?.filter(isChosen) ?? [];
  const rows = addresses
    .flatMap((address) =>
      address.urls.map((url) => [
        url,
        address.service,
        paint(chooseHealthTone(address), describeTargetHealth(address)),
      ]),
    )
    .sort(([a = ''], [b = '']) => compareText(a, b));
  const [header, ...lines] = rows.length === 0 ? [] : fitTable(['ADDRESS', 'SERVICE', 'HEALTHY'], rows, columns, [1]);
  const notes = [
    ...privateNotes(addresses),
    ...addresses.flatMap(({ service, reason }) => (reason === undefined ? [] : [`${service}: ${reason}`])),
    ...(ingress?.problems ?? [])
      .filter(isChosen)
      .map((problem) => `${problem.service}: ${describeAddressProblem(problem)}. Use ${problem.remedy}.`),
  ];
  return [
    ...(header === undefined ? [] : ['', header, ...lines]),
    ...(notes.length === 0 ? [] : ['']),
    ...notes.flatMap((note) => wrapAfterLead('', note, columns)),
  ];
}

/** How many of the load balancer's targets are healthy, such as `3 of 3`. */
function describeTargetHealth({ state, targets, isScaledToZero }: AddressOverview): string {
  if (isScaledToZero) return 'stopped';
  return targets === undefined ? state : `${targets.healthy} of ${targets.all}`;
}

function chooseHealthTone({ targets, isScaledToZero }: AddressOverview): TextTone {
  if (isScaledToZero) return 'faint';
  if (targets === undefined) return 'busy';
  if (targets.healthy === 0) return 'bad';
  return targets.healthy < targets.all ? 'busy' : 'good';
}
