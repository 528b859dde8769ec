import type { Logger } from './logger.ts';

/**
 * Slow steps are logged with only a name and one of these thresholds, because statements, counts or
 * exact times could reveal data (rule B4).
 */
const SLOW_SECONDS = [1, 10, 60];

export const logIfSlow = (log: Pick<Logger, 'warn'>, step: string, ms: number): void => {
  const over = SLOW_SECONDS.findLast((seconds) => ms >= seconds * 1000);
  if (over !== undefined) log.warn({ step, overSeconds: over }, 'slow');
};
