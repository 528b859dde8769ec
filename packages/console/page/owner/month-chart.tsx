/** A column for each month. It is plain markup, so it follows the theme and needs no library. */
import { formatMonth } from '../format.ts';

const SHORT_MONTH = new Intl.DateTimeFormat('en', { month: 'short', timeZone: 'UTC' });
const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

interface MonthColumn {
  readonly month: string;
  readonly value: number;
  /** The exact figures, for a pointer and a screen reader. */
  readonly text: string;
}

interface MonthChartProps {
  readonly label: string;
  readonly columns: readonly MonthColumn[];
}
export const MonthChart = ({ label, columns }: MonthChartProps) => {
  const most = Math.max(...columns.map(({ value }) => value));
  return (
    <div class="months" role="group" aria-label={label}>
      {columns.map(({ month, value, text }, i) => {
        const title = `${formatMonth(month)}: ${text}`;
        const name = SHORT_MONTH.format(new Date(month));
        return (
          <div role="img" aria-label={title} title={title}>
            <div>
              <span>{value > 0 && COMPACT.format(value)}</span>
              <div style={{ height: `${(9 * value) / (most || 1)}rem` }} />
            </div>
            <span>{name}</span>
            <span>{(i === 0 || name === 'Jan') && month.slice(0, 4)}</span>
          </div>
        );
      })}
    </div>
  );
};
