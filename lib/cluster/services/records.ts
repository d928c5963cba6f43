import * as z from 'zod';
import { SERVICE_WARNING } from '../resources/warnings.ts';
import { WATCHED_MACHINE } from '../starts/records.ts';
import { count, type Stored, time } from '../stored.ts';
import { TROUBLE_KINDS } from '../swarm-events.ts';
import { SERVICE_CAUSES } from './causes.ts';
import { STACK_FAILURE } from './failed-releases.ts';

export type WatchedService = Stored<typeof WATCHED_SERVICE>;
const WATCHED_SERVICE = z.object({
  name: z.string(),
  kind: z.enum(TROUBLE_KINDS),
  cause: z.enum(SERVICE_CAUSES),
  /**
   * The service's problem as a clause, such as `0 of 2 tasks run`. It never contains text from containers or machines.
   */
  why: z.string(),
  /** The host whose visit has failed, and whether behind a redirect. @default the problem is not that of one host */
  visit: z.object({ host: z.string(), isRedirected: z.boolean() }).optional(),
  /** When the controller first saw the service fail, or when the crash loop began. */
  since: time,
  /** When a service that was reported down failed again, after it had worked for minutes. @default it has not */
  relapsedAt: time.optional(),
  /**
   * How many of the controller's checks have confirmed the service's state, counted up to three. Before the `Service
   * Down` event, these are checks in which it failed. Afterwards, they are checks in which it worked again.
   */
  checks: count.optional(),
  /**
   * When the controller last saw the service fail. `undefined` after a long gap between the controller's checks, and
   * after the `Service Down` event.
   */
  seenAt: time.optional(),
  /** True if the service's problem began while a rollout moved its tasks. */
  isMoved: z.boolean().optional(),
  /** How many tasks the service should have had when its trouble began. Only set if it scales with its CPU use. */
  wanted: count.optional(),
  /** True if people may have last heard that they need not do anything about this service. */
  isLeftToController: z.boolean().optional(),
  /** True if such a service has waited for a rollback, and has neither worked nor had another cause since. */
  isLeftToRollback: z.boolean().optional(),
  /** Since when such a service has needed a person after all. */
  needsPersonSince: time.optional(),
  /** When the event `Service Down` named the service. `undefined` while the trouble may still end by itself. */
  toldAt: time.optional(),
  /**
   * Since when the service has been working again, or `undefined` while it fails. Before the `Service Down` event, this
   * is set only between the crashes of a crash loop, to the time of the last crash.
   */
  worksSince: time.optional(),
});

/** The last list of the services, for views while no manager answers. */
export type KnownServices = Stored<typeof KNOWN_SERVICES>;
const KNOWN_SERVICES = z.object({
  at: time,
  services: z.array(
    z.object({
      name: z.string(),
      running: count,
      wanted: count,
      address: z.object({ hosts: z.array(z.string()), path: z.string() }).optional(),
      volumes: z.array(z.string()),
      /** The service's URLs in a cluster without a load balancer. */
      sites: z.array(z.string()).optional(),
    }),
  ),
});

/** The last certificate that a host without a load balancer has shown. */
export type SiteCertificate = Stored<typeof SITE_CERTIFICATE>;
export const SITE_CERTIFICATE = z.object({ host: z.string(), startsAt: time, endsAt: time });

/** What the controller remembers about services that don't work. */
export type WatchRecord = Stored<typeof WATCH>;
export const WATCH = z.object({
  /** Counts the writes from 1, so that only one of two concurrent controller runs stores its verdict. @default 0 */
  revision: count.optional(),
  services: z.array(WATCHED_SERVICE),
  /**
   * The services as a manager last listed them, which views show while no manager answers.
   * @default none
   */
  known: KNOWN_SERVICES.optional(),
  /** The failed releases that explain some of `services`. @default none */
  failedReleases: z.array(STACK_FAILURE).optional(),
  /** The services without replicas that some of `services` may need. @default none */
  scaledToZero: z.array(z.string()).optional(),
  /** The machines on which tasks have failed to start. @default none */
  machines: z.array(WATCHED_MACHINE).optional(),
  /** The certificates of sites without a load balancer. @default none */
  certificates: z.array(SITE_CERTIFICATE).optional(),
  /** The warnings about services that use too much memory, disk space or logs. @default none */
  warnings: z.array(SERVICE_WARNING).optional(),
});
