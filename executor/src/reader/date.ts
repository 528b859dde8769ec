/** Finds the date and time of a purchase. It uses no clock, so a receipt always reads the same. */
import { foldText } from './entries.ts';
import { best, field, type ReadField, type TextRow } from './rows.ts';

/** The first letters of each month in several languages. OCR may read an o as a zero. */
const MONTHS = [
  'jan|ene|gen',
  'feb|fev',
  'mar|mrz|mac',
  'apr|avr|abr',
  'may|mai|mei|mag',
  'jun|juin|giu',
  'jul|juil|lug',
  'aug|aou|ago|agu|ogo',
  'sep|set',
  '[o0]ct|okt|ott',
  'n[o0]v',
  'dec|dez|dic|des|dis',
];
const NAMED = `(?<name>${MONTHS.join('|')})[a-z]{0,6}`;
/** Matches the end of a date: the number does not go on, or a time follows without a space. */
const END = String.raw`(?=\d\d?:\d\d|(?![\d/:]|[-.,]\d\d(?!:)))`;
const YEAR = String.raw`(?<year>20[0-4]\d|199\d|[0-3]\d)${END}`;

/** How likely it is that a match of a pattern is a date. */
const WEIGHT = { clear: 3, loose: 0, digitsOnly: -1 };

interface DateForm {
  readonly weight: number;
  readonly pattern: RegExp;
}
const dateForm = (weight: number, source: string): DateForm => ({ weight, pattern: new RegExp(source, 'g') });

/** The groups `one` and `other` are the day and the month in an unknown order. */
const FORMS = [
  // 2024-03-31
  dateForm(WEIGHT.clear, String.raw`(?<!\d)(?<year>20[0-4]\d) ?[-/.年] ?(?<month>\d\d?) ?[-/.月] ?(?<day>\d\d?)${END}`),
  // 31/03/24
  dateForm(WEIGHT.clear, String.raw`(?<!\d[-/.]?)(?<one>\d\d?) ?(?<mark>[-/.]) ?(?<other>\d\d?) ?\k<mark> ?${YEAR}`),
  // Mar 31 2024
  dateForm(WEIGHT.clear, String.raw`(?<![a-z])${NAMED}[-/. ]*(?<day>\d\d?)(?:st|nd|rd|th)?[-/., '’"]+${YEAR}`),
  // 31 Mar 2024
  dateForm(
    WEIGHT.clear,
    String.raw`(?<![\d:])(?<day>\d\d?)(?:st|nd|rd|th| de)?[-/. ']*${NAMED}(?: de)?[-/., '’]*${YEAR}`,
  ),
  // 31/03/2024, even among other digits
  dateForm(WEIGHT.loose, String.raw`(?<one>\d\d?)/(?<other>\d\d?)/(?<year>20[0-4]\d|[0-3]\d)`),
  // 31, 03 2024
  dateForm(
    WEIGHT.loose,
    String.raw`(?<!\d)(?<one>\d\d)[-/., ]{1,2}(?<other>\d\d)[-/., ']{1,2}(?<year>20[0-4]\d)${END}`,
  ),
  // 20240331
  dateForm(WEIGHT.digitsOnly, String.raw`\b(?<year>20[0-4]\d)(?<month>\d\d)(?<day>\d\d)\b`),
];
/** OCR may lose the space between a date and its time. */
const WHOLE_DATE = String.raw`20\d\d[-/.]\d\d[-/.]\d\d|\d[-/.]\d\d?[-/.]20\d\d`;
/** Matches 14:05, 14:05:59 or 2:05 pm. It captures the hour, the minute, and the a or p. */
const TIME = new RegExp(
  String.raw`(?:(?<![\d:])|(?<=${WHOLE_DATE}))([01]?\d|2[0-3]):([0-5]\d)(?::[0-5]\d)?(?!\d) *(?:([ap])\.?m?\b)?`,
  'i',
);
const DATE_LABEL = /\bdat[eau]|tarikh|tanggal|fecha|日期/;
/** Words that mark a date as not that of the purchase, such as an expiry or a due date. */
const ANOTHER_DAY = new RegExp(
  [
    String.raw`\bexp|valid|until|before|\bdue\b|since|return|thru|through|\bends?\b|effective|deadline|pay\w* by|\bnext\b`,
    'gultig|fallig|zahlbar|limite|echeance|jusqu|avant le|vencim|scadenz|jatuh tempo|到期|截止|有效|期限',
  ].join('|'),
);
/** A bill falls due within so many days. */
const MAX_DAYS_TO_PAY = 120;
const DAY_MS = 86_400_000;
const SURE_CURRENCY_PERCENT = 80;

/** These add to a pattern's weight, to give a candidate's score. */
const BONUS = { anotherDay: -2, dateLabel: 2, time: 1.5, fullYear: 0.5 };
/** A date in another row disputes the winner if its score is this close. */
const CLOSE_SCORE = 0.5;
/** Factors for the OCR's confidence in a row. */
const CERTAINTY = { oneReading: 0.98, twoReadings: 0.9, doubtful: 0.7, disputed: 0.75, time: 0.9 };

/** Says how to read a date such as 03/04. */
interface DateOrder {
  readonly isMonthFirst: boolean;
  readonly isSure: boolean;
}
/** A date with dots has its day first, whatever the currency. */
const DOTTED_ORDER: DateOrder = { isMonthFirst: false, isSure: true };

interface Candidate {
  /** The day, as YYYY-MM-DD. */
  readonly value: string;
  readonly rowIndex: number;
  readonly score: number;
  /** Set if it has a clear form, and no word marks it as another day. */
  readonly isClear: boolean;
  readonly confidence: number;
}

/** Returns YYYY-MM-DD, or undefined if the calendar has no such day. */
const dayOf = (year: number, month: number, day: number): string | undefined => {
  const date = new Date(Date.UTC(year < 100 ? 2000 + year : year, month - 1, day));
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? date.toISOString().slice(0, 10) : undefined;
};

const hourOfDay = (hour: number, meridiem: string | undefined): number => {
  if (meridiem === undefined || hour > 12) return hour;
  return (hour % 12) + (/p/i.test(meridiem) ? 12 : 0);
};

const timeIn = ({ text, confidence }: TextRow): ReadField<string> | undefined => {
  const [, hour, minute, meridiem] = TIME.exec(text) ?? [];
  if (hour === undefined) return undefined;
  const hours = String(hourOfDay(Number(hour), meridiem)).padStart(2, '0');
  return field(`${hours}:${minute}`, confidence * CERTAINTY.time);
};

const dateOrderOf = (rows: readonly TextRow[], currency: ReadField<string> | undefined): DateOrder => {
  if (currency && currency.confidence >= SURE_CURRENCY_PERCENT) {
    // Canada uses both orders.
    return { isMonthFirst: ['USD', 'CAD', 'PHP'].includes(currency.value), isSure: currency.value !== 'CAD' };
  }
  const says = (words: RegExp): boolean => rows.some(({ text }) => words.test(text));
  const seemsAmerican = currency ? currency.value === 'USD' : says(/\btax\b/i);
  return { isMonthFirst: seemsAmerican && !says(/\b(gst|vat)\b/i), isSure: false };
};

/** The distinct days that a match of `FORMS` can mean, with the likelier one first. */
const readingsOf = (groups: Readonly<Record<string, string>>, { isMonthFirst }: DateOrder): string[] => {
  const { year, name, month, day, one, other } = groups;
  const knownMonth = name === undefined ? month : MONTHS.findIndex((names) => new RegExp(names).test(name)) + 1;
  const usual = dayOf(Number(year), Number(knownMonth ?? other), Number(day ?? one));
  const swapped = dayOf(Number(year), Number(one), Number(other));
  const readings = isMonthFirst ? [swapped, usual] : [usual, swapped];
  return [...new Set(readings)].filter((reading) => reading !== undefined);
};

const certaintyOf = (score: number, readings: readonly string[], order: DateOrder): number => {
  if (score < WEIGHT.clear) return CERTAINTY.doubtful;
  if (readings.length === 1) return CERTAINTY.oneReading;
  return order.isSure ? CERTAINTY.twoReadings : CERTAINTY.doubtful;
};

/** Scores every match of every pattern in the row. */
const candidatesIn = (row: TextRow, rowIndex: number, receiptOrder: DateOrder): Candidate[] => {
  const text = foldText(row.text);
  const isAnotherDay = ANOTHER_DAY.test(text);
  const rowBonus = isAnotherDay
    ? BONUS.anotherDay
    : Number(DATE_LABEL.test(text)) * BONUS.dateLabel + Number(TIME.test(text)) * BONUS.time;
  const candidates: Candidate[] = [];
  for (const { weight, pattern } of FORMS)
    for (const { groups } of text.matchAll(pattern)) {
      const { year, mark } = groups!;
      const order = mark === '.' ? DOTTED_ORDER : receiptOrder;
      const readings = readingsOf(groups!, order);
      if (readings.length === 0) continue;
      const score = weight + rowBonus + (year!.length === 4 ? BONUS.fullYear : 0);
      candidates.push({
        value: readings[0]!,
        rowIndex,
        score,
        isClear: weight >= WEIGHT.clear && !isAnotherDay,
        confidence: row.confidence * certaintyOf(score, readings, order),
      });
    }
  return candidates;
};

const disputes = (rival: Candidate, winner: Candidate): boolean => {
  const daysLater = (Date.parse(winner.value) - Date.parse(rival.value)) / DAY_MS;
  // A winner that falls shortly after a clear rival may be a due date that `ANOTHER_DAY` missed.
  if (rival.isClear && daysLater > 0 && daysLater <= MAX_DAYS_TO_PAY) return true;
  return daysLater !== 0 && rival.rowIndex !== winner.rowIndex && rival.score >= winner.score - CLOSE_SCORE;
};

/** Looks in the date's row, then below and above it. Any other time may be the shop's opening hours. */
const timeNear = (rows: readonly TextRow[], date: Candidate | undefined): ReadField<string> | undefined => {
  const near = date ? [rows[date.rowIndex], rows[date.rowIndex + 1], rows[date.rowIndex - 1]] : [];
  const far = rows.map((row) => ({ ...row, confidence: row.confidence * CERTAINTY.doubtful }));
  return [...near, ...far].map((row) => row && timeIn(row)).find(Boolean);
};

/**
 * Returns the most likely date, and a time, preferably one beside it. The meaning of 03/04 depends
 * on the country. If the currency does not settle it, the confidence is lowered.
 */
export const dateOf = (
  rows: readonly TextRow[],
  currency: ReadField<string> | undefined,
): { date?: ReadField<string>; time?: ReadField<string> } => {
  const order = dateOrderOf(rows, currency);
  const candidates = rows.flatMap((row, rowIndex) => candidatesIn(row, rowIndex, order));
  const winner = best(candidates);
  const time = timeNear(rows, winner);
  if (!winner) return time ? { time } : {};
  const isDisputed = candidates.some((rival) => disputes(rival, winner));
  const date = field(winner.value, winner.confidence * (isDisputed ? CERTAINTY.disputed : 1));
  return time ? { date, time } : { date };
};
