import Handlebars from 'handlebars';
import { EverswarmError } from '../../base/errors.ts';
import type { Json } from '../../base/json-value.ts';
import { declaredGroup } from '../groups/groups.ts';
import type { ClusterSpec, GroupSpec } from '../spec.ts';
import type { CustomFlavor } from './custom-flavor.ts';
import { buildTemplateMetadata } from './metadata.ts';
import { SECRET_HELPERS } from './secret-references.ts';

/**
 * The packages, files and commands that a machine gets from the user's own software folders (flavors), with all
 * templates filled in.
 */
export interface FlavorSoftware {
  readonly packages: readonly string[];
  readonly data: readonly string[];
  readonly files: readonly { readonly path: string; readonly mode: string; readonly content: string }[];
  readonly setup: readonly string[];
  readonly start: readonly string[];
  readonly health: readonly string[];
}

/** A flavor's template can't be filled in, for example because it uses a name that does not exist. */
export class FlavorTemplateError extends EverswarmError {
  readonly code = 'FlavorTemplate';
  constructor(flavor: string, template: string, found: string) {
    super(`${template} of flavor ${flavor}: ${found}`);
    this.name = 'FlavorTemplateError';
  }
}

/**
 * Fills in the templates of a group's own software (flavors) for one machine.
 * @param logicalId the machine's fixed IP address, or `undefined` in a group that declares only a size
 * @throws FlavorTemplateError
 */
export function renderFlavors(spec: ClusterSpec, group: string, logicalId?: string): FlavorSoftware {
  const declared = requireGroup(spec, group);
  const rendered = declared.flavors.map((flavor) => {
    const parameters = mergeFlavorParameters(declared, [flavor]);
    const render = createTemplateRenderer(flavor, buildTemplateMetadata(spec, group, { logicalId, parameters }));
    const renderCommands = (kind: 'setup' | 'start') =>
      flavor[kind].map((command, index) => render(`${kind} command ${index + 1}`, command));
    return {
      files: flavor.files.map(({ path, mode, template }) => ({ path, mode, content: render(path, template) })),
      setup: renderCommands('setup'),
      start: renderCommands('start'),
      health: flavor.health === undefined ? [] : [render('the health command', flavor.health)],
    };
  });
  return {
    packages: [...new Set(declared.flavors.flatMap(({ packages }) => packages))],
    data: [...new Set(declared.flavors.flatMap(({ data }) => data))],
    files: rendered.flatMap(({ files }) => files),
    setup: rendered.flatMap(({ setup }) => setup),
    start: rendered.flatMap(({ start }) => start),
    health: rendered.flatMap(({ health }) => health),
  };
}

/**
 * Fills in a group's templates for each machine with a fixed IP address (logical ID), or once for all machines if the
 * group declares only a size.
 */
export function renderAllFlavors(spec: ClusterSpec, group: string): readonly FlavorSoftware[] {
  return listTemplateTargets(spec, group).map((logicalId) => renderFlavors(spec, group, logicalId));
}

/**
 * Lists the machines for which a group's templates must be filled in separately: each fixed IP address (logical ID), or
 * a single `undefined` that stands for all machines of a group that declares only a size.
 */
export function listTemplateTargets(spec: ClusterSpec, group: string): readonly (string | undefined)[] {
  const { allocation } = requireGroup(spec, group);
  return allocation.kind === 'logicalIds' ? allocation.logicalIds : [undefined];
}

/** Merges the default parameters of flavors with the values that the group declares. */
export function mergeFlavorParameters(
  { parameters, flavors }: Pick<GroupSpec, 'parameters' | 'flavors'>,
  selectedFlavors: readonly CustomFlavor[] = flavors,
): Readonly<Record<string, Json>> {
  const defaults = Object.assign({}, ...selectedFlavors.map((flavor) => flavor.parameters));
  const overrides = Object.entries(parameters).filter(([name]) => Object.hasOwn(defaults, name));
  return { ...defaults, ...Object.fromEntries(overrides) };
}

/** Creates a Handlebars instance with the helpers that a flavor's templates can use. */
export function createTemplateEngine(): typeof Handlebars {
  const handlebars = Handlebars.create();
  handlebars.registerHelper('json', (value: unknown) => JSON.stringify(value));
  handlebars.registerHelper(SECRET_HELPERS);
  return handlebars;
}

type Render = (name: string, template: string) => string;

function createTemplateRenderer(flavor: CustomFlavor, metadata: object): Render {
  const handlebars = createTemplateEngine();
  handlebars.registerPartial(flavor.includes);
  return (name, template) => {
    try {
      // Unknown names are errors. The built-in helpers `each`, `if`, `unless`, `with` and `lookup` work as usual.
      return handlebars.compile(template, { strict: true, noEscape: true, preventIndent: true })(metadata);
    } catch (error) {
      throw new FlavorTemplateError(flavor.name, name, describeTemplateError(error));
    }
  };
}

/**
 * Rewrites an error of Handlebars for users. Handlebars gives the place of an unknown name as `line:column`, and quotes
 * text that it can't parse.
 */
function describeTemplateError(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  const [, place, quoted] = /^Parse error on line (\d+):\n(.*)\n/.exec(message) ?? [];
  if (place !== undefined) return `line ${place} is no valid template, near ${quoted}`;
  const [, name, line] = /^"(.*)" not defined in .* - (\d+):\d+$/s.exec(message) ?? [];
  return name === undefined ? message : `line ${line} uses "${name}", which does not exist`;
}

function requireGroup(spec: ClusterSpec, name: string): GroupSpec {
  const group = declaredGroup(spec, name);
  if (group === undefined) throw new Error(`group "${name}" is not in the spec`);
  return group;
}
