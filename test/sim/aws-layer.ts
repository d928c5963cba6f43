import type { VirtualClock } from '../../lab/sim/clock.ts';
import { awsError, isRetried } from './aws-error.ts';
import type { Carry, SdkCommand } from './clients.ts';
import type { Dice } from './dice.ts';
import type { Service } from './direct.ts';
import type { CallWatch, Invocation } from './invocation.ts';
import type { Weather } from './weather.ts';

/** A call that is on its way to the region. */
export interface SentCall {
  readonly invocation: Invocation;
  readonly service: Service;
  readonly name: string;
  readonly input: object;
  /** Milliseconds for which its invocation was frozen right before sending the call. */
  readonly frozenFor: number;
}

/** Is notified when calls reach the region. */
export interface CallListener {
  /** Runs right before the call takes effect. */
  reaching(sent: SentCall): void;
  answered(invocation: Invocation, name: string, outcome: CallOutcome): void;
}

/** How a call has ended for its caller. */
export interface CallOutcome {
  readonly input: object;
  readonly answer?: object;
  readonly error?: unknown;
}

interface LayerParts {
  readonly clock: VirtualClock;
  readonly dice: Dice;
  readonly weather: Weather;
  readonly watch: CallWatch;
  readonly listener: CallListener;
  readonly carry: Carry;
  /** The zone of a launch request's interface or subnet. */
  zoneOf(input: object): string | undefined;
}

const ATTEMPTS = 3;
const RETRY_PAUSE = [100, 400] as const;
/** How old a stale answer can be, in milliseconds. */
const MAX_STALENESS = 5_000;

/**
 * The path from an invocation to the region, with latency, throttling, lost answers, stale reads and the SDK's retries.
 */
export class AwsLayer {
  readonly #parts: LayerParts;
  readonly #remembered = new Map<string, { readonly at: number; readonly answer: object }>();

  constructor(parts: LayerParts) {
    this.#parts = parts;
  }

  carrierFor(invocation: Invocation): Carry {
    return async (service, name, input, command) => {
      for (let attempt = 0; ; attempt += 1) {
        try {
          return await invocation.call(name, this.#parts.watch, (heldBack) =>
            this.#once({ invocation, service, name, input, frozenFor: heldBack }, command),
          );
        } catch (error) {
          if (attempt + 1 >= ATTEMPTS || !isRetried(error)) throw error;
          await invocation.clock.sleep((RETRY_PAUSE[attempt] ?? 400) * (0.5 + this.#parts.dice.random()));
        }
      }
    };
  }

  async #once(sent: SentCall, command: SdkCommand): Promise<object> {
    const { clock, dice, weather, listener } = this.#parts;
    const { invocation, service, name, input } = sent;
    const latency = dice.within(weather.latency) + (dice.chance(weather.slow) ? dice.within([1_000, 9_000]) : 0);
    await clock.sleep(latency / 2);
    // The request is sent even if the process is killed or frozen now.
    const refusal = this.#refusal(service, name, input);
    const lost = refusal === undefined && dice.chance(weather.lostAnswer);
    try {
      if (refusal !== undefined) throw refusal;
      const answer = this.#staleAnswer(name, input) ?? (await this.#carry(sent, command));
      await clock.sleep(latency / 2);
      // The product's timeout for each try is 5 s (lib/aws/clients.ts).
      if (latency > 5_000) throw awsError('TimeoutError', undefined, 'no answer within 5 s');
      if (lost) throw awsError('ECONNRESET', undefined, 'the connection broke before the answer arrived');
      listener.answered(invocation, name, { input, answer });
      return answer;
    } catch (error) {
      listener.answered(invocation, name, { input, error });
      throw error;
    }
  }

  async #carry(sent: SentCall, command: SdkCommand): Promise<object> {
    const { service, name, input } = sent;
    this.#parts.listener.reaching(sent);
    const answer = await this.#parts.carry(service, name, input, command);
    if (name.startsWith('Describe')) {
      this.#remembered.set(keyOf(name, input), { at: this.#parts.clock.monotonic(), answer });
    }
    return answer;
  }

  #refusal(service: Service, name: string, input: object): Error | undefined {
    const { dice, weather } = this.#parts;
    if (dice.chance(weather.throttled)) {
      return service === 'ec2' ? awsError('RequestLimitExceeded', 503) : awsError('ThrottlingException', 400);
    }
    if (dice.chance(weather.failed)) {
      return service === 'ec2' ? awsError('InternalError', 500) : awsError('InternalServerError', 500);
    }
    const isLaunch = name === 'RunInstances' && Reflect.get(input, 'DryRun') !== true;
    if (isLaunch && weather.launchRefusal !== undefined) return awsError(weather.launchRefusal, 400);
    if (name !== 'RunInstances' || weather.full.size === 0) return undefined;
    const zone = this.#parts.zoneOf(input);
    if (zone === undefined || !weather.full.has(zone)) return undefined;
    return awsError('InsufficientInstanceCapacity', 500, `We currently do not have sufficient capacity in ${zone}.`);
  }

  #staleAnswer(name: string, input: object): object | undefined {
    const { clock, dice, weather } = this.#parts;
    if (!name.startsWith('Describe') || !dice.chance(weather.stale)) return undefined;
    const known = this.#remembered.get(keyOf(name, input));
    return known !== undefined && clock.monotonic() - known.at <= MAX_STALENESS ? known.answer : undefined;
  }
}

function keyOf(name: string, input: object): string {
  return `${name} ${JSON.stringify(input)}`;
}
