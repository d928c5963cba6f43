import { fieldAt } from '../values/tree.ts';
import { type BindMount, describeCostOfDisk, isDisposable } from './binds.ts';
import { holdsCode, NOTHING, type SurveyedFile } from './evidence/survey.ts';
import type { MountFacts } from './facts.ts';
import { guessMountContent } from './judge.ts';
import { FILE_LIMITS } from './limits.ts';
import { pathBelow, volumeKeyOf } from './paths.ts';

/**
 * A mounted folder that would become a read-only copy or be left out, but may get a disk because a service can write to
 * it.
 */
export interface DiskCandidate {
  readonly binds: readonly [BindMount, ...BindMount[]];
  /** The files that would be uploaded if the folder became a read-only copy instead of getting a disk. */
  readonly copied: readonly SurveyedFile[];
  /** The stack's other bind mounts that are not left out, and the files that are uploaded for them. */
  readonly others: { readonly binds: readonly BindMount[]; readonly sent: readonly SurveyedFile[] };
}

/**
 * Decides whether a folder that a new service mounts writable gets an EBS disk as a precaution. It does unless it has
 * code, or evidently has settings. Without a disk a crash would lose what the service writes there, and no check of
 * `deploy` can prevent a crash.
 * @returns the files to copy to the disk, or the reason why the folder can't get one; `undefined` if it needs none
 */
export function planFirstDisk(
  { binds, copied, others }: DiskCandidate,
  facts: MountFacts,
): { readonly sent: readonly SurveyedFile[] } | { readonly obstacle: string } | undefined {
  const [{ source }] = binds;
  const { tree, stack, running } = facts;
  const survey = facts.surveys.get(source.path) ?? NOTHING;
  const mayKeepData = ({ service, target, isReadOnly }: BindMount): boolean =>
    !isReadOnly && !facts.hasLine(service, target) && !isDisposable(fieldAt(tree, 'services', service, 'deploy'));
  const isAnswered =
    facts.answers.given.has(source.name) || isDisposable(fieldAt(tree, 'volumes', volumeKeyOf(source)));
  const isNew = binds.every(({ service }) => running.every(({ name }) => name !== `${stack}_${service}`));
  if (!isNew || isAnswered || !binds.some(mayKeepData) || survey.kind !== 'folder') return undefined;
  if (/^[./]+$/.test(source.name) || holdsCode(survey) || guessMountContent({ source, binds }) === 'settings')
    return undefined;
  const sent = survey.files.filter(({ git }) => git === 'tracked');
  const all = [...others.sent, ...sent];
  const isTooMuch =
    all.length > FILE_LIMITS.count || all.reduce((sum, one) => sum + one.bytes, 0) > FILE_LIMITS.packedBytes;
  const isSameView = (outer: BindMount): boolean =>
    outer.source.name === '.' &&
    binds.some((one) => one.service === outer.service && one.target === outer.target + source.name.slice(1));
  const nested = others.binds.find(
    (one) => pathBelow(source.path, one.source.path) || (pathBelow(one.source.path, source.path) && !isSameView(one)),
  );
  const obstacle = [
    ...binds.map(
      (bind) => describeCostOfDisk(bind, tree) && `a disk would cost ${bind.service} ${describeCostOfDisk(bind, tree)}`,
    ),
    (sent.length === 0 || copied.some(({ git }) => git !== 'tracked')) && "Git doesn't track all its files",
    facts.baked.has(source.path) && 'the build copies files of it that are not in Git, nor in .dockerignore',
    copied.length === 0 && isTooMuch && 'its files are too many or too large to send',
    nested && `it overlaps with the mount of ${nested.source.name}`,
  ].find(Boolean);
  return obstacle ? { obstacle } : { sent };
}
