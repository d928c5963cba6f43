/** Some hours of each week, by the clock of a time zone. */
export interface WeeklyWindow {
  /** Minutes after Monday, 00:00. */
  readonly start: number;
  readonly minutes: number;
  readonly zone: string;
}

const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const DAY = 24 * 60;
const WEEK = 7 * DAY;
/** A refresh takes some minutes for each machine. */
export const SHORTEST_WINDOW_MINUTES = 60;

const TIME = '([01]\\d|2[0-3]):([0-5]\\d)';
const WINDOW = new RegExp(`^([A-Za-z]{3}) ${TIME}-${TIME}(?: ([A-Za-z][\\w/+-]{0,63}))?$`);

/**
 * Reads a text such as `Sun 03:00-06:00` or `Sat 23:00-02:00 Europe/Berlin`. The window may end on the next day.
 * @returns what is wrong with the text, if it is no window
 */
export function readWindow(text: string): WeeklyWindow | 'form' | 'zone' | 'length' {
  const [, name = '', fromHour, fromMinute, toHour, toMinute, zone = 'UTC'] = WINDOW.exec(text) ?? [];
  const day = DAYS.indexOf(name.toLowerCase());
  if (day < 0) return 'form';
  // The first clock loads the time zones, which takes 50 ms. Each command reads the window, but few need the time.
  if (zone !== 'UTC' && clockOf(zone) === undefined) return 'zone';
  const from = Number(fromHour) * 60 + Number(fromMinute);
  const minutes = (Number(toHour) * 60 + Number(toMinute) - from + DAY) % DAY;
  return minutes < SHORTEST_WINDOW_MINUTES ? 'length' : { start: day * DAY + from, minutes, zone };
}

/** How many minutes the window stays open; 0 while it is closed. @param now milliseconds since the epoch */
export function minutesLeft({ start, minutes, zone }: WeeklyWindow, now: number): number {
  const parts = clockOf(zone)?.formatToParts(now) ?? [];
  const part = (type: string) => parts.find((one) => one.type === type)?.value.toLowerCase() ?? '';
  const minute = DAYS.indexOf(part('weekday')) * DAY + Number(part('hour')) * 60 + Number(part('minute'));
  return Math.max(0, minutes - ((minute - start + WEEK) % WEEK));
}

/** Making one takes much longer than using it. */
const clocks = new Map<string, Intl.DateTimeFormat>();

/** @returns `undefined` if there is no such time zone */
function clockOf(timeZone: string): Intl.DateTimeFormat | undefined {
  try {
    const fields = { weekday: 'short', hour: 'numeric', minute: 'numeric', hourCycle: 'h23' } as const;
    const clock = clocks.get(timeZone) ?? new Intl.DateTimeFormat('en-US', { timeZone, ...fields });
    clocks.set(timeZone, clock);
    return clock;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
