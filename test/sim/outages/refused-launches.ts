import { errorCode } from '../../../lib/aws/errors.ts';
import type { RuleParts } from '../invariants.ts';

/** The errors of the simulated EC2 that a launch in every zone would meet. */
const ACCOUNT_ERRORS = ['VcpuLimitExceeded', 'InstanceLimitExceeded', 'PendingVerification', 'UnauthorizedOperation'];
const ZONE_ERRORS = ['InsufficientInstanceCapacity', 'Unsupported'];
/** The controller may not have stored a refusal that is newer than this, in milliseconds. */
const KNOWN_AFTER = 45_000;

type Ec2 = RuleParts['inside']['ec2'];

/** Remembers which launches at a fixed IP address EC2 has refused, for the rule `successor-can-launch` (Safety 2). */
export class RefusedLaunches {
  readonly #ec2: Ec2;
  /** By the ID of the network interface: the error of the last launch, and since when launches have had that error. */
  readonly #refusals = new Map<string, { readonly code: string; readonly since: number }>();

  constructor(ec2: Ec2) {
    this.#ec2 = ec2;
  }

  /** Notes how a call of RunInstances has ended. A timeout or a throttled call says nothing about the launch. */
  note(input: object, error: unknown): void {
    const [{ NetworkInterfaceId: id } = { NetworkInterfaceId: undefined }] =
      Reflect.get(input, 'NetworkInterfaces') ?? [];
    if (typeof id !== 'string' || Reflect.get(input, 'DryRun') === true) return;
    if (error === undefined) this.#refusals.delete(id);
    const code = errorCode(error);
    if (![...ACCOUNT_ERRORS, ...ZONE_ERRORS].includes(code) || this.#refusals.get(id)?.code === code) return;
    this.#refusals.set(id, { code, since: this.#ec2.context.clock.now() });
  }

  /** Says why a further manager's successor would probably be refused too, or returns `undefined`. */
  describeWidespreadRefusal(): string | undefined {
    const now = this.#ec2.context.clock.now();
    const lasting = [...this.#ec2.interfaces].flatMap(({ id, zone, attachment }) => {
      const refusal = this.#refusals.get(id);
      const isLasting = refusal !== undefined && attachment === undefined && now - refusal.since >= KNOWN_AFTER;
      return isLasting ? [{ zone, code: refusal.code }] : [];
    });
    const forAccount = lasting.find(({ code }) => ACCOUNT_ERRORS.includes(code));
    if (forAccount !== undefined) return `EC2 refuses launches with ${forAccount.code}`;
    const zones = new Set(lasting.map(({ zone }) => zone));
    return zones.size >= 2 ? `EC2 refuses launches in ${[...zones].join(' and ')}` : undefined;
  }
}
