import { suggest } from '../base/text/suggest.ts';
import { GROUPS } from './cluster-commands.ts';
import type { OptionDefinition } from './command.ts';
import { lastWord, subcommandsOf } from './commands.ts';

/** Commands that users of `docker compose` type, with the command that does the same here. */
const COMPOSE_EQUIVALENTS: ReadonlyMap<string, string> = new Map([
  ['build', 'deploy'],
  ['ls', 'ps'],
  ['stats', 'top'],
]);

/** Commands of `docker compose` whose work a differently named command does here, with what that command does. */
const COMPOSE_HINTS: ReadonlyMap<string, string> = new Map([
  ['up', 'Did you mean deploy? `everswarm deploy` starts or updates the services of your Compose file.'],
  [
    'stop',
    'To stop a service and keep its data, run `everswarm scale SERVICE=0`. ' +
      'To stop paying for the machines of a test cluster, see `everswarm docs save-money-at-night`.',
  ],
  ['start', 'To start a service that you have stopped, run `everswarm scale SERVICE=1` or `everswarm deploy`.'],
  [
    'down',
    'To stop one service, run `everswarm scale SERVICE=0`. `everswarm remove STACK` takes all services of an app ' +
      'offline, and keeps the data of its volumes. `npx cdk destroy` deletes the whole cluster.',
  ],
]);

/**
 * Hints for commands that people try, but that have another name here or don't exist. The hint for a single word also
 * applies after `cluster` or `machine`, unless the two words have their own entry.
 */
const GUESS_HINTS: ReadonlyMap<string, string> = new Map([
  [
    'destroy',
    '`npx cdk destroy` deletes the whole cluster. `everswarm remove STACK` takes only one app offline, and keeps the ' +
      'data of its volumes.',
  ],
  [
    'ssh',
    'To open a shell on a machine, run `everswarm machine shell MACHINE`. For a container, run ' +
      '`everswarm exec SERVICE sh`.',
  ],
  [
    'dashboard',
    "The dashboard is in AWS's console, at the `DashboardUrl` that `npx cdk deploy` prints. In a terminal, run " +
      '`everswarm status --watch`.',
  ],
  [
    'update',
    'To update your app, run `everswarm deploy`. To give the machines the newest AMI, run ' +
      '`everswarm machine refresh`. To update Everswarm, see `everswarm docs updates`.',
  ],
  [
    'machine destroy',
    '`everswarm machine replace MACHINE` replaces one machine with a new one. To have fewer workers, run ' +
      '`everswarm cluster scale GROUP=NUMBER`.',
  ],
  [
    'cluster update',
    'To apply a change of swarm.yaml, run `npx cdk deploy`. To update Everswarm, see `everswarm docs updates`.',
  ],
]);

/**
 * The hint for an unknown command, or `undefined` if no command is similar.
 * @param parent the command that was typed before the unknown word
 */
export function hintForCommand(word: string, parent: string): string | undefined {
  const composeHint = parent === '' ? COMPOSE_HINTS.get(word) : undefined;
  const takesGuessHints = ['', 'cluster', 'machine'].includes(parent);
  const guessHint = takesGuessHints ? (GUESS_HINTS.get(`${parent} ${word}`) ?? GUESS_HINTS.get(word)) : undefined;
  const suggestion = suggestCommand(word, parent);
  // A command outside the typed group is shown in full, because "Did you mean status?" doesn't help after `cluster status`.
  const leavesGroup = parent !== '' && !suggestion?.startsWith(`${parent} `);
  const question = suggestion && `Did you mean ${leavesGroup ? `\`everswarm ${suggestion}\`` : suggestion}?`;
  return composeHint ?? guessHint ?? question;
}

/**
 * The command that an unknown word probably stands for. Destructive commands are never suggested.
 * @param parent the command that was typed before the unknown word
 */
function suggestCommand(word: string, parent: string): string | undefined {
  const isGroup = parent === '' || GROUPS.some((group) => group === parent);
  const known = (isGroup ? [parent, '', ...GROUPS, 'volumes'] : [parent]).flatMap(subcommandsOf);
  const suggestion = (parent === '' ? COMPOSE_EQUIVALENTS.get(word) : undefined) ?? suggest(word, known.map(lastWord));
  const title = known.find((candidate) => lastWord(candidate) === suggestion);
  return title?.destroys ? undefined : title?.name;
}

/** The option that an unknown option probably stands for. Destructive options are never suggested. */
export function suggestOption(word: string, options: readonly OptionDefinition[]): string | undefined {
  const byName = new Map(options.map((option) => [/--([a-z-]+)/.exec(option.flags)?.[1] ?? '', option]));
  const suggestion = suggest(/^--([^=]+)/.exec(word)?.[1] ?? '', [...byName.keys(), 'help']);
  return suggestion === undefined || byName.get(suggestion)?.destroys ? undefined : `--${suggestion}`;
}
