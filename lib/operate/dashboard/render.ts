import { renderTemplate } from '../../base/templates.ts';
import { hideRequestIds } from './caller.ts';
import type { ConsoleView, ProblemView } from './console-view.ts';
import { splitAtCommands } from './finding-cards.ts';

/** Renders the widget's HTML. The template escapes all text from the cluster. */
export function renderConsole(view: ConsoleView): string {
  return hideRequestIds(renderTemplate('console/widget.html.hbs', view)).trim();
}

export function renderProblem({ notice, message, remedy, ...view }: ProblemView): string {
  const texts = {
    notice: notice && splitAtCommands(notice.text),
    message: splitAtCommands(message),
    remedy: splitAtCommands(remedy),
  };
  return hideRequestIds(renderTemplate('console/problem.html.hbs', { ...view, ...texts })).trim();
}
