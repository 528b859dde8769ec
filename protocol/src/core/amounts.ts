/**
 * Converts between decimal strings and the integers that the rules count in. Money and privacy
 * budgets are never held in floats (rules K, B7).
 */
declare const unit: unique symbol;
/** Base units of SYM: 10^-8 SYM. */
export type Sym = bigint & { readonly [unit]: 'Sym' };
/** Millionths of epsilon. */
export type MicroEpsilon = bigint & { readonly [unit]: 'MicroEpsilon' };
/** Millionths of rho (zCDP). */
export type MicroRho = bigint & { readonly [unit]: 'MicroRho' };

const SYM_DECIMALS = 8;
const EPSILON_DECIMALS = 6;
export const U64_MAX = 2n ** 64n - 1n;

/**
 * Parses a decimal such as "12.5" into an integer with `decimals` implied digits. Throws RangeError
 * on any other format.
 */
const parseDecimal = (text: string, decimals: number): bigint => {
  const match = /^(0|[1-9]\d{0,11})(?:\.(\d+))?$/.exec(text);
  const fraction = match?.[2] ?? '';
  if (!match || fraction.length > decimals)
    throw new RangeError(`not a decimal with at most ${decimals} digits after the point: ${text}`);
  return BigInt(match[1]!) * 10n ** BigInt(decimals) + BigInt(fraction.padEnd(decimals, '0'));
};
const formatDecimal = (amount: bigint, decimals: number): string => {
  const digits = (amount < 0n ? -amount : amount).toString().padStart(decimals + 1, '0');
  const fraction = digits.slice(-decimals).replace(/0+$/, '');
  return `${amount < 0n ? '-' : ''}${digits.slice(0, -decimals)}${fraction && `.${fraction}`}`;
};

export const parseSym = (text: string): Sym => parseDecimal(text, SYM_DECIMALS) as Sym;
export const formatSym = (amount: bigint): string => formatDecimal(amount, SYM_DECIMALS);
export const parseEpsilon = (text: string): MicroEpsilon => parseDecimal(text, EPSILON_DECIMALS) as MicroEpsilon;
export const formatEpsilon = (epsilon: bigint): string => formatDecimal(epsilon, EPSILON_DECIMALS);

/** Converts a pure epsilon to its cost in the ledger: epsilon^2 / 2, rounded up (B7). */
export const rhoOfEpsilon = (epsilon: bigint): MicroRho => ((epsilon * epsilon + 1_999_999n) / 2_000_000n) as MicroRho;

/** Returns a part of a privacy budget to three digits, such as "12.5 %". */
export const percentText = (part: bigint, whole: bigint): string => {
  if (whole === 0n) return part === 0n ? '0 %' : 'more than all';
  return `${Number(((100 * Number(part)) / Number(whole)).toPrecision(3))} %`;
};
