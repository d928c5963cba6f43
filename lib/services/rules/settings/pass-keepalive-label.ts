import { KEEPALIVE_LABEL } from '../../../base/names.ts';
import { withValue } from '../../docker/service-spec.ts';
import type { ServiceRule } from '../rule.ts';

/** Copies `everswarm.keepalive: "false"` to the service's containers, because a worker can't read a service's labels. */
export const passKeepaliveLabel: ServiceRule = ({ spec }) => {
  const { key, off } = KEEPALIVE_LABEL;
  if (spec.Labels?.[key] !== off) return {};
  return { spec: withValue(spec, ['TaskTemplate', 'ContainerSpec', 'Labels', key], off) };
};
