import type { SpecProblems } from '../read/problems.ts';
import type { ClusterSpec } from '../spec.ts';
import type { LoadedFlavor, LocatedTemplate } from './located-template.ts';
import { buildTemplateMetadata } from './metadata.ts';
import { PrintCheck } from './print-check.ts';
import { createTemplateEngine, listTemplateTargets, mergeFlavorParameters } from './render-flavors.ts';
import { explainTemplateMistake, refuseWholeJson, type TemplateMistake } from './template-mistakes.ts';

/**
 * Fills in the templates of a group's flavors for each of its machines, and reports the first mistake of each template
 * with its place. This check is stricter than rendering, which must also accept templates that are already stored.
 */
export function checkTemplates(
  spec: ClusterSpec,
  group: string,
  loaded: readonly LoadedFlavor[],
  problems: SpecProblems,
): void {
  for (const { flavor, templates } of loaded) {
    const parameters = mergeFlavorParameters(spec.groups[group] ?? { parameters: {}, flavors: [] }, [flavor]);
    const machines = listTemplateTargets(spec, group).map((logicalId) =>
      buildTemplateMetadata(spec, group, { logicalId, parameters }),
    );
    for (const [template, mistake] of findMistakes(templates, machines)) {
      const path = ['groups', group, 'flavor'];
      const position = template.at(mistake.line, mistake.column);
      problems.add(path, undefined, mistake.found, mistake.remedy, position);
    }
  }
}

type Render = (metadata: object, options?: object) => string;

function findMistakes(
  templates: readonly LocatedTemplate[],
  machines: readonly object[],
): Map<LocatedTemplate, TemplateMistake> {
  const mistakes = new Map<LocatedTemplate, TemplateMistake>();
  const engine = createTemplateEngine();
  const check = new PrintCheck(engine);
  /**
   * Renders a template, and records an error as that template's mistake. If the error comes from an included template,
   * it is recorded only there, and the including template just stops.
   */
  const runAndRecordMistake = <T>(template: LocatedTemplate, run: () => T): T => {
    try {
      return run();
    } catch (error) {
      if (!(error instanceof MistakeRecorded)) mistakes.set(template, explainTemplateMistake(error, template.text));
      throw new MistakeRecorded();
    }
  };
  const renders = templates.map((template): Render => {
    let run: Render | undefined;
    const options = { strict: true, noEscape: true, preventIndent: true };
    const compile = () => {
      refuseWholeJson(template.text);
      return engine.compile(check.prepare(template.text), options);
    };
    const render: Render = (...renderArguments) =>
      runAndRecordMistake(template, () => {
        run ??= compile();
        return run(...renderArguments);
      });
    if (template.kind === 'include') engine.registerPartial(template.name, render);
    return render;
  });
  for (const [index, render] of renders.entries()) {
    if (templates[index]?.kind === 'include') continue;
    try {
      for (const metadata of machines) render(metadata);
    } catch (error) {
      if (!(error instanceof MistakeRecorded)) throw error;
    }
  }
  return mistakes;
}

/** Stops the rendering after a template's mistake has been recorded. It never leaves this file. */
class MistakeRecorded extends Error {}
