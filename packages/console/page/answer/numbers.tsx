/** The numbers of an answer's table with their intervals: as rows, or large if it has one row. */
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import type { AnswerColumn, AnswerTable, AnswerValue } from '../../src/api-sql.ts';
import { number } from '../format.ts';
import { Figure as BigNumber, usePagedItems } from '../parts.tsx';
import { NOISE_NOTE } from './figure.ts';
import { headingOf, isNoised, keyWriter, numberWriter, type NumberWriter } from './values.ts';

const MAX_LISTED_SUPPRESSED = 12;

/** Whether the table has exact values beside the noised ones, which only a trial knows. */
export const hasTruth = ({ rows }: AnswerTable): boolean =>
  rows.some(({ values }) => values.some((one) => isNoised(one) && one.truth !== undefined));

/** Says how to show one column. Its interval and its truth each take a further cell. */
interface ColumnFormat {
  readonly column: AnswerColumn;
  readonly alignment: 'number' | 'text';
  readonly writeKey: (value: AnswerValue) => string;
  readonly write: NumberWriter;
  readonly showsInterval: boolean;
  readonly showsTruth: boolean;
}

const formatsOf = (table: AnswerTable): ColumnFormat[] => {
  const isTrial = hasTruth(table);
  return table.columns.map((column, i): ColumnFormat => {
    const showsInterval = table.rows.some(({ values }) => {
      const value = values[i];
      return isNoised(value) && value.low !== undefined;
    });
    return {
      column,
      alignment: column.type === 'number' ? 'number' : 'text',
      writeKey: keyWriter(table, i),
      write: numberWriter(table, i),
      showsInterval,
      showsTruth: showsInterval && isTrial,
    };
  });
};

const headingCells = ({ column, alignment, showsInterval, showsTruth }: ColumnFormat): ComponentChildren => (
  <>
    <th class={alignment}>{headingOf(column)}</th>
    {showsInterval && <th>95 % interval</th>}
    {showsTruth && <th class="number">Truth</th>}
  </>
);

const valueCells = (value: AnswerValue, format: ColumnFormat, isRowSuppressed = false): ComponentChildren => {
  const { column, alignment, writeKey, write, showsInterval, showsTruth } = format;
  const isHidden = isRowSuppressed && value === null && column.noised;
  const text = isNoised(value) ? write.value(value) : writeKey(value);
  const isNoise = isNoised(value) && value.mostlyNoise;
  return (
    <>
      <td class={`${alignment} ${isHidden || isNoise ? 'faint' : ''}`}>
        {isHidden ? 'too few to show' : text}
        {isNoise && ' *'}
      </td>
      {showsInterval && <td class="faint">{isNoised(value) && write.interval(value)}</td>}
      {showsTruth && <td class="number">{isNoised(value) && write.truth(value)}</td>}
    </>
  );
};

interface NumbersProps {
  readonly table: AnswerTable;
  readonly title: string;
  /** Lists all rows at once. */
  readonly isWhole?: boolean;
}
const Rows = ({ table, title, isWhole }: NumbersProps): ComponentChildren => {
  const unsuppressed = table.rows.filter(({ suppressed }) => !suppressed);
  const suppressedCount = table.rows.length - unsuppressed.length;
  // Many suppressed rows would bury the numbers.
  const hidesSuppressed = suppressedCount > Math.max(MAX_LISTED_SUPPRESSED, unsuppressed.length);
  const [rows, moreButton] = usePagedItems(hidesSuppressed ? unsuppressed : table.rows, isWhole ? Infinity : undefined);
  const formats = useMemo(() => formatsOf(table), [table]);
  return (
    <>
      <div class="rows" role="group" aria-label={`Table: ${title}`} tabIndex={0}>
        <table>
          <thead>
            <tr>{formats.map(headingCells)}</tr>
          </thead>
          <tbody>
            {rows.map(({ values, suppressed }) => (
              <tr>{values.map((value, i) => valueCells(value, formats[i]!, suppressed))}</tr>
            ))}
          </tbody>
        </table>
      </div>
      {moreButton}
      {hidesSuppressed && <p class="quiet">The {number(suppressedCount)} suppressed rows are not listed.</p>}
    </>
  );
};

const bigNumber = (value: AnswerValue, format: ColumnFormat, isRowSuppressed = false): ComponentChildren => {
  const { column, writeKey, write } = format;
  if (!isNoised(value)) {
    const text = isRowSuppressed && column.noised ? 'Too few to show' : writeKey(value);
    return <BigNumber name={headingOf(column)} value={text} />;
  }
  const interval = write.interval(value);
  return (
    <BigNumber name={headingOf(column)} value={`${write.value(value)}${value.mostlyNoise ? ' *' : ''}`}>
      {interval && `95 %: ${interval}`}
      {value.truth !== undefined && `; truth: ${write.truth(value)}`}
    </BigNumber>
  );
};

const SingleRow = ({ table }: { readonly table: AnswerTable }): ComponentChildren => {
  const formats = useMemo(() => formatsOf(table), [table]);
  const { values, suppressed } = table.rows[0]!;
  return <div class="numbers">{formats.map((format, i) => bigNumber(values[i] ?? null, format, suppressed))}</div>;
};

export const Numbers = (props: NumbersProps): ComponentChildren => {
  const { table } = props;
  const hasNoise = table.rows.some(({ values }) => values.some((value) => isNoised(value) && value.mostlyNoise));
  return (
    <>
      {table.rows.length === 0 && <p>No row is left to show.</p>}
      {table.rows.length === 1 && <SingleRow table={table} />}
      {table.rows.length > 1 && <Rows {...props} />}
      {hasNoise && <p class="quiet">{NOISE_NOTE}</p>}
    </>
  );
};
