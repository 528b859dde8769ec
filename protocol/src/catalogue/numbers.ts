/** The numbers of ranges and lists. They are texts, because the log has no fractions (rule X2). */
import * as z from 'zod';

/** A plan's decimals have nine digits after the point. */
export const Places = z.int().min(1).max(9);
/** Each number has one spelling: "-12", "0.25". */
export const NumberText = z
  .string()
  .regex(
    /^(0|-?[1-9]\d{0,17}|-?(0|[1-9]\d{0,17})\.\d{0,8}[1-9])$/,
    'must have at most 18 digits before the point and 9 after it',
  );

/** A plan's integers saturate at 10^18. */
const MAX_DIGITS = 18;

/** The integer that a Vault stores for a number of the catalogue: 150 for "1.5" with two places. */
export const scaledNumber = (text: string, places = 0): bigint => {
  const [whole = '', fraction = ''] = text.split('.');
  return BigInt(whole + fraction.padEnd(places, '0'));
};

/** Why a column with these places can't hold the number, as the end of a sentence. */
export const numberProblem = (text: string, places = 0): string | undefined => {
  const [whole = '', fraction = ''] = text.replace('-', '').split('.');
  if (fraction.length > places)
    return `${text} has more digits after the point than the column; round it, or write type: decimal, places: ${fraction.length}`;
  return whole.length + places > MAX_DIGITS
    ? `${text} with ${places} places has more than ${MAX_DIGITS} digits; use fewer places or a larger unit`
    : undefined;
};
