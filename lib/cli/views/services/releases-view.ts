import { printableLine } from '../../../base/text/printable.ts';
import { formatAge } from '../../../base/text/words.ts';
import type { ListedRelease } from '../../../services/commands/list-releases.ts';
import type { CommandContext } from '../../command-context.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import type { TextTone } from '../../terminal/style.ts';
import { clockTime } from '../../terminal/times.ts';

const TONES: Readonly<Record<ListedRelease['state'], TextTone>> = {
  succeeded: 'good',
  'not awaited': 'plain',
  'under way': 'busy',
  failed: 'bad',
  'timed out': 'bad',
  incomplete: 'bad',
  interrupted: 'bad',
  abandoned: 'bad',
};

const VERDICTS = { served: 'its version served', failed: 'its version failed', unknown: 'not seen serving' } as const;

/**
 * Returns the remark in `everswarm releases` on whether the containers of a release ever served requests, such as `its
 * version served`. There is no remark if the release's state, such as `succeeded`, says that already.
 */
function describeWhetherServed({ state, version }: ListedRelease): readonly string[] {
  const isEvident = state === 'succeeded' || state === 'under way' || state === version;
  return version === undefined || isEvident ? [] : [VERDICTS[version]];
}

/**
 * Formats one stack's releases for `everswarm releases`. Each has a line with its number, result, time and author, and
 * below that line what it changed.
 */
export function releaseLines(releases: readonly ListedRelease[], context: CommandContext): readonly string[] {
  const { paint, terminal, world } = context;
  const width = Math.max(...releases.map((release) => release.state.length));
  const digits = Math.max(...releases.map(({ number }) => `${number}`.length));
  const margin = ' '.repeat(digits + 4);
  return releases.flatMap((release) => {
    const { number, state, at, changes, returnedTo } = release;
    const result = paint(TONES[state], release.state.padEnd(width));
    const lead = `  ${paint('strong', `${number}`.padStart(digits))}  ${result}  `;
    const what = changes?.length === 0 ? ['no change'] : (changes ?? []);
    const target = returnedTo === undefined ? [] : [`rollback to release ${returnedTo}`];
    const text = [...describeWhetherServed(release), ...target, ...what].join('; ');
    return [
      ...wrapAfterLead(
        lead,
        [clockTime(at, world.clock.now()), ...describeAuthorAndCommit(release)].join(', '),
        terminal.columns,
      ),
      ...(text === '' ? [] : wrapAfterLead(margin, text, terminal.columns)),
    ];
  });
}

/** The lines in `ps` that name the newest release of each stack, after an empty line. */
export function newestLines(releases: readonly ListedRelease[], context: CommandContext): readonly string[] {
  const lines = releases.flatMap((release) => {
    const { stack, number, state, at, returnedTo } = release;
    const name = `release ${number}${returnedTo === undefined ? '' : `, a rollback to ${returnedTo}`}`;
    const lead =
      state === 'succeeded'
        ? `${stack} runs ${name}: `
        : `${stack}: ${name}, ${context.paint(TONES[state], release.state)}: `;
    const text = [`${formatAge(context.world.clock.now() - at)} ago`, ...describeAuthorAndCommit(release)].join(', ');
    return wrapAfterLead(lead, text, context.terminal.columns);
  });
  return lines.length === 0 ? [] : ['', ...lines];
}

function describeAuthorAndCommit({ by, commit, subject }: ListedRelease): readonly string[] {
  const quoted = subject ? ` "${printableLine(subject)}"` : '';
  return [...(by === undefined ? [] : [`by ${by}`]), ...(commit === undefined ? [] : [`commit ${commit}${quoted}`])];
}
