/** The quarters of the calendar in UTC, in which a yearly limit is handed out (rule B2). */
export const QUARTERS_A_YEAR = 4;

/** Numbers the quarters. Times are Unix time in milliseconds. */
export const quarterOf = (time: number): number => {
  const date = new Date(time);
  return QUARTERS_A_YEAR * date.getUTCFullYear() + Math.floor(date.getUTCMonth() / 3);
};

export const nextQuarterStart = (time: number): number => {
  const next = quarterOf(time) + 1;
  return Date.UTC(Math.floor(next / QUARTERS_A_YEAR), 3 * (next % QUARTERS_A_YEAR));
};

export const yearOf = (time: number): number => new Date(time).getUTCFullYear();
export const nextYearStart = (time: number): number => Date.UTC(yearOf(time) + 1, 0);
/** Counts the quarters of the same year that have ended. */
export const quartersBefore = (time: number): number => quarterOf(time) % QUARTERS_A_YEAR;
