/** The owners' screens give every time in UTC, as the commands and the log's filters do. */
export const inUtc = (time: string, unit: 'minute' | 'second' = 'minute'): string =>
  `${time.slice(0, 10)} ${time.slice(11, unit === 'minute' ? 16 : 19)} UTC`;
