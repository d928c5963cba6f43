import { posix } from 'node:path';
import { below, normal } from '../paths.ts';

/** What a `COPY` or `ADD` takes from the context of a build. */
export interface DockerfileCopy {
  /** Below the context; empty for all of it. */
  readonly from: string;
  /** Its path in the image. `undefined` if only an earlier stage has it, or if the Dockerfile doesn't say. */
  readonly to: string | undefined;
}

/** A source of a `COPY` or `ADD`. */
export interface CopySource {
  /** The name of another context than the main one. It may be that of an image. */
  readonly context: string | undefined;
  /** Below the context; empty for all of it. It may have wildcards, also in the place of unknown variables. */
  readonly from: string;
  /** The patterns of `--exclude`. */
  readonly excluded: readonly string[];
}

/** How files get into a stage. */
export interface StageCopy extends Pick<CopySource, 'context' | 'from'> {
  /** The moves of the stage that has the files; `undefined` if a context has them. */
  readonly stage: readonly StageCopy[] | undefined;
  /** `undefined` if the Dockerfile doesn't say. */
  readonly to: string | undefined;
}

/** What a Dockerfile says about its image. */
export interface DockerfileImage {
  /** What it gets from its context. */
  readonly copies: readonly DockerfileCopy[];
  /** What it copies, or a stage that it needs. */
  readonly taken: readonly CopySource[];
  readonly moves: readonly StageCopy[];
  /** The image that it is built on. */
  readonly base: string;
  /** The paths of its own `VOLUME` instructions. */
  readonly volumes: readonly string[];
  readonly variables: ReadonlyMap<string, string>;
  /** The words of its own `CMD`; empty without one. */
  readonly command: string;
  readonly hasEntrypoint: boolean;
  /** It has an `EXPOSE` of its own. */
  readonly hasPort?: true;
}

interface Stage extends Omit<DockerfileImage, 'taken'> {
  readonly name: string | undefined;
  readonly volumes: string[];
  command: string;
  hasEntrypoint: boolean;
  hasPort?: true;
  /** `undefined`: that of the base image. */
  folder: string | undefined;
  readonly variables: Map<string, string>;
  readonly copies: DockerfileCopy[];
  readonly taken: Set<CopySource>;
  readonly moves: StageCopy[];
}

const EMPTY = {
  copies: [],
  moves: [],
  base: '',
  volumes: [],
  variables: new Map<string, string>(),
  command: '',
  hasEntrypoint: false,
};

type Values = ReadonlyMap<string, string>;

/**
 * The result is evidence, so it skips what it can't read.
 * @param args those of the build
 */
export function readDockerfile(
  dockerfile: string,
  target: string | undefined,
  args: Values = new Map(),
): DockerfileImage {
  const stages: Stage[] = [];
  // Each `FROM` sees only the arguments above the first one.
  const global = new Map<string, string>();
  for (const line of instructionsIn(dockerfile)) {
    const [first = '', ...typed] = line.trim().split(/\s+/);
    const keyword = first.toUpperCase();
    const stage = stages.at(-1);
    const variables = keyword === 'FROM' ? global : (stage?.variables ?? global);
    const words = wordsOf(keyword, typed).map((word) => expanded(word, variables));
    if (keyword === 'ARG') declareArguments(words, stage, { args, global });
    if (keyword === 'FROM') stages.push(newStage(words, stages));
    if (stage === undefined) continue;
    const instruction = { line, keyword, typed, words };
    noteSources(stage, instruction, stages);
    noteEffect(stage, instruction, stages);
  }
  const last = stageNamed(target, stages) ?? stages.at(-1);
  return { ...(last ?? EMPTY), taken: [...(last?.taken ?? [])] };
}

interface Instruction {
  readonly line: string;
  /** In upper case, such as `COPY`. */
  readonly keyword: string;
  /** The words after the keyword, as they are typed. */
  readonly typed: readonly string[];
  /** The words without the options, and with the values of their variables. */
  readonly words: readonly string[];
}

/** A stage also goes by its number. */
function stageNamed(name: string | undefined, stages: readonly Stage[]): Stage | undefined {
  return stages.find((one, index) => one.name === (name ?? '').toLowerCase() || `${index}` === name);
}

function declareArguments(
  words: readonly string[],
  stage: Stage | undefined,
  { args, global }: { readonly args: Values; readonly global: Map<string, string> },
): void {
  const variables = stage?.variables ?? global;
  for (const [name = '', usual] of words.map((word) => word.split('='))) {
    const inherited = stage ? global.get(name) : '';
    const value = args.get(name) ?? usual ?? variables.get(name) ?? inherited;
    if (value !== undefined) variables.set(name, value);
  }
}

/** The stage that `FROM image AS name` begins. */
function newStage([image = '', , name]: readonly string[], stages: readonly Stage[]): Stage {
  const parent = stageNamed(image, stages);
  const base = parent ?? { ...EMPTY, base: image, folder: undefined };
  return {
    ...base,
    variables: new Map(base.variables),
    copies: [...base.copies],
    volumes: [...base.volumes],
    taken: new Set(parent?.taken ?? [{ context: image, from: '', excluded: [] }]),
    moves: [{ context: image, stage: parent?.moves, from: '', to: '/' }],
    name: name?.toLowerCase(),
  };
}

/** Notes which files an instruction takes from a context or from another stage. */
function noteSources(stage: Stage, { line, keyword, typed, words }: Instruction, stages: readonly Stage[]): void {
  for (const [, name] of line.matchAll(/(?:--|,|=)from=["']?([\w.-]+)/g)) {
    for (const one of [...(stageNamed(name, stages)?.taken ?? [])]) stage.taken.add(one);
  }
  const isTargetUnknown = keyword === 'ONBUILD' || line.includes('--parents');
  for (const one of takenBy(keyword, typed, stage.variables)) {
    const source = stageNamed(one.context, stages);
    const to = isTargetUnknown ? undefined : pathIn(stage, words.at(-1));
    if (source === undefined) stage.taken.add(one);
    if (source !== stage) stage.moves.push({ ...one, stage: source?.moves, to });
  }
}

/** Notes what an instruction does to the image. One that reads another stage may bring all that this has copied. */
function noteEffect(stage: Stage, { line, keyword, words }: Instruction, stages: readonly Stage[]): void {
  const from = /(?:--|,)from=([\w.-]+)/.exec(line)?.[1];
  if (from === undefined) {
    apply(stage, keyword, words, line);
    return;
  }
  const earlier = new Set(stageNamed(from, stages)?.copies.map((copy) => copy.from));
  stage.copies.push(...[...earlier].map((path) => ({ from: path, to: undefined })));
}

/** The words of an instruction, without its options. The JSON form of a copy needs no spaces, and may contain some. */
function wordsOf(instruction: string, all: readonly string[]): readonly string[] {
  const words = all.filter((word) => !word.startsWith('--'));
  if (!COPIES.test(instruction) || !words[0]?.startsWith('[')) return words;
  return words.join(' ').match(/"(\\.|[^"\\])*"/g) ?? words;
}

const COPIES = /^(COPY|ADD)$/;

/** `ONBUILD` counts at once, because a later stage may build on this one. */
function takenBy(instruction: string, all: readonly string[], variables: Values): readonly CopySource[] {
  if (instruction === 'ONBUILD') return takenBy(all[0]?.toUpperCase() ?? '', all.slice(1), variables);
  if (!COPIES.test(instruction)) return [];
  const option = (name: string): string[] =>
    all.flatMap((word) => (word.startsWith(name) ? [expanded(word.slice(name.length), variables)] : []));
  const [context] = option('--from=');
  const excluded = option('--exclude=');
  return wordsOf(instruction, all)
    .slice(0, -1)
    .map((word) => expanded(word, variables).replace(/\$(\w+|\{[^}]*\})/g, '**'))
    .filter((word) => word !== '' && !/^<<|:\/\//.test(word))
    .map((word) => ({ context, from: normal(`/${word}`).slice(1), excluded }));
}

/** Source: github.com/moby/buildkit, frontend/dockerfile/parser/parser.go */
const TAKES_HEREDOCS = /^\s*(onbuild\s+)?(run|copy|add)\s/i;
const HEREDOC = /\s\d*<<(-?)\s*["']?([^\s<"']+)/g;

/** One line for each instruction, without comments and the contents of heredocs. */
function* instructionsIn(dockerfile: string): Generator<string> {
  const text = dockerfile.replace(/^\ufeff/, '').replaceAll('\r\n', '\n');
  const hasBacktick = /^(#.*\n)*#\s*escape\s*=\s*`/i.test(text);
  const lines = text
    .replace(/^[ \t]*#.*\n/gm, '')
    .replace(hasBacktick ? /`[ \t]*\n\s*/g : /\\[ \t]*\n\s*/g, ' ')
    .split('\n');
  for (let line = lines.shift(); line !== undefined; line = lines.shift()) {
    yield line;
    for (const [, dash, name] of TAKES_HEREDOCS.test(line) ? line.matchAll(HEREDOC) : []) {
      // Without an end, it is something else, such as `$((1 << 2))`.
      lines.splice(0, 1 + lines.findIndex((one) => (dash ? one.replace(/^\t+/, '') : one) === name));
    }
  }
}

/** A word without quotes, and with the values of `$A`, `${A}` and `${A:-default}`. An unknown variable stays. */
function expanded(word: string, variables: Values): string {
  return word
    .replace(/^\[|[,\]]$|["']/g, '')
    .replace(/\$(\w+)|\$\{(\w+)(?::-([^${}]*))?\}/g, (whole, bare?: string, braced?: string, usual?: string) => {
      const value = variables.get(bare ?? braced ?? '')?.slice(0, 4096);
      return (value || usual) ?? value ?? whole;
    });
}

function pathIn({ folder }: Stage, path = ''): string | undefined {
  if (path.includes('$')) return undefined;
  return path.startsWith('/') ? normal(path) : folder && normal(`${folder}/${path}`);
}

function apply(stage: Stage, instruction: string, words: readonly string[], line: string): void {
  const inImage = (path?: string) => pathIn(stage, path);
  if (instruction === 'WORKDIR') stage.folder = inImage(words[0]);
  if (instruction === 'VOLUME') {
    const paths = words.flatMap((word) => word.split(',')).filter((word) => word.startsWith('/'));
    stage.volumes.push(...paths.flatMap((path) => inImage(path) ?? []));
  }
  if (instruction === 'CMD') stage.command = words.join(' ').replaceAll(',', ' ').trim();
  if (instruction === 'ENTRYPOINT') stage.hasEntrypoint = /\w/.test(words.join());
  if (instruction === 'EXPOSE') stage.hasPort = true;
  if (instruction === 'ENV') {
    const pairs = words[0]?.includes('=') ? words.map((word) => word.split('=')) : [words];
    for (const [name = '', value] of pairs) if (value !== undefined) stage.variables.set(name, value);
  }
  if (instruction === 'COPY' || instruction === 'ADD') {
    const own = words.slice(0, -1).filter((word) => word !== '' && !/^<<|:\/\//.test(word));
    stage.copies.push(...own.map((word) => ({ from: normal(`/${word}`).slice(1), to: inImage(words.at(-1)) })));
  }
  // A compiler can read the context without a copy.
  const mounts = instruction === 'RUN' ? (line.match(/--mount=\S*type=bind\S*/g) ?? []) : [];
  for (const mount of mounts) {
    stage.copies.push({ from: normal(`/${/(?:source|src)=([^,]+)/.exec(mount)?.[1] ?? ''}`).slice(1), to: undefined });
  }
}

/** Whether the image has this folder of the context at that path. */
export function hasCopy(copies: readonly DockerfileCopy[], folder: string, target: string): boolean {
  return copies.some(({ from, to }) => {
    const rest = below(`/${from}`, `/${folder}`);
    return rest !== undefined && to !== undefined && posix.join(to, rest) === target;
  });
}

/** What an image for development copies, although it expects its sources from a mount. */
const NO_SOURCE =
  /^(package|requirements|gemfile|pipfile|pyproject|composer|go\.(mod|sum)|cargo|\.)|lock|entrypoint|\.(ini|conf)$/i;

export function copiesSources(copies: readonly DockerfileCopy[]): boolean {
  return copies.some(({ from }) => !NO_SOURCE.test(posix.basename(from)) || from === 'packages');
}
