/** Says whether intervals are about the people asked, or about those whom they are a sample of. */
import { noteOf, type Note } from '@scs/protocol/core';
import { sampleFunction, type PrintableStatement, type Statistic } from '@scs/statistics/answer';
import type { Statement } from '../../api/answer.ts';
import type { PrintableAnswer } from './printable-answer.ts';

const statisticsOf = ({ blocks }: PrintableStatement): Statistic[] =>
  blocks.flatMap(({ measures }) => measures.map(({ statistic }) => statistic));

export const intervalsCover = (statement: PrintableStatement): Statement['intervalsCover'] => {
  const statistics = statisticsOf(statement);
  if (!statistics.some(sampleFunction)) return 'noise';
  return statistics.every(sampleFunction) ? 'sampling and noise' : 'mixed';
};

/** Readers take the interval of one of these for a test of association. */
const ASSOCIATIONS: ReadonlySet<Statistic['kind']> = new Set(['correlation', 'covariance', 'slope', 'intercept']);
const NO_TEST = noteOf(
  'no-test-of-association',
  'The interval of a slope, a correlation or a covariance leaves out sampling, so it is no test of an association. kubectl symphony fit linear gives one.',
);

export const samplingNotes = (statement: PrintableStatement): Note[] => {
  const statistics = statisticsOf(statement);
  const names = [...new Set(statistics.flatMap((statistic) => sampleFunction(statistic) ?? []))].join(' and ');
  const others = intervalsCover(statement) === 'mixed' ? ' The others leave out sampling.' : '';
  const sampled = noteOf(
    'interval-meaning',
    `The intervals that follow from ${names} hold the error of sampling as well as the noise.${others}`,
  );
  return [...(statistics.some(({ kind }) => ASSOCIATIONS.has(kind)) ? [NO_TEST] : []), ...(names ? [sampled] : [])];
};

/**
 * Says that intervals leave out sampling. Nearly every answer has this line, so it stands once at
 * the end and is no table's note.
 */
export const unsampledNote = ({ tables }: PrintableAnswer): Note[] => {
  const unsampled = tables.filter((table) => (table.intervalsCover ?? 'noise') === 'noise');
  if (!unsampled.some(({ result }) => result.rows.flat().some(({ interval }) => interval))) return [];
  const which =
    unsampled.length === tables.length ? 'Confidence intervals' : 'Unless a note says otherwise, confidence intervals';
  return [noteOf('interval-meaning', `${which} cover noise, not sampling: they are about these people alone.`)];
};
