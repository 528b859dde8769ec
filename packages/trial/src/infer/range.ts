/** Rounds the extremes of a column outward, so that its public range is nobody's own value. */

/** The largest of 1, 2, 5, 10, 20 and so on, or of their fractions, that is at most `limit`. */
const roundStep = (limit: number): number => {
  const power = 10 ** Math.floor(Math.log10(limit));
  return power * ([5, 2].find((factor) => factor * power <= limit) ?? 1);
};

/** Spells a number as the catalogue does. */
export const numberText = (number: number, places: number): string =>
  number
    .toFixed(places)
    .replace(/(\.\d*?)0+$/, '$1')
    .replace(/\.$/, '')
    .replace(/^-0$/, '0');

/**
 * Both ends are multiples of a step of a fifth to a half of the span, and lie beyond the extremes.
 * An end stays on a round extreme only if that is zero or `isShared` by enough people.
 */
export const roundedRange = (
  { least, most, places }: { readonly least: number; readonly most: number; readonly places: number },
  isShared: (value: number) => boolean,
): { readonly low: string; readonly high: string } => {
  const unit = 10 ** places;
  const span = Math.round((most - least) * unit) || Math.abs(most * unit);
  const step = roundStep(Math.max(span / 2, 5));
  const roundedOutward = (value: number, sign: 1 | -1): number => {
    const steps = Math.round(sign * value * unit) / step;
    const mayStay = least < most && (value === 0 || isShared(value));
    return (sign * step * (mayStay ? Math.ceil(steps) : Math.floor(steps) + 1)) / unit;
  };
  return { low: numberText(roundedOutward(least, -1), places), high: numberText(roundedOutward(most, 1), places) };
};
