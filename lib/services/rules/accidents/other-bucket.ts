/** A role sets the variables of its buckets, and so can take an app away from the bucket that has its objects. */

import { ROLE_LABEL } from '../../../base/names.ts';
import { variableOf } from '../../docker/service-spec.ts';
import type { ResultCheck } from '../result/planned-state.ts';
import { findAskedSpec } from '../rule.ts';
import { objectToAccident } from './accident.ts';

/** Objects when a role replaces the bucket with which a service runs, although the Compose files still name it. */
export const checkOtherBuckets: ResultCheck = (state) =>
  state.planned.flatMap((service) => {
    const { name, spec, current } = service;
    const role = spec.Labels?.[ROLE_LABEL] ?? '';
    return [...(state.roles.get(role)?.buckets ?? [])].flatMap(([variable, bucket]) => {
      const running = current && variableOf(current, variable);
      if (!running || running === bucket || running !== variableOf(findAskedSpec(service, state), variable)) return [];
      return objectToAccident('otherBucket', {
        service: name,
        path: ['deploy', 'labels', ROLE_LABEL],
        subject: `the role ${role} of ${name}`,
        found: `sets ${variable} to ${bucket}, so the app no longer sees the objects in the bucket that it has now`,
        remedy: 'the present bucket in swarm.yaml, with `existing: NAME` under `buckets`, after `npx cdk deploy`',
        setting: `the bucket of ${name}`,
        skip: `${variable}:bucket`,
        when: 'If you have copied the objects, or need none',
      });
    });
  });
