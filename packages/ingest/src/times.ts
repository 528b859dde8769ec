/** The offsets of a time zone from UTC. */

const offsetMillis = (sign = '+', hours = '0', minutes = '0', seconds = '0'): number =>
  (sign === '-' ? -1000 : 1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
/** Returns a function that gives the zone's offset from UTC at an instant, in milliseconds. */
export const zoneOffsets = (timeZone: string): ((instant: number) => number) => {
  const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  return (instant) =>
    offsetMillis(...(/GMT([+-])(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(instant))?.slice(1) ?? []));
};
