/** Puts quotes, results and refusals into the form in which a client of PostgreSQL gets them. */
import { formatSym } from '@scs/protocol/core';
import type { ScsError } from '@scs/client/core';
import {
  figuresOf,
  formatRoughly,
  isMarked,
  isNumberColumn,
  mayBeBiased,
  messageIn,
  shareOfBudget,
  type ReportQuote,
  type ResultColumn,
  type ResultValue,
  type StatementResult,
} from '@scs/client/sql';
import type { Row } from '@scs/client/postgres';
import type { ServedReport } from './engine/calls.ts';
import { sqlError, type SQLSTATE, type SqlStateError } from './wire/errors.ts';

/** The OIDs of bigint, smallint and integer. */
const WHOLE_TYPES = new Set([20, 21, 23]);

/**
 * The SQLSTATE for each error code. Class 08 would make a pool drop a connection that is sound, so
 * an absent cluster is 58000.
 */
const STATES: readonly (readonly [codes: RegExp, state: keyof typeof SQLSTATE])[] = [
  [/^CapReached$/, 'configurationLimitExceeded'],
  [/^(BudgetExhausted|Escrow\w+)$/, 'insufficientResources'],
  [/^(Usage|EpsilonAboveMaximum|BudgetTooSmall|AccuracyUnreachable)$/, 'invalidParameterValue'],
  [/^(Forbidden|Actor\w+)$/, 'insufficientPrivilege'],
  [/^(ClusterUnreachable|Refused|NotInstalled|KubeconfigMissing)$/, 'systemError'],
  [/^Interrupted$/, 'adminShutdown'],
];
const CAP_HINT = 'The caps are --cap and --cap-budget of kubectl symphony serve, and count from its start.';

export const stateErrorOf = ({ code, wording }: ScsError): SqlStateError =>
  sqlError(
    STATES.find(([codes]) => codes.test(code))?.[1] ?? 'objectNotInPrerequisiteState',
    `${messageIn('serve', wording)} (${code})`,
    code === 'CapReached' ? CAP_HINT : undefined,
  );

export const priceNote = ({ cost, quoteContext }: ReportQuote): string => {
  const fee = cost.price > 0n ? `${formatSym(cost.price)} SYM and ` : '';
  const share = shareOfBudget(cost.rho, quoteContext);
  return `Asking ${quoteContext.vaults.length} Vaults for at most ${fee}${share}.`;
};

/** How a question wants its numbers. */
export interface Display {
  /** For each column, what it shows in place of its value, as `low(x)` shows an interval's end. */
  readonly ends: ServedReport['ends'];
}

/** The distance from a value to the farther end of its confidence interval. */
const farthestEnd = ({ text, interval }: ResultValue): number =>
  interval ? Math.max(interval.high - Number(text), Number(text) - interval.low) : 0;

const errorSentence = ({ name, unit }: ResultColumn, values: readonly ResultValue[]): string => {
  const widest = values.reduce((most, value) => Math.max(most, farthestEnd(value)), 0);
  if (!Number.isFinite(widest)) return `${name} is noised, and has no bounded interval in some rows.`;
  const unitSuffix = unit === undefined ? '' : ` ${unit}`;
  return `${name} is noised by up to ±${formatRoughly(widest)}${unitSuffix}, in 95 of 100 cases.`;
};

const biasSentence = (column: ResultColumn, values: readonly ResultValue[]): string | undefined => {
  // Despite its name, `noiseOnly` says that the whole column may be biased.
  if (column.noiseOnly) return 'It may be biased.';
  const biasedRows = values.filter((value) => value.mayBeBiased).length;
  if (biasedRows === 0) return undefined;
  return `It may be biased in ${biasedRows} of ${values.length} rows, which noise_only() marks.`;
};

const allNoiseSentence = (values: readonly ResultValue[]): string | undefined => {
  const noisyRows = values.filter(isMarked).length;
  if (noisyRows === 0) return undefined;
  const faint = values.some(({ isFaint }) => isFaint) ? ' faint() marks the groups that may be empty.' : '';
  return `In ${noisyRows} of ${values.length} rows it may be all noise, and is NULL there.${faint}`;
};

/** One note for each noised column that shows its value. */
export const errorNotes = ({ columns, rows }: StatementResult, { ends }: Display): string[] =>
  columns.flatMap((column, i) => {
    if (ends[i]) return [];
    const values = rows.map((row) => row[i]!);
    if (!values.some(({ interval }) => interval)) return [];
    const sentences = [
      errorSentence(column, values),
      biasSentence(column, values),
      allNoiseSentence(values),
      'low() and high() select the ends of the interval.',
    ];
    return [sentences.filter((sentence) => sentence !== undefined).join(' ')];
  });

/**
 * Formats a number, or one end of its interval. As in CSV, digits that are all noise are dropped,
 * and an open end is NULL. So is a number that is mostly noise, because a dashboard shows no warning.
 */
const cellOf = (value: ResultValue, isWhole: boolean, end: 'low' | 'high' | undefined): string | null => {
  const { text, interval } = value;
  if (!end && isMarked(value)) return null;
  if (text === null || !interval || (isWhole && !end)) return text;
  const figures = figuresOf(text, interval);
  const number = figures[end ?? 'value'];
  return Number.isFinite(number) ? number.toFixed(figures.decimals) : null;
};

/**
 * clipped(x) selects x with each person counted only up to the contribution bound. clipped_low(x)
 * and clipped_high(x) select the ends of that number's interval.
 */
const CLIPPED_ENDS = { clipped: undefined, clipped_low: 'low', clipped_high: 'high' } as const;

export const rowsOf = ({ columns, rows }: StatementResult, { ends }: Display): Row[] =>
  rows.map((row) =>
    row.map((value, i) => {
      const column = columns[i]!;
      const end = ends[i];
      if (end === 'noise_only') return mayBeBiased(column, value) ? 't' : 'f';
      if (end === 'faint') return value.isFaint ? 't' : 'f';
      if (!isNumberColumn(column)) return value.text;
      if (end === 'clipped' || end === 'clipped_low' || end === 'clipped_high') {
        // In a column without contribution bounds, nobody is clipped.
        const clipped = column.bounds ? value.clipped : value;
        return clipped ? cellOf(clipped, false, CLIPPED_ENDS[end]) : null;
      }
      return cellOf(value, WHOLE_TYPES.has(column.type), end);
    }),
  );
