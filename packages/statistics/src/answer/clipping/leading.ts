/** Decides whether a reader should go by a column's estimates, or by its clipped values. */
import { NOTABLE, TARGET_ERROR } from '../../tuning.ts';
import type { ShownValue } from '../intervals/columns.ts';
import type { ResultValue, StatementResult } from '../result.ts';

type Rows = Pick<StatementResult, 'rows'>;

const widthOf = ({ interval }: ShownValue): number => {
  const { low = 0, high = 0 } = interval?.unbiased ?? interval ?? {};
  return high - low;
};

const holdsInHalf = ({ rows }: Rows, column: number, test: (value: ResultValue) => boolean): boolean => {
  const values = rows.map((row) => row[column]!).filter(({ clipped }) => clipped);
  return values.length > 0 && 2 * values.filter(test).length >= values.length;
};

const isFarWider = (value: ResultValue): boolean => widthOf(value) > NOTABLE.wider * widthOf(value.clipped!);

/** Whether to show a column's clipped values too. Their intervals must be far narrower in at least half of the rows. */
export const showsClipped = (result: Rows, column: number): boolean => holdsInHalf(result, column, isFarWider);

const USEFUL_ERROR = TARGET_ERROR.useless * TARGET_ERROR.byDefault;

/** Whether the clipped values come first, because doubt about the clipping leaves the estimates of little use. */
export const leadsWithClipped = (result: Rows, column: number): boolean =>
  holdsInHalf(
    result,
    column,
    (value) => isFarWider(value) && widthOf(value) > 2 * USEFUL_ERROR * Math.abs(Number(value.text)),
  );
