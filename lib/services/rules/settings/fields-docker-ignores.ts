import { TRANSLATED_LABEL } from '../../../base/names.ts';
import type { SpecAddition } from '../../compose/results.ts';
import {
  CONTAINER,
  containerOf,
  MOUNTS,
  mountsOf,
  networksOf,
  PORTS,
  type ServiceSpec,
  withValue,
} from '../../docker/service-spec.ts';
import { changesSpecPart } from '../defaults.ts';
import { asLine, asNote, asWarning } from '../findings.ts';
import type { ServiceRule } from '../rule.ts';

const NETWORKS = ['TaskTemplate', 'Networks'] as const;
const TRANSLATED_LABEL_PATH = ['Labels', TRANSLATED_LABEL] as const;
const LABEL_TO_APPLY_NOW = `the label \`${TRANSLATED_LABEL}: "true"\` under \`deploy.labels\``;

/**
 * Adds the Compose fields that `docker stack deploy` ignores. A service without `TRANSLATED_LABEL` was deployed when
 * Everswarm ignored them too, and gets them when its tasks are replaced anyway, so that an unchanged file restarts
 * nothing.
 */
export const addFieldsDockerIgnores: ServiceRule = (service, context) => {
  const { name, spec, current } = service;
  const isolates = context.results.additions?.some((one) => one.service === name && one.kind === 'no network');
  const isAsked = spec.Labels?.[TRANSLATED_LABEL] !== undefined;
  if (!isolates || current === undefined || !changesSpecPart('networks', { current, spec }, context)) {
    return withAdditions(service, context);
  }
  // The Compose file says `network_mode: none`, but the running service still has networks. Removing them restarts its
  // tasks, so the service is first planned with its networks, to see whether its tasks are replaced anyway.
  // `TRANSLATED_LABEL` on the running service doesn't skip this step, because some versions of Everswarm set that label
  // but still ignored `network_mode: none`.
  const withRunningNetworks = withAdditions({ ...service, spec: withNetworksOf(current, spec) }, context);
  if (!isAsked && !changesSpecPart('template', { current, spec: withRunningNetworks.spec ?? spec }, context)) {
    const found = `${name} still reaches the internet, and follows \`network_mode: none\` only from its next change`;
    const warning = asWarning('ignoredSetting', `${found}. To restart it for that now, add ${LABEL_TO_APPLY_NOW}`);
    return { ...withRunningNetworks, findings: [...(withRunningNetworks.findings ?? []), warning] };
  }
  const withAllAdditions = withAdditions(service, context);
  return {
    ...withAllAdditions,
    findings: [...(withAllAdditions.findings ?? []), asLine('now follows `network_mode: none`')],
  };
};

const withAdditions: ServiceRule = ({ name, spec, current }, context) => {
  const { results, engine } = context;
  const serviceAdditions = (results.additions ?? []).filter(({ service }) => service === name);
  const release = Number.parseInt(engine?.version ?? '', 10);
  const tooNew = serviceAdditions.filter((one) => one.kind === 'setting' && one.since > release);
  const additions = serviceAdditions.filter((one) => !tooNew.includes(one));
  const notes = tooNew.map(
    ({ field }) => `${name}: a part of \`${field}\` is left out, because Docker ${release} lacks it`,
  );
  const withAllAdditions = additions.reduce(withAddition, spec);
  const labelledSpec = withValue(withAllAdditions, TRANSLATED_LABEL_PATH, 'true');
  const wantsHost = additions.some(({ kind }) => kind === 'host network');
  if (current === undefined || [current, spec].some((one) => one.Labels?.[TRANSLATED_LABEL] !== undefined)) {
    const isNew = wantsHost && changesSpecPart('networks', { current, spec: withAllAdditions }, context);
    return {
      spec: labelledSpec,
      findings: [...notes.map(asNote), ...(isNew ? [asWarning('requestedChange', describeHostNetwork(name))] : [])],
    };
  }
  // A service that was deployed when Everswarm still ignored `network_mode: host` keeps its Swarm networks and ports.
  // If it were moved to the host network now, other services could no longer reach it by its name.
  const compatibleSpec = wantsHost ? withNetworksOf(current, withAllAdditions) : labelledSpec;
  if (wantsHost)
    notes.push(`${name} keeps its networks and ports. To follow \`network_mode\`, add ${LABEL_TO_APPLY_NOW}`);
  const ignored = additions.filter((one) => wasIgnored(one, current));
  if (ignored.length === 0 || !changesSpecPart('template', { current, spec: compatibleSpec }, context))
    return { spec: compatibleSpec, findings: notes.map(asNote) };
  const specWithoutIgnoredFields = withValue(
    ignored.reduce(withoutAddition, compatibleSpec),
    TRANSLATED_LABEL_PATH,
    undefined,
  );
  const fields = [...new Set(ignored.map(({ field }) => `\`${field}\``))].join(', ');
  if (changesSpecPart('template', { current, spec: specWithoutIgnoredFields }, context)) {
    return { spec: compatibleSpec, findings: [...notes.map(asNote), asLine(`now follows ${fields}`)] };
  }
  const note = `${name} follows ${fields} only from its next change. To restart it for that now, add ${LABEL_TO_APPLY_NOW}`;
  return { spec: specWithoutIgnoredFields, findings: [...notes, note].map(asNote) };
};

function wasIgnored(addition: SpecAddition, current: ServiceSpec): boolean {
  // Newer releases of Docker understand both spellings of `extra_hosts`, so the service may have the entry already.
  if (addition.kind === 'host') return !containerOf(current).Hosts?.includes(addition.entry);
  // A service without `TRANSLATED_LABEL` can't have had `group_add` or `dns_opt`, so the user has just added the field.
  return !['network_mode', 'group_add', 'dns_opt'].includes(addition.field);
}

function describeHostNetwork(name: string): string {
  return `${name} uses its machine's network: it reaches the machine's AWS credentials, and no service by its name`;
}

function withNetworksOf({ TaskTemplate, EndpointSpec }: ServiceSpec, spec: ServiceSpec): ServiceSpec {
  return withValue(withValue(spec, NETWORKS, TaskTemplate?.Networks), PORTS, EndpointSpec?.Ports);
}

function withMode(spec: ServiceSpec, target: string, mode: number | undefined): ServiceSpec {
  const mounts = mountsOf(spec).map((mount) =>
    mount.Target === target && mount.Type === 'tmpfs' ? withValue(mount, ['TmpfsOptions', 'Mode'], mode) : mount,
  );
  return withValue(spec, MOUNTS, mounts);
}

function withAddition(spec: ServiceSpec, addition: SpecAddition): ServiceSpec {
  if (addition.kind === 'mode') return withMode(spec, addition.target, addition.mode);
  return addition.kind === 'setting' ? withValue(spec, [...CONTAINER, ...addition.path], addition.value) : spec;
}

const without = (all: readonly string[] | null | undefined, one: string) => all?.filter((other) => other !== one) ?? [];

function withoutAddition(spec: ServiceSpec, addition: SpecAddition): ServiceSpec {
  switch (addition.kind) {
    case 'alias': {
      const networks = networksOf(spec).map((one) => ({ ...one, Aliases: without(one.Aliases, addition.name) }));
      return withValue(spec, NETWORKS, networks);
    }
    case 'mount': {
      const others = mountsOf(spec).filter(({ Target }) => Target !== addition.target);
      return withValue(spec, MOUNTS, others);
    }
    case 'host':
      return withValue(spec, [...CONTAINER, 'Hosts'], without(containerOf(spec).Hosts, addition.entry));
    case 'no entrypoint':
      return withValue(spec, [...CONTAINER, 'Command'], undefined);
    case 'mode':
      return withMode(spec, addition.target, undefined);
    case 'setting': {
      const { path } = addition;
      // A nested setting is removed with its parent, because even an empty mapping makes Swarm replace the tasks.
      return withValue(spec, path.length === 3 ? [...CONTAINER, path[0], path[1]] : [...CONTAINER, ...path], undefined);
    }
    case 'host network':
    case 'no network':
      return spec;
  }
}
