/** Finds the schedules that release 10 read otherwise than a CronJob does. */
import { parseCron } from '@scs/protocol/resources';

const isEvery = (field: string): boolean => field === '*' || field === '?';
/** Release 10 took a step of 1, or a star in a list, for a restriction. Either day or weekday could then match. */
const hidesEvery = (field: string): boolean => !isEvery(field) && /(^|,)[*?](\/0*1)?(,|$)/.test(field);

export const changesItsTimes = (schedule: string): boolean => {
  if (!parseCron(schedule, (timeMs) => timeMs)) return true;
  const [, , day = '*', , weekday = '*'] = schedule.split(/ +/);
  const days = [day, weekday];
  return /sun-sun/i.test(weekday) || (days.some(hidesEvery) && !days.some(isEvery));
};

export const CHANGED_SCHEDULES = 'These schedules will be refused, or get other times';
