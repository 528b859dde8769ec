import { expect, test } from 'vitest';
import type { AskOptions } from '../../../api/options.ts';
import { quoteFor, storedAnswerTo } from '../../../testing/small-reports.ts';

const inYear = (year: number): string =>
  `SELECT count(DISTINCT subject) FROM sale WHERE day BETWEEN '${year}-01-01' AND '${year}-01-31'`;

/** The people whom earlier years have shown, the newest first. Five are too few for any target. */
const YEARS: [number[], boolean][] = [
  [[5], false],
  [[5, 1000], false],
  [[5, 5, 1000], false],
  [[1000, 5, 5], false],
  [[5, 5], true],
  [[5, 5, 5, 1000], true],
];

test.each(
  YEARS.flatMap((years) => [{ questions: 10 }, { within: '5%' as const }].map((one) => [one, ...years] as const)),
)(
  'under %j, whether a question is refused after the results %j is %s',
  async (options: AskOptions, people, isRefused) => {
    const tasks = await Promise.all(
      people.map((count, i) => storedAnswerTo(inYear(2016 - i), { budget: 50 }, [[count]])),
    );
    const { obstacle } = await quoteFor(inYear(2017), options, tasks);
    expect(obstacle?.code).toBe(isRefused ? 'AccuracyUnreachable' : undefined);
  },
);
