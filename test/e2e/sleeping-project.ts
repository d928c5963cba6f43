import assert from 'node:assert/strict';
import type { Project } from '../../lab/bench/data/project.ts';

/** Each service sleeps, unless its fields say otherwise. */
export function compose(services: Readonly<Record<string, object>>, more: object = {}, release = 1) {
  const usual = {
    init: true,
    command: 'sleep 9999',
    environment: { RELEASE: `${release}` },
    deploy: { update_config: { monitor: '1s' } },
  };
  const all = Object.entries(services).map(([name, own]) => [
    name,
    { ...(!('build' in own) && { image: 'busybox' }), ...usual, ...own },
  ]);
  return { 'compose.yaml': JSON.stringify({ services: Object.fromEntries(all), ...more }) };
}

export async function expect(code: number, project: Project, line: string): Promise<string> {
  const ended = await project.everswarm(...line.split(' '), '--yes');
  assert.equal(ended.code, code, ended.transcript);
  return ended.text;
}

/** Runs the commands that a refusal names to keep the data. */
export async function keep(project: Project, refusal: string): Promise<void> {
  const commands = refusal.match(/(?<=`everswarm )volumes keep [^`]+/g) ?? assert.fail(refusal);
  await Promise.all(commands.map((command) => expect(0, project, command)));
}
