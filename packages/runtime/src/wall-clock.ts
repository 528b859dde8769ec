/** Turns a time into the one that a zone's clocks show, as if that were UTC. Both are in milliseconds. */
export type WallClock = (timeMs: number) => number;

/** Returns undefined for an unknown zone. */
export const wallClockIn = (timeZone = 'UTC'): WallClock | undefined => {
  try {
    // Swedish writes dates and times as ISO 8601 does.
    const format = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' });
    return (timeMs) => Date.parse(`${format.format(timeMs).replace(' ', 'T')}Z`);
  } catch {
    return undefined;
  }
};
