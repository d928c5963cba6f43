import { counted } from '../../../base/text/words.ts';
import type { ResultCheck } from '../result/planned-state.ts';
import { objectToAccident } from './accident.ts';

/** Objects to a checkout that is behind the running commit, as without `git pull`, or when CI runs overtake. */
export const checkCommit: ResultCheck = ({ stack, settings, changes }) => {
  if (settings?.olderCommit === undefined || changes.length === 0) return [];
  const { commit, running, release, behind } = settings.olderCommit;
  const distance = behind === undefined ? '' : `${counted(behind, 'commit')} `;
  return [
    objectToAccident('olderCommit', {
      found: `your commit ${commit} is ${distance}behind ${running}, which release ${release} deployed`,
      remedy: 'a newer commit, as after `git pull`',
      setting: 'the code to an older commit',
      skip: `${stack}:commit`,
      when: 'To deploy the older code',
    }),
  ];
};
