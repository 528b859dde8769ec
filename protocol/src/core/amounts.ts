/**
 * The units of money and privacy, and the conversions between them. The rules count in integers,
 * never in floats (rules K, B7). Only a client's planning holds a budget as a float.
 */
declare const unit: unique symbol;
type Unit = 'Sym' | 'Epsilon' | 'Loss' | 'Rho' | 'MicroRho';
/** Only a conversion gives such a value. */
type Branded<Value, U extends Unit> = Value & { readonly [unit]: U };
/** Refuses a value of another unit. It takes a plain one, as arithmetic and JSON give. */
export type InUnit<Value, U extends Unit> = Value & { readonly [unit]?: U };

/** Base units of SYM: 10^-8 SYM. */
export type Sym = Branded<bigint, 'Sym'>;
/** Millionths of a Task's epsilon, which sets the noise in each Vault. */
export type MicroEpsilon = Branded<bigint, 'Epsilon'>;
/** Millionths of the epsilon in a person's privacy loss, which is (epsilon, delta). */
export type MicroLoss = Branded<bigint, 'Loss'>;
/** Millionths of rho (zCDP), as the ledgers count them. */
export type MicroRho = Branded<bigint, 'MicroRho'>;
/** The same in a study, whose files are JSON. */
export type MicroRhoNumber = InUnit<number, 'MicroRho'>;
/** A budget that a client splits and quotes. */
export type Rho = InUnit<number, 'Rho'>;

const MILLION = 1_000_000;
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
export const parseEpsilon = (text: InUnit<string, 'Epsilon'>): MicroEpsilon =>
  parseDecimal(text, EPSILON_DECIMALS) as MicroEpsilon;
export const formatEpsilon = (epsilon: bigint): InUnit<string, 'Epsilon'> => formatDecimal(epsilon, EPSILON_DECIMALS);

/** Converts a pure epsilon to its cost in the ledger: epsilon^2 / 2, rounded up (B7). */
export const rhoOfEpsilon = (epsilon: InUnit<bigint, 'Epsilon'>): MicroRho =>
  ((epsilon * epsilon + 1_999_999n) / 2_000_000n) as MicroRho;

export const asRho = (microRho: InUnit<bigint | number, 'MicroRho'>): Rho => Number(microRho) / MILLION;
export const asMicroRho = (rho: Rho): MicroRhoNumber => Math.round(rho * MILLION);
export const rhoFor = (epsilon: InUnit<bigint, 'Epsilon'>): Rho => asRho(rhoOfEpsilon(epsilon));

/**
 * Solves rho = epsilon^2 / 2 for epsilon, rounded down. The 1e-3 keeps a floating-point error from
 * losing a whole millionth of rho.
 */
export const epsilonFor = (rho: Rho): MicroEpsilon =>
  BigInt(Math.floor(Math.sqrt(2 * Math.floor(rho * MILLION + 1e-3) * MILLION))) as MicroEpsilon;

/** Fits are signed with this rounding, which does not cut rho to whole millionths first. */
export const fitEpsilonFor = (rho: Rho): MicroEpsilon =>
  BigInt(Math.floor(MILLION * Math.sqrt(2 * rho))) as MicroEpsilon;

/** Returns a part of a privacy budget to three digits, such as "12.5 %". */
export const percentText = (part: bigint, whole: bigint): string => {
  if (whole === 0n) return part === 0n ? '0 %' : 'more than all';
  return `${Number(((100 * Number(part)) / Number(whole)).toPrecision(3))} %`;
};
