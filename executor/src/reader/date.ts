/** Finds the date and time of a purchase. It uses no clock, so a receipt always reads the same. */
import { foldText } from './entries.ts';
import { best, field, type ReadField, type TextRow } from './rows.ts';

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
/**
 * Date patterns, each weighted by how likely a match is a date. In order: 2024-03-31, 31/03/24, Mar
 * 31 2024, 31 Mar 2024, two looser forms of 31/03/2024, and 20240331. The groups `one` and `other`
 * are the day and the month in an unknown order.
 */
const FORMS = (
  [
    [3, String.raw`(?<!\d)(?<year>20[0-4]\d) ?[-/.年] ?(?<month>\d\d?) ?[-/.月] ?(?<day>\d\d?)${END}`],
    [3, String.raw`(?<!\d[-/.]?)(?<one>\d\d?) ?(?<mark>[-/.]) ?(?<other>\d\d?) ?\k<mark> ?${YEAR}`],
    [3, String.raw`(?<![a-z])${NAMED}[-/. ]*(?<day>\d\d?)(?:st|nd|rd|th)?[-/., '’"]+${YEAR}`],
    [3, String.raw`(?<![\d:])(?<day>\d\d?)(?:st|nd|rd|th| de)?[-/. ']*${NAMED}(?: de)?[-/., '’]*${YEAR}`],
    [0, String.raw`(?<one>\d\d?)/(?<other>\d\d?)/(?<year>20[0-4]\d|[0-3]\d)`],
    [0, String.raw`(?<!\d)(?<one>\d\d)[-/., ]{1,2}(?<other>\d\d)[-/., ']{1,2}(?<year>20[0-4]\d)${END}`],
    [-1, String.raw`\b(?<year>20[0-4]\d)(?<month>\d\d)(?<day>\d\d)\b`],
  ] as const
).map(([weight, source]) => ({ weight, pattern: new RegExp(source, 'g') }));
const TIME = /(?<![\d:])([01]?\d|2[0-3]):([0-5]\d)(?::[0-5]\d)?(?!\d) *(?:([ap])\.?m?\b)?/i;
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

const dayOf = (year: number, month: number, day: number): string | undefined => {
  const date = new Date(Date.UTC(year < 100 ? 2000 + year : year, month - 1, day));
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? date.toISOString().slice(0, 10) : undefined;
};

const timeIn = ({ text, confidence }: TextRow): ReadField<string> | undefined => {
  const [, hour, minute, meridiem] = TIME.exec(text) ?? [];
  if (hour === undefined) return undefined;
  const hours =
    meridiem === undefined || Number(hour) > 12 ? Number(hour) : (Number(hour) % 12) + (/p/i.test(meridiem) ? 12 : 0);
  return field(`${String(hours).padStart(2, '0')}:${minute}`, confidence * 0.9);
};

/**
 * Returns the most likely date, and a time, preferably one beside it. The meaning of 03/04 depends
 * on the country. If the currency does not settle it, the confidence is lowered.
 */
export const dateOf = (
  rows: readonly TextRow[],
  currency: ReadField<string> | undefined,
): { date?: ReadField<string>; time?: ReadField<string> } => {
  const says = (words: RegExp): boolean => rows.some(({ text }) => words.test(text));
  const isCurrencySure = currency !== undefined && currency.confidence >= 80;
  const monthFirst = isCurrencySure
    ? ['USD', 'CAD', 'PHP'].includes(currency.value)
    : (currency ? currency.value === 'USD' : says(/\btax\b/i)) && !says(/\b(gst|vat)\b/i);
  // Score every match of every pattern in every row.
  const candidates = rows.flatMap((row, at) => {
    const text = foldText(row.text);
    const isAnother = ANOTHER_DAY.test(text);
    const contextScore = isAnother ? -2 : Number(DATE_LABEL.test(text)) * 2 + Number(TIME.test(text)) * 1.5;
    return FORMS.flatMap(({ weight, pattern }) =>
      [...text.matchAll(pattern)].flatMap(({ groups }) => {
        const { year, name, month, day, one, other, mark } = groups!;
        const knownMonth = name === undefined ? month : MONTHS.findIndex((names) => new RegExp(names).test(name)) + 1;
        const readings = [
          dayOf(Number(year), Number(knownMonth ?? other), Number(day ?? one)),
          dayOf(Number(year), Number(one), Number(other)),
        ];
        const [value, rival] = new Set(
          (monthFirst && mark !== '.' ? readings.toReversed() : readings).filter((reading) => reading !== undefined),
        );
        const isAmbiguous = rival !== undefined && mark !== '.' && (!isCurrencySure || currency.value === 'CAD');
        const score = weight + contextScore + (year!.length === 4 ? 0.5 : 0);
        return value === undefined
          ? []
          : [
              {
                value,
                at,
                score,
                isClear: weight >= 3 && !isAnother,
                confidence: row.confidence * (isAmbiguous || score < 3 ? 0.7 : rival ? 0.9 : 0.98),
              },
            ];
      }),
    );
  });
  const winner = best(candidates);
  const near = winner ? [rows[winner.at], rows[winner.at + 1], rows[winner.at - 1]] : [];
  const time = [...near, ...rows].map((row) => row && timeIn(row)).find(Boolean);
  // A date that shortly follows another may be the day to pay, in words that no table has.
  const disputed =
    winner &&
    candidates.some(({ value, score, at, isClear }) => {
      const daysLater = (Date.parse(winner.value) - Date.parse(value)) / 86_400_000;
      const mayBeDue = isClear && daysLater > 0 && daysLater <= MAX_DAYS_TO_PAY;
      return mayBeDue || (daysLater !== 0 && at !== winner.at && score >= winner.score - 0.5);
    });
  return {
    ...(winner && { date: field(winner.value, winner.confidence * (disputed ? 0.75 : 1)) }),
    ...(time && { time }),
  };
};
