import { posix } from 'node:path';
import type { BindMount } from './binds.ts';
import { type MountAnswer, offerAnswerLines } from './evidence/answers.ts';
import type { SourceSurvey, SurveyedFile } from './evidence/survey.ts';
import {
  type FolderNameHint,
  guessFolderContent,
  isCertificateOrKey,
  isDatabaseFile,
  isHandWritten,
  isNamedLikeFile,
  isOnlyRead,
  isPlaceholder,
  isProgramOutput,
  isRewritten,
  mayBeHandWritten,
} from './hints.ts';
import { isLasting, type MountKind } from './labels.ts';
import type { MountSource } from './paths.ts';

/**
 * All that is known about a mounted file or folder of this computer, to decide whether it becomes a volume or an
 * uploaded copy.
 */
export interface SourceEvidence {
  readonly source: MountSource;
  readonly binds: readonly BindMount[];
  readonly survey: SourceSurvey;
  readonly answer: MountAnswer | undefined;
  /**
   * What the mounted file or folder has become in the running stack, such as `volume` or `files`. It is `undefined` if
   * it isn't deployed yet.
   */
  readonly former: MountKind | undefined;
  /**
   * Whether a volume for this mounted folder would get no EBS disk, because it is disposable or its service has several
   * replicas.
   */
  readonly isDiskless: boolean;
  /**
   * Whether this is a folder for uploads, and another service writes to it through the mount of a parent folder.
   * @default false
   */
  readonly getsUploads?: boolean;
}

export interface SourceRefusal {
  readonly kind: 'refused';
  readonly found: string;
  readonly remedy: string;
}

/** What a mounted file or folder becomes in the cluster and which of its files are uploaded, or why it is refused. */
export type SourceVerdict = { readonly kind: MountKind; readonly sent: readonly SurveyedFile[] } | SourceRefusal;

const IMPORT_ADVICE = '`everswarm secrets import` on the computer with the original';
const VOLUME: SourceVerdict = { kind: 'volume', sent: [] };
const EMPTY: SourceVerdict = { kind: 'empty', sent: [] };

/**
 * Decides whether a mounted file or folder becomes a volume or an uploaded copy. The user's `x-everswarm` line counts
 * most, then the running stack, then a guess (docs/reference/data-rules.md). Where possible, the guess uses only the
 * Compose files and what Git tracks, so that all clones agree.
 */
export function judgeMountSource(evidence: SourceEvidence): SourceVerdict {
  const { survey: listing, answer, former: deployedKind } = evidence;
  const chosenKind = answer ?? (isLasting(deployedKind) ? deployedKind : undefined);
  if (listing.kind === 'other')
    return refuseUntilUserChooses(evidence, 'is a socket or a device of this computer', ['skip']);
  if (isLasting(chosenKind) && listing.kind === 'file') {
    return refuse('is a file, and only a folder can be a volume', 'a mount of the folder that has the file');
  }
  if (chosenKind === 'volume' || (answer ?? deployedKind) === 'scratch') return VOLUME;
  if (chosenKind === 'both' || chosenKind === 'writable') return toVolumeWithTrackedFiles(evidence, chosenKind);
  const verdict = answer === 'files' ? copyAllFiles(evidence) : judgeByEvidence(evidence);
  if (verdict.kind === 'refused' || answer !== undefined) return verdict;
  return checkInferredVerdict(verdict, evidence);
}

/**
 * Checks the guess about what a bind mount becomes, which is made if the user wrote no `x-everswarm` line for it. The
 * mount is refused if the running stack has files from it and this computer has none, or if it would upload files from
 * outside the project.
 */
function checkInferredVerdict(verdict: Exclude<SourceVerdict, SourceRefusal>, evidence: SourceEvidence): SourceVerdict {
  const { source, former: deployedKind } = evidence;
  if (deployedKind === 'files') {
    if (verdict.sent.length > 0) return { ...verdict, kind: 'files' };
    const remedy = `the same files here, ${IMPORT_ADVICE}, or ${offerAnswerLines(source.name, ['files', 'volume'])}`;
    return refuse('had files when the running stack was deployed, but this computer has none of those files', remedy);
  }
  if (source.where !== 'project' && verdict.sent.length > 0) {
    return refuseUntilUserChooses(evidence, 'is outside the project, so `deploy` uploads it only if you say so', [
      'files',
      'skip',
    ]);
  }
  return verdict;
}

function refuse(found: string, remedy: string): SourceRefusal {
  return { kind: 'refused', found, remedy };
}

function refuseUntilUserChooses(
  { source }: SourceEvidence,
  found: string,
  answers: readonly MountAnswer[],
): SourceRefusal {
  return refuse(found, offerAnswerLines(source.name, answers));
}

function toReadOnlyCopy(sent: readonly SurveyedFile[]): SourceVerdict {
  return sent.length === 0 ? EMPTY : { kind: 'files', sent };
}

const isTracked = ({ git }: SurveyedFile): boolean => git === 'tracked';

/**
 * Chooses how a volume gets the files that Git tracks in the mounted folder: they are copied into it (`writable`), or
 * mounted read-only over it (`both`). It chooses `both` if the volume gets no EBS disk to copy them to, or if the
 * running service already has these files as read-only mounts.
 */
function chooseVolumeKind({ isDiskless, former: deployedKind }: SourceEvidence): 'both' | 'writable' {
  return isDiskless || deployedKind === 'files' ? 'both' : 'writable';
}

/**
 * Turns a mounted folder into a volume that starts with the files that Git tracks in that folder.
 * If Git tracks no file there, the mount is refused until the user chooses with an `x-everswarm` line. Deploying it
 * anyway would take those files away from the service, or show it the empty files that Docker has created as mount
 * points.
 */
function toVolumeWithTrackedFiles(evidence: SourceEvidence, kind = chooseVolumeKind(evidence)): SourceVerdict {
  const { survey: listing, answer } = evidence;
  // Selects the tracked files to upload. Placeholders such as `.gitkeep` are only included if the files are copied into
  // the volume (`writable`), where they create the empty folders that programs expect.
  const sent = listing.files.filter((entry) => isTracked(entry) && (kind === 'writable' || !isPlaceholder(entry.path)));
  if (sent.length > 0) return { kind, sent };
  const untracked = answer === 'writable' ? listing.files.filter(({ git }) => git === 'new') : [];
  if (untracked.length > 0) return { kind, sent: untracked };
  return refuseUntilUserChooses(
    evidence,
    'should start with the files that Git tracks in it, but Git tracks none there',
    ['volume'],
  );
}

function copyAllFiles(evidence: SourceEvidence): SourceVerdict {
  const { source, survey: listing, binds } = evidence;
  if (listing.closed.length > 0) {
    return refuse("can't be sent, because you may not read all of it", 'the permission to read it');
  }
  const isFile = binds.some(({ target }) => isNamedLikeFile(target, evidence.former));
  if (listing.kind !== 'missing' || !(isFile || evidence.answer === 'files')) return toReadOnlyCopy(listing.files);
  const database = binds.find(writesDatabase);
  if (database !== undefined && (evidence.answer ?? evidence.former) === undefined) {
    return refuse("looks like a database, and a single file can't keep changes", adviseFolderMount(database));
  }
  // For a missing path in the home folder, the error also offers `machine`, because the user may mean the same path on
  // the cluster's machines.
  const answers: readonly MountAnswer[] = source.where === 'personal' ? ['skip', 'machine'] : ['skip'];
  return refuse(
    `does not exist (${source.path})`,
    `that file, ${IMPORT_ADVICE}, or ${offerAnswerLines(source.name, answers)}`,
  );
}

/** Whether a mount is the single file of a database that its service may change. */
export function writesDatabase({ target, isReadOnly }: Pick<BindMount, 'target' | 'isReadOnly'>): boolean {
  return !isReadOnly && isDatabaseFile(target, undefined);
}

/** Writes the remedy for a mount of a single database file. */
export function adviseFolderMount({ service, target }: Pick<BindMount, 'service' | 'target'>): string {
  const example = `write \`./${service}-data:/data\`, and let ${service} open /data/${posix.basename(target)}`;
  return `a mount of a folder, which becomes a lasting volume: ${example}`;
}

/**
 * Guesses from its names whether a mounted folder has settings, data or both. The path in the container counts more
 * than the name on this computer.
 */
export function guessMountContent({
  source,
  binds,
  getsUploads,
}: Pick<SourceEvidence, 'source' | 'binds' | 'getsUploads'>): FolderNameHint | undefined {
  if (getsUploads) return 'data';
  const hints = binds
    .toSorted((a, b) => Number(a.isReadOnly) - Number(b.isReadOnly))
    .map((entry) => guessFolderContent(entry.target));
  const hint = hints.find((entry) => entry !== undefined);
  const localHint = guessFolderContent(posix.basename(source.name));
  return hint === 'data' && localHint === 'settings' ? 'mixed' : (hint ?? localHint);
}

/**
 * Whether a parent of the mounted folder has a name such as `data`. That is only a weak sign of data, because people
 * also keep settings below `./data`.
 */
function isBelowData({ source }: SourceEvidence): boolean {
  return guessFolderContent(posix.dirname(source.name)) === 'data';
}

function judgeByEvidence(evidence: SourceEvidence): SourceVerdict {
  const { source, survey: listing, binds } = evidence;
  const { getsUploads = false } = evidence;
  const isWritten = getsUploads || binds.some(({ isReadOnly }) => !isReadOnly);
  if (listing.kind === 'file') return judgeFile(evidence, isWritten);
  if (listing.kind === 'missing' && binds.some(({ target }) => isNamedLikeFile(target, evidence.former)))
    return copyAllFiles(evidence);
  const content = listing.files.filter(({ path }) => !isPlaceholder(path));
  // A writable folder with files that the user may not read, and none in Git, becomes a volume, because only a
  // container makes such files.
  if (listing.closed.length > 0 && isWritten && !content.some(isTracked)) return VOLUME;
  if (content.length === 0) {
    const mayGetData = getsUploads || binds.length > 1 || binds.some(({ target }) => !isOnlyRead(target));
    return isWritten && mayGetData ? VOLUME : copyAllFiles(evidence);
  }
  if (/^[./]+$/.test(source.name)) return judgeProject(evidence, isWritten);
  if (!isWritten) return judgeReadOnly(evidence, content);
  return content.some(isTracked) ? judgeTracked(evidence, content) : judgeUntracked(evidence, content);
}

function judgeFile(evidence: SourceEvidence, isWritten: boolean): SourceVerdict {
  const { source, survey: listing, binds } = evidence;
  const [file] = listing.files;
  if (file === undefined) return copyAllFiles(evidence);
  const { git, bytes } = file;
  const isOutput = git !== 'tracked' && isProgramOutput(source.name, evidence.former);
  const isKey = isCertificateOrKey(source.name) || binds.every(({ target }) => isCertificateOrKey(target));
  const mayBeData = git !== 'tracked' && !isKey && isInData(evidence);
  const isFilled = !isHandWritten(source.name) && (bytes === 0 || mayBeData);
  const mayChange = isWritten && !binds.every(({ target }) => isOnlyRead(posix.dirname(target)));
  if (mayChange && (isOutput || isFilled || isDatabaseFile(source.name, evidence.former))) {
    const database = binds.find(writesDatabase);
    const remedy = database
      ? `${adviseFolderMount(database)}. If it only reads the file, add ${offerAnswerLines(source.name, ['files'])}`
      : `a mount of a folder, which becomes a lasting volume. Or add ${offerAnswerLines(source.name, ['files', 'skip'])}`;
    return refuse("looks like a file that the container writes, and a single file can't keep changes", remedy);
  }
  return isOutput
    ? refuseUntilUserChooses(evidence, 'looks like data, so `deploy` uploads it only if you say so', ['files', 'skip'])
    : copyAllFiles(evidence);
}

function isInData({ binds }: SourceEvidence): boolean {
  return binds.some(({ target }) => guessFolderContent(target.replace(/\.\w+$/, '')) === 'data');
}

/**
 * Decides what a mount of the whole project (`.`) becomes. Only the files that Git tracks are uploaded, because the
 * others may be passwords, the data of other services, or private notes.
 */
function judgeProject(evidence: SourceEvidence, isWritten: boolean): SourceVerdict {
  const sent = evidence.survey.files.filter(isTracked);
  if (sent.length === 0) {
    return refuseUntilUserChooses(evidence, 'is the whole project, so `deploy` uploads it only if you say so', [
      'files',
      'skip',
      'volume',
    ]);
  }
  return { kind: isWritten && guessMountContent(evidence) === 'data' ? chooseVolumeKind(evidence) : 'files', sent };
}

function judgeReadOnly(evidence: SourceEvidence, content: readonly SurveyedFile[]): SourceVerdict {
  // Beside tracked files, an untracked key is judged like any other file, because a running stack may have been
  // deployed without that key (`judgePossibleData`), and must not restart to get it.
  if (content.every((file) => !isTracked(file) && isCertificateOrKey(file.path))) return copyAllFiles(evidence);
  const hint = guessMountContent(evidence);
  const data = content.find(({ path, git }) => {
    if (git === 'tracked') return false;
    const isDoubtful = git === 'ignored' || (isBelowData(evidence) && !isHandWritten(path));
    return isProgramOutput(path, evidence.former) || hint === 'data' || (isDoubtful && hint === undefined);
  });
  return data === undefined ? copyAllFiles(evidence) : judgePossibleData(evidence, data, ['files', 'skip']);
}

function judgePossibleData(
  evidence: SourceEvidence,
  { path }: SurveyedFile,
  answers: readonly MountAnswer[],
): SourceVerdict {
  const tracked = evidence.survey.files.filter(isTracked);
  // If the running stack already has this folder as a read-only copy, the deployment is not refused. It uploads only
  // the files in Git, as a fresh clone would, and leaves out the untracked files that may be data.
  if (evidence.former === 'files' && tracked.some((entry) => !isPlaceholder(entry.path)))
    return toReadOnlyCopy(tracked);
  return refuseUntilUserChooses(
    evidence,
    `may have data, such as ${path}, which \`deploy\` uploads only if you say so`,
    answers,
  );
}

function judgeTracked(evidence: SourceEvidence, content: readonly SurveyedFile[]): SourceVerdict {
  const { survey: listing } = evidence;
  const hint = guessMountContent(evidence);
  const database = content.find((entry) => isTracked(entry) && isDatabaseFile(entry.path, evidence.former));
  if (database !== undefined) {
    return refuseUntilUserChooses(
      evidence,
      `has ${database.path} from Git, which \`deploy\` uploads only if you say so`,
      ['writable', 'volume', 'files'],
    );
  }
  const expectsMore = listing.files.some(
    (entry) => isTracked(entry) && /(^|\/)\.(gitignore|(git)?keep)$/.test(entry.path),
  );
  if (hint === 'data' || hint === 'mixed' || (hint === undefined && expectsMore))
    return toVolumeWithTrackedFiles(evidence);
  const mustWrite = content.some((entry) => isTracked(entry) && isRewritten(entry.path));
  if (mustWrite && chooseVolumeKind(evidence) === 'writable') return toVolumeWithTrackedFiles(evidence);
  const data = content.find(({ path, git }) => {
    if (git === 'tracked') return false;
    return (
      isProgramOutput(path, evidence.former) || (hint === undefined && (git === 'ignored' || !mayBeHandWritten(path)))
    );
  });
  return data === undefined
    ? copyAllFiles(evidence)
    : judgePossibleData(evidence, data, [chooseVolumeKind(evidence), 'files']);
}

function judgeUntracked(evidence: SourceEvidence, content: readonly SurveyedFile[]): SourceVerdict {
  const hint = guessMountContent(evidence);
  const isIgnored = content.every(({ git }) => git === 'ignored');
  const isSettings = hint === 'settings' && !isBelowData(evidence);
  if (hint === 'data' || (isIgnored && !isSettings)) return VOLUME;
  if (hint === undefined && content.some(({ path }) => isDatabaseFile(path, evidence.former))) return VOLUME;
  const isScript = ({ path, mode }: SurveyedFile): boolean =>
    (mode & 0o111) !== 0 && mode !== 0o777 && !path.includes('.');
  const isWrittenByPeople =
    hint === 'settings'
      ? !content.some(({ path }) => isProgramOutput(path, evidence.former))
      : content.every((entry) => mayBeHandWritten(entry.path) || isScript(entry)) &&
        content.some((entry) => isHandWritten(entry.path) || isScript(entry));
  const isKnown = evidence.former === 'files' || (!isIgnored && hint !== 'mixed');
  if (isWrittenByPeople && isKnown) return copyAllFiles(evidence);
  if (isBelowData(evidence) && !content.some(({ path }) => isHandWritten(path))) return VOLUME;
  return refuseUntilUserChooses(evidence, 'may have your settings, or data that the container writes', [
    'files',
    'volume',
  ]);
}
