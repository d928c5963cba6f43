import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { EventRecord } from '../../../../lib/aws/store/events.ts';
import { renderTemplate } from '../../../../lib/base/templates.ts';
import { changeGroup, instanceId, NOW, terminate, wholeCluster } from '../../../support/cluster.ts';
import { LISTED } from '../listed-services.ts';
import { drawn, elementsOf } from './drawn.ts';

const HOSTILE = [
  '<script>alert(1)</script>',
  '<img src=x onerror=alert(1)>',
  '"><cwdb-action action="call" endpoint="arn:aws:lambda:us-east-1:666666666666:function:steal">{}</cwdb-action>',
  "' onmouseover='alert(1)",
  '</style><script>alert(1)</script>',
  '</cwdb-action><a href="javascript:alert(1)">press</a>',
  '{{constructor}} {{{this}}}',
  '&lt;script&gt;',
];

function events(text: string): EventRecord[] {
  const fields = { at: NOW, fence: 1, name: text, subject: text, reason: text };
  return [
    { ...fields, kind: 'action' },
    { ...fields, kind: 'held' },
  ];
}

/** A cluster with this text in every field that people, machines or AWS can write. */
function clusterWithText(text: string) {
  const cluster = wholeCluster();
  terminate(cluster, instanceId(1));
  cluster.committed = { ...cluster.committed, committedBy: text };
  cluster.instances = cluster.instances.map((one, index) =>
    index % 2 === 0 ? one : { ...one, zone: text, privateIp: text, group: index === 1 ? text : one.group },
  );
  cluster.volumes = cluster.volumes.map((one) => ({ ...one, id: text }));
  const group = 'workers';
  const pause = { hash: 'x', by: text, reason: text, at: NOW };
  cluster.records.rollouts.set(group, { group, good: undefined, pause, resumedAt: undefined });
  return cluster;
}

/** The kinds of elements in a page: their names with the names of their attributes, without any text. */
function structureOf(html: string): string[] {
  return [
    ...new Set(elementsOf(html).map(({ name, attributes }) => [name, ...Object.keys(attributes).sort()].join(' '))),
  ].sort();
}

test('hostile names, reasons and events become text, never markup', async () => {
  const harmless = await drawn(clusterWithText('plain'), { events: events('plain') });
  for (const text of HOSTILE) {
    const { html } = await drawn(clusterWithText(text), { events: events(text) });
    assert.deepEqual(structureOf(html), structureOf(harmless.html), text);
    const whole = elementsOf(html)[0]?.text ?? '';
    assert.ok(whole.includes(text.replaceAll(/\s+/g, ' ')) || whole.includes(text), `shown as it is: ${text}`);
  }
});

/** Fields that become class names. Their values come from the code, not from the cluster. */
const CLASS_FIELDS: ReadonlySet<string> = new Set(['tone', 'theme']);

/** Replaces every text in a view. */
function filled(value: unknown, text: string): unknown {
  if (typeof value === 'string') return value === '' ? '' : text;
  if (Array.isArray(value)) return value.map((one) => filled(one, text));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, CLASS_FIELDS.has(key) ? one : filled(one, text)]),
  );
}

test('any hostile text in the view becomes text, never markup', async () => {
  const cluster = wholeCluster({ workers: 40 });
  terminate(cluster, instanceId(1));
  changeGroup(cluster, 'workers', { instanceType: 't4g.large' });
  const { view } = await drawn(cluster, { events: events('plain'), services: [LISTED.crashing('web')] });
  const used = {
    addresses: [{ text: 'plain', href: 'plain', admits: 'plain' }],
    volumes: [{ name: 'plain', about: 'plain' }],
  };
  const rows = view.services?.rows.map((row) => ({ ...row, ...used }));
  const services = { rows, more: 1, hasAddresses: true, hasVolumes: true };
  const notice = { tone: 'good' as const, sign: '✓', text: 'plain' };
  const held = view.history.repairs.newest.map((line) => ({ ...line, next: 'plain' }));
  const page = (text: string) =>
    renderTemplate('console/widget.html.hbs', Object(filled({ ...view, notice, held, services }, text)));
  const harmless = structureOf(page('plain'));
  assert.ok(harmless.includes('i class title') && harmless.some((one) => one.startsWith('cwdb-action')));
  for (const text of HOSTILE) assert.deepEqual(structureOf(page(text)), harmless, text);
});

test('the widget contains nothing that CloudWatch would remove', async () => {
  const { html } = await drawn(wholeCluster());
  const names = new Set(elementsOf(html).map(({ name }) => name));
  for (const forbidden of ['script', 'iframe', 'use', 'link', 'object', 'embed', 'form']) {
    assert.ok(!names.has(forbidden), forbidden);
  }
  for (const { name, attributes } of elementsOf(html)) {
    const handlers = Object.keys(attributes).filter((key) => key.startsWith('on'));
    assert.deepEqual(handlers, [], `handlers of ${name}`);
  }
  // Sanitisers drop a style sheet at the start of the HTML.
  assert.match(html, /^<div class="es light">/);
});

test('no template of the widget bypasses the escaping', () => {
  const folder = new URL('../../../../templates/console/', import.meta.url);
  const files = readdirSync(folder);
  assert.ok(files.includes('widget.html.hbs'));
  for (const file of files) {
    assert.match(file, /\.html\.hbs$/, 'others are not escaped');
    assert.doesNotMatch(readFileSync(new URL(file, folder), 'utf8'), /\{\{~?[{&]/, file);
  }
});
