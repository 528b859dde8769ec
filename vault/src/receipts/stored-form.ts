/**
 * The form in which a receipt is stored (rule S1). The person's page runs this code too, to show the
 * difference before she confirms, so it imports no package.
 */
import { lastValueIn, longestValueIn, type Vocabulary } from './words.ts';

interface Line {
  readonly name?: string | undefined;
  readonly quantity?: number;
  readonly cents: number;
}
interface Contents {
  readonly merchant?: string | undefined;
  readonly city?: string | undefined;
  readonly total: number;
  readonly items: readonly Line[];
}

/** Taxes, service and a tip add at most this share. More means that lines are missing. */
const MAX_SURCHARGE = 0.4;

/**
 * Spreads taxes, fees, rounding and the discounts of the whole receipt over its lines, so that they
 * add up to what was paid. Missing lines become one last line without a name.
 */
const paidLines = (items: readonly Line[], paid: number): readonly Line[] => {
  const listed = items.reduce((sum, { cents }) => sum + cents, 0);
  if (items.length === 0 || paid > listed * (1 + MAX_SURCHARGE)) return [...items, { cents: paid - listed }];
  // Rounding the running sum loses no cent.
  const lines: Line[] = [];
  let listedSoFar = 0;
  let paidSoFar = 0;
  for (const item of items) {
    listedSoFar += item.cents;
    const paidWithItem = listedSoFar === listed ? paid : Math.round(paid * (listedSoFar / listed));
    const cents = paidWithItem - paidSoFar;
    paidSoFar += cents;
    lines.push({ ...item, cents });
  }
  return lines;
};

/** A text that contains a value of the catalogue becomes that value. The lines keep their order. */
export const storedFormOf = ({ merchant, city, total, items }: Contents, vocabulary: Vocabulary): Contents => ({
  merchant: merchant && (longestValueIn(merchant, vocabulary.merchant) ?? merchant),
  city: city && (longestValueIn(city, vocabulary.city) ?? city),
  total,
  items: paidLines(items, total).map((line) => ({
    ...line,
    name: line.name && (lastValueIn(line.name, vocabulary.item) ?? line.name),
  })),
});
