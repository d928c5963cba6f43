import type { DataOffer } from './data-return.ts';
import type { DataConversion } from './stack-plan.ts';
import type { VisitorErrorSummary } from './visitor-errors.ts';

/** The last lines of a failed command: in which state the stack is, and what to run next. */
export interface FailureReport {
  readonly stack: string;
  readonly writes: WriteSummary;
  /**
   * The services that the plan was going to create or update, but for which the command sent no request to Docker
   * before it failed.
   */
  readonly unwritten: readonly string[];
  /**
   * The services that the command has updated, and that Swarm has then rolled back by itself because the update failed.
   */
  readonly rolledBackBySwarm: readonly string[];
  /** The services that were down when the command ended. */
  readonly down: readonly string[];
  /**
   * The result of the automatic rollback. It is `undefined` unless `deploy` has tried to undo its release.
   */
  readonly undo: UndoReport | undefined;
  /** What `deploy` has chosen not to undo. */
  readonly kept: readonly KeptPart[];
  /** `undefined` if the command has checked no URL. */
  readonly visitorErrors: VisitorErrorSummary | undefined;
  readonly nextSteps: readonly NextStep[];
}

/** A part of a failed release that stays, because undoing it could do harm or wouldn't help. */
export type KeptPart = { readonly services: readonly string[] } & (
  | { readonly kind: 'migrated' | 'failedBefore' }
  | { readonly kind: 'converted'; readonly volume: string; readonly isKnownDatabase: boolean }
  /** The services return, but keep the newer values of these `secrets`. */
  | { readonly kind: 'secret'; readonly secrets: string }
);

/** Says why a part of a failed release stays, as a clause that follows "because". */
export function explainKeptPart(part: KeptPart): string {
  switch (part.kind) {
    case 'migrated':
      return 'the site works, and the previous version may not fit the migrated data';
    case 'converted':
      return `its new image may have converted the data in ${part.volume}`;
    case 'secret':
      return 'the previous value may be revoked';
    case 'failedBefore':
      return `${part.services.join(' and ')} failed in the same way before this release`;
  }
}

/**
 * What a command has changed in the Swarm, summarised for people from its `WriteLog`. The names of services lack the
 * stack's prefix.
 */
export interface WriteSummary {
  readonly created: readonly string[];
  readonly changed: readonly string[];
  /** The services that `rollback --restore` has stopped until their data is restored. */
  readonly stopped: readonly string[];
  readonly removed: readonly string[];
  /** The services whose update got no answer from the Swarm, so that it is unknown whether they have changed. */
  readonly unconfirmed: readonly string[];
  /** The migrations and release steps that the command has started, e.g. `the release step of web`. */
  readonly migrations: readonly string[];
  /** The volumes that the command has asked the controller to restore from a snapshot. */
  readonly restored: readonly string[];
}

export interface UndoReport {
  readonly writes: WriteSummary;
  readonly result:
    | { readonly kind: 'failed'; readonly reason: string }
    /** The rollback has broken these `urls`, so the command has deployed the new version again, or has tried to. */
    | { readonly kind: 'reversed'; readonly urls: readonly string[]; readonly problem: string | undefined }
    | { readonly kind: 'incomplete'; readonly reason: string; readonly remedy: string }
    | {
        readonly kind: 'succeeded';
        /**
         * True if a service had zero replicas before the failed command, so that not all services of the stack run
         * although the rollback has succeeded.
         */
        readonly hasIdleService: boolean;
        /**
         * The services that the rollback has left at their new version, such as a running migration, or a database
         * that has converted its data.
         */
        readonly held: readonly string[];
      };
}

export type NextStep =
  /**
   * The advice to run the unfinished command again. `command` is the command line, or `undefined` if only the user
   * knows all of its options.
   */
  | { readonly kind: 'repeat'; readonly command: string | undefined }
  /** The advice to correct the Compose files or the image. */
  | { readonly kind: 'fix' }
  /**
   * The advice to correct the release without returning to the databases' older images. `rollback` is the command that
   * helps if no data was converted, unless that command has been tried.
   */
  | {
      readonly kind: 'keepNewerImage';
      readonly conversions: readonly DataConversion[];
      readonly rollback: string | undefined;
    }
  | { readonly kind: 'inspect' | 'rollBack' | 'rollBackFurther' | 'scaleBack' | 'start'; readonly command: string }
  /** The rollback that also returns the services which have kept these volumes. */
  | { readonly kind: 'leaveData'; readonly command: string; readonly volumes: readonly string[] }
  | {
      readonly kind: 'restore';
      readonly offers: readonly DataOffer[];
      /** The release has run no migration, but its app may have migrated while it started. */
      readonly suspectsStart: boolean;
      /** The previous version is not known to fail, so the restore is only for a person who finds the data damaged. */
      readonly isQuestion?: true;
    };
