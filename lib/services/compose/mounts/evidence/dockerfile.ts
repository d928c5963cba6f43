import { posix } from 'node:path';
import { normalizeMountPath, pathBelow } from '../paths.ts';

/** What a `COPY` or `ADD` takes from the context of a build. */
export interface DockerfileCopy {
  /** The source path below the context. It is empty for the whole context. */
  readonly from: string;
  /**
   * The path of the copy in the image. It is `undefined` if only an earlier stage has the copy, or if the Dockerfile
   * doesn't say.
   */
  readonly to: string | undefined;
}

/** A source of a `COPY` or `ADD`. */
export interface CopySource {
  /** The name after `--from`, which may be a named context or an image. It is `undefined` for the main context. */
  readonly context: string | undefined;
  /**
   * The source path below the context, which is empty for the whole context. It may have wildcards, which also replace
   * unknown variables.
   */
  readonly from: string;
  /** The patterns of `--exclude`. */
  readonly excluded: readonly string[];
}

/** One way in which files get into a stage of a Dockerfile: a `COPY`, an `ADD`, or its `FROM`. */
export interface StageCopy extends Pick<CopySource, 'context' | 'from'> {
  /**
   * For a copy from another stage of the Dockerfile: how that stage got its own files. It is `undefined` if the files
   * come from a build context.
   */
  readonly stage: readonly StageCopy[] | undefined;
  /** The path in the stage to which the files are copied, or `undefined` if the Dockerfile doesn't say. */
  readonly to: string | undefined;
  /** Whether `to` is written as a folder, as in `./`, so that it can't be a file's new name. */
  readonly isToFolder?: boolean;
  /** Whether this is the stage's `FROM`, which takes over all layers, and so also the files that were removed. */
  readonly isBase?: boolean;
  /** The paths and patterns that `RUN rm` removes after this copy, and before the stage's next copy. */
  readonly removed: string[];
}

/** What a Dockerfile says about its image. */
export interface DockerfileImage {
  /** The files that the image gets from its build context. */
  readonly copies: readonly DockerfileCopy[];
  /**
   * The sources of all `COPY` and `ADD` instructions in the image's own stage, and in the earlier stages on which it
   * depends.
   */
  readonly taken: readonly CopySource[];
  /** The `FROM`, `COPY` and `ADD` instructions that bring files into the stage that becomes the image. */
  readonly moves: readonly StageCopy[];
  /** The name after `AS` of the stage that becomes the image. */
  readonly name?: string | undefined;
  /** The base image, which `FROM` names. */
  readonly base: string;
  /** The paths of the Dockerfile's own `VOLUME` instructions, without those of the base image. */
  readonly volumes: readonly string[];
  readonly variables: ReadonlyMap<string, string>;
  /** The words of the Dockerfile's own `CMD`. The text is empty if there is no `CMD`. */
  readonly command: string;
  readonly hasEntrypoint: boolean;
  /** Set if the Dockerfile has an `EXPOSE` of its own. */
  readonly hasPort?: true;
  readonly start: ImageStart;
}

/** What a Dockerfile says about the start of a container, with all options, and without the build's `ARG`s. */
export interface ImageStart {
  /** The arguments of `ENTRYPOINT`, as they are typed. */
  readonly entrypoint: string;
  /** The arguments of `CMD`, as they are typed. */
  readonly command: string;
  /** The variables of `ENV`. A value that depends on an unknown variable is empty. */
  readonly environment: ReadonlyMap<string, string>;
}

interface Stage extends Omit<DockerfileImage, 'taken'> {
  readonly name: string | undefined;
  readonly volumes: string[];
  command: string;
  hasEntrypoint: boolean;
  hasPort?: true;
  start: ImageStart & { readonly environment: Map<string, string> };
  /** Whether this stage has a `CMD` of its own, because `ENTRYPOINT` drops an inherited one. */
  hasOwnCommand: boolean;
  /** The stage's `WORKDIR`. It is `undefined` while the base image decides. */
  folder: string | undefined;
  readonly variables: Map<string, string>;
  readonly copies: DockerfileCopy[];
  readonly taken: Set<CopySource>;
  readonly moves: StageCopy[];
  /** The earlier stages whose files are in `taken` and in `copies`, so that a further `--from` adds nothing. */
  readonly recorded: Record<'taken' | 'copies', Set<Stage>>;
}

const EMPTY_IMAGE = {
  copies: [],
  moves: [],
  base: '',
  volumes: [],
  variables: new Map<string, string>(),
  command: '',
  hasEntrypoint: false,
  start: { entrypoint: '', command: '', environment: new Map<string, string>() },
};

type Values = ReadonlyMap<string, string>;

/**
 * Reads what a Dockerfile says about its image. The result is only used for guesses and warnings, so unreadable lines
 * are skipped.
 * @param args the build's arguments
 */
export function readDockerfile(
  dockerfile: string,
  target: string | undefined,
  args: Values = new Map(),
): DockerfileImage {
  const stages: Stage[] = [];
  // Each `FROM` sees only the `ARG`s above the first `FROM`.
  const global = new Map<string, string>();
  for (const line of splitInstructions(dockerfile)) {
    const [first = '', ...typed] = line.trim().split(/\s+/);
    const keyword = first.toUpperCase();
    const stage = stages.at(-1);
    const variables = keyword === 'FROM' ? global : (stage?.variables ?? global);
    const words = parseArguments(keyword, typed).map((word) => expandWord(word, variables));
    if (keyword === 'ARG') declareArguments(words, stage, { args, global });
    if (keyword === 'FROM') stages.push(createStage(words, stages));
    if (stage === undefined) continue;
    const instruction = { line, keyword, typed, words };
    recordCopySources(stage, instruction, stages);
    if (keyword === 'RUN') stage.moves.at(-1)?.removed.push(...findRemovedPaths(stage, words));
    recordStart(stage, instruction);
    recordInstructionEffect(stage, instruction, stages);
  }
  const last = findStage(target, stages) ?? stages.at(-1);
  return { ...(last ?? EMPTY_IMAGE), taken: [...(last?.taken ?? [])] };
}

interface Instruction {
  readonly line: string;
  /** The Dockerfile instruction's first word in upper case, such as `COPY`. */
  readonly keyword: string;
  /** The words after the keyword, as they are typed. */
  readonly typed: readonly string[];
  /** The instruction's arguments, without options such as `--from`, and with variables replaced by their values. */
  readonly words: readonly string[];
}

/** Finds a stage by its name or by its number. */
function findStage(name: string | undefined, stages: readonly Stage[]): Stage | undefined {
  return stages.find((stage, index) => stage.name === (name ?? '').toLowerCase() || `${index}` === name);
}

function takeOnce(stage: Stage | undefined, recorded: Set<Stage>): Stage | undefined {
  if (stage === undefined || recorded.has(stage)) return undefined;
  recorded.add(stage);
  return stage;
}

function declareArguments(
  words: readonly string[],
  stage: Stage | undefined,
  { args, global }: { readonly args: Values; readonly global: Map<string, string> },
): void {
  const variables = stage?.variables ?? global;
  for (const [name = '', defaultValue] of words.map((word) => word.split('='))) {
    const inherited = stage ? global.get(name) : '';
    const value = args.get(name) ?? defaultValue ?? variables.get(name) ?? inherited;
    if (value !== undefined) variables.set(name, value);
  }
}

/** Creates the stage that `FROM image AS name` begins. */
function createStage([image = '', , name]: readonly string[], stages: readonly Stage[]): Stage {
  const parent = findStage(image, stages);
  const base = parent ?? { ...EMPTY_IMAGE, base: image, folder: undefined };
  return {
    ...base,
    variables: new Map(base.variables),
    start: { ...base.start, environment: new Map(base.start.environment) },
    copies: [...base.copies],
    volumes: [...base.volumes],
    taken: new Set(parent?.taken ?? [{ context: image, from: '', excluded: [] }]),
    moves: [{ context: image, stage: parent?.moves, from: '', to: '/', isBase: true, removed: [] }],
    name: name?.toLowerCase(),
    hasOwnCommand: false,
    recorded: { taken: new Set(), copies: new Set() },
  };
}

/**
 * Records in a stage of the Dockerfile which files one of its instructions, such as `COPY`, takes from a build context
 * or from another stage.
 */
function recordCopySources(stage: Stage, { line, keyword, typed, words }: Instruction, stages: readonly Stage[]): void {
  for (const [, name] of line.matchAll(/(?:--|,|=)from=["']?([\w.-]+)/g)) {
    for (const copySource of [...(takeOnce(findStage(name, stages), stage.recorded.taken)?.taken ?? [])])
      stage.taken.add(copySource);
  }
  const isTargetUnknown = keyword === 'ONBUILD' || line.includes('--parents');
  const isToFolder = /(^\.|\/\.?)$/.test(words.at(-1) ?? '');
  for (const copySource of findCopySources(keyword, typed, stage.variables)) {
    const source = findStage(copySource.context, stages);
    const to = isTargetUnknown ? undefined : resolveInStage(stage, words.at(-1));
    if (source === undefined) stage.taken.add(copySource);
    if (source !== stage) stage.moves.push({ ...copySource, stage: source?.moves, to, isToFolder, removed: [] });
  }
}

/** Lists the paths that a `RUN` certainly removes. A command in a condition, or after a `cd`, is not understood. */
function findRemovedPaths(stage: Stage, words: readonly string[]): readonly string[] {
  const script = words.join(' ');
  if (/\|\||\b(if|case|while)\s/.test(script)) return [];
  const commands = script.split(/&&|;/).map((command) => command.trim().split(' '));
  const firstChange = commands.findIndex(([program]) => program === 'cd');
  return commands
    .slice(0, firstChange === -1 ? undefined : firstChange)
    .flatMap(([program, ...paths]) => (program === 'rm' ? paths : []))
    .filter((path) => /^[^-~]/.test(path))
    .flatMap((path) => resolveInStage(stage, path) ?? []);
}

function recordStart(stage: Stage, { keyword, typed }: Instruction): void {
  const text = typed.join(' ');
  if (keyword === 'CMD') {
    stage.start = { ...stage.start, command: text };
    stage.hasOwnCommand = true;
  } else if (keyword === 'ENTRYPOINT') {
    stage.start = { ...stage.start, entrypoint: text, command: stage.hasOwnCommand ? stage.start.command : '' };
  } else if (keyword === 'ENV') {
    const assignments = typed[0]?.includes('=')
      ? (text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [])
      : [text.replace(' ', '=')];
    for (const assignment of assignments) {
      const [name = '', ...parts] = expandWord(assignment, stage.variables).split('=');
      const value = parts.join('=');
      stage.start.environment.set(name, value.startsWith('$') ? '' : value);
    }
  }
}

/**
 * Records in a stage what a Dockerfile instruction changes, such as the working directory, the command or the copied
 * files. An instruction with `--from` counts as bringing every file that the other stage has copied.
 */
function recordInstructionEffect(stage: Stage, { line, keyword, words }: Instruction, stages: readonly Stage[]): void {
  const from = /(?:--|,)from=([\w.-]+)/.exec(line)?.[1];
  if (from === undefined) {
    applyInstruction(stage, keyword, words, line);
    return;
  }
  const earlier = new Set(takeOnce(findStage(from, stages), stage.recorded.copies)?.copies.map((copy) => copy.from));
  stage.copies.push(...[...earlier].map((path) => ({ from: path, to: undefined })));
}

/**
 * Returns the arguments of a Dockerfile instruction, without its options. The JSON form of `COPY` and `ADD` is split at
 * its quotes, because it needs no spaces between its paths, and a path may contain spaces.
 */
function parseArguments(instruction: string, typedWords: readonly string[]): readonly string[] {
  const words = typedWords.filter((word) => !word.startsWith('--'));
  if (!COPIES.test(instruction) || !words[0]?.startsWith('[')) return words;
  return words.join(' ').match(/"(\\.|[^"\\])*"/g) ?? words;
}

const COPIES = /^(COPY|ADD)$/;

/**
 * Returns the source paths of a `COPY` or `ADD`. `ONBUILD COPY` is treated like a plain `COPY`, because it runs as soon
 * as a later stage builds on this one.
 */
function findCopySources(instruction: string, typedWords: readonly string[], variables: Values): readonly CopySource[] {
  if (instruction === 'ONBUILD')
    return findCopySources(typedWords[0]?.toUpperCase() ?? '', typedWords.slice(1), variables);
  if (!COPIES.test(instruction)) return [];
  const readOptionValues = (name: string): string[] =>
    typedWords.flatMap((word) => (word.startsWith(name) ? [expandWord(word.slice(name.length), variables)] : []));
  const [context] = readOptionValues('--from=');
  const excluded = readOptionValues('--exclude=');
  return parseArguments(instruction, typedWords)
    .slice(0, -1)
    .map((word) => expandWord(word, variables).replace(/\$(\w+|\{[^}]*\})/g, '**'))
    .filter((word) => word !== '' && !/^<<|:\/\//.test(word))
    .map((word) => ({ context, from: normalizeMountPath(`/${word}`).slice(1), excluded }));
}

/**
 * Matches the Dockerfile instructions that can have a heredoc (`<<EOF`).
 * Source: github.com/moby/buildkit, frontend/dockerfile/parser/parser.go
 */
const TAKES_HEREDOCS = /^\s*(onbuild\s+)?(run|copy|add)\s/i;
const HEREDOC = /\s\d*<<(-?)\s*["']?([^\s<"']+)/g;

/** Yields each instruction as one line, without comments and the contents of heredocs. */
function* splitInstructions(dockerfile: string): Generator<string> {
  const text = dockerfile.replaceAll('\r\n', '\n');
  const hasBacktick = /^(#.*\n)*#\s*escape\s*=\s*`/i.test(text);
  const lines = text
    .replace(/^[ \t]*#.*\n/gm, '')
    .replace(hasBacktick ? /`[ \t]*\n\s*/g : /\\[ \t]*\n\s*/g, ' ')
    .split('\n');
  const findLine = createLineSearch(lines);
  const findTabbedLine = createLineSearch(lines.map((line) => line.replace(/^\t+/, '')));
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at] ?? '';
    yield line;
    for (const [, dash, name = ''] of TAKES_HEREDOCS.test(line) ? line.matchAll(HEREDOC) : []) {
      // Skips the contents of a heredoc, up to its closing line. If there is no such line, nothing is skipped, because
      // the `<<` is then something else, as in `$((1 << 2))`.
      at = (dash ? findTabbedLine : findLine)(name, at) ?? at;
    }
  }
}

/**
 * Creates a function that finds the next line with a given text, such as the end of a heredoc. It knows each text's
 * last line beforehand, because many heredocs without an end would otherwise each search the whole file.
 */
function createLineSearch(lines: readonly string[]) {
  const lastIndexes = new Map(lines.map((line, index) => [line, index]));
  return (text: string, after: number): number | undefined =>
    (lastIndexes.get(text) ?? 0) > after ? lines.indexOf(text, after + 1) : undefined;
}

/**
 * Removes the quotes from a word of a Dockerfile, and replaces `$A`, `${A}` and `${A:-default}` with their values. A
 * reference to an unknown variable without a default stays as it is.
 */
function expandWord(word: string, variables: Values): string {
  return word
    .replace(/^\[|[,\]]$|["']/g, '')
    .replace(
      /\$(\w+)|\$\{(\w+)(?::-([^${}]*))?\}/g,
      (reference, bare?: string, braced?: string, defaultValue?: string) => {
        const value = variables.get(bare ?? braced ?? '')?.slice(0, 4096);
        return (value || defaultValue) ?? value ?? reference;
      },
    );
}

function resolveInStage({ folder }: Stage, path = ''): string | undefined {
  if (path.includes('$')) return undefined;
  return path.startsWith('/') ? normalizeMountPath(path) : folder && normalizeMountPath(`${folder}/${path}`);
}

function applyInstruction(stage: Stage, instruction: string, words: readonly string[], line: string): void {
  switch (instruction) {
    case 'WORKDIR':
      stage.folder = resolveInStage(stage, words[0]);
      break;
    case 'VOLUME': {
      const paths = words.flatMap((word) => word.split(',')).filter((word) => word.startsWith('/'));
      stage.volumes.push(...paths.flatMap((path) => resolveInStage(stage, path) ?? []));
      break;
    }
    case 'CMD':
      stage.command = words.join(' ').replaceAll(',', ' ').trim();
      break;
    case 'ENTRYPOINT':
      stage.hasEntrypoint = /\w/.test(words.join());
      break;
    case 'EXPOSE':
      stage.hasPort = true;
      break;
    case 'ENV': {
      const pairs = words[0]?.includes('=') ? words.map((word) => word.split('=')) : [words];
      for (const [name = '', value] of pairs) if (value !== undefined) stage.variables.set(name, value);
      break;
    }
    case 'COPY':
    case 'ADD': {
      const sources = words.slice(0, -1).filter((word) => word !== '' && !/^<<|:\/\//.test(word));
      const to = resolveInStage(stage, words.at(-1));
      stage.copies.push(...sources.map((word) => ({ from: normalizeMountPath(`/${word}`).slice(1), to })));
      break;
    }
    case 'RUN':
      stage.copies.push(...findBindMountedSources(line));
      break;
  }
}

/** With `RUN --mount=type=bind`, a compiler can read the context without a `COPY`. */
function findBindMountedSources(line: string): readonly DockerfileCopy[] {
  return (line.match(/--mount=\S*type=bind\S*/g) ?? []).map((mount) => {
    const source = /(?:source|src)=([^,]+)/.exec(mount)?.[1] ?? '';
    return { from: normalizeMountPath(`/${source}`).slice(1), to: undefined };
  });
}

/**
 * Whether one of a Dockerfile's `copies` puts `folder`, a path below the build context, at the path `target` in the
 * image.
 */
export function hasCopy(copies: readonly DockerfileCopy[], folder: string, target: string): boolean {
  return copies.some(({ from, to }) => {
    const rest = pathBelow(`/${from}`, `/${folder}`);
    return rest !== undefined && to !== undefined && posix.join(to, rest) === target;
  });
}

/**
 * Matches files that are no source code, such as `package.json`, lock files and entrypoint scripts. An image for
 * development copies only such files, and expects its source code from a bind mount.
 */
const NO_SOURCE =
  /^(package|requirements|gemfile|pipfile|pyproject|composer|go\.(mod|sum)|cargo|\.)|lock|entrypoint|\.(ini|conf)$/i;

export function copiesSources(copies: readonly DockerfileCopy[]): boolean {
  return copies.some(({ from }) => !NO_SOURCE.test(posix.basename(from)) || from === 'packages');
}
