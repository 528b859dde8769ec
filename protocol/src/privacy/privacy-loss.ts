/**
 * The privacy loss of one person over all Vaults, as (epsilon, delta) (rule B7). Every text that
 * shows a privacy loss takes it from here. A Task's `epsilon` is not that loss: it sets the noise
 * of each Vault, and it bounds the loss in one Vault only where all noise is Laplace noise.
 */
import type { InUnit } from '../core/amounts.ts';
import { epsilonOfRho, type Delta } from './accounting.ts';

export interface PrivacyLoss {
  /** A decimal, rounded up. */
  readonly epsilon: InUnit<string, 'Loss'>;
  readonly delta: number;
  /** Set if more Vaults answer than this. A person who is in more of them can lose more. */
  readonly upToVaults?: number;
}
export interface Spending {
  /** The cost in each Vault. */
  readonly microRho: InUnit<bigint, 'MicroRho'>;
  /** The pure epsilon in each Vault, in millionths, if the mechanism has one. */
  readonly pureEpsilon?: InUnit<bigint, 'Epsilon'> | undefined;
  /** The number of Vaults that answer. */
  readonly vaults: number;
  /** The person is taken to be in at most this many. The default is all. */
  readonly overlapBound?: number | undefined;
}

const DEFAULT_DELTA_EXPONENT = 6;
export const deltaOf = (exponent = DEFAULT_DELTA_EXPONENT): Delta => ({
  numerator: 1n,
  denominator: 10n ** BigInt(exponent),
});

const SIGNIFICANT_DIGITS = 3;
const MICRO_PLACES = 6;
const TRAILING_ZEROS = /\.?0*$/;

/** Rounds up, so that the text is still a bound: 9_841_000 becomes "9.85". */
const roundedUp = (microEpsilon: bigint): string => {
  const droppedDigits = Math.max(0, String(microEpsilon).length - SIGNIFICANT_DIGITS);
  const unit = 10n ** BigInt(droppedDigits);
  const rounded = ((microEpsilon + unit - 1n) / unit) * unit;
  const digits = String(rounded).padStart(MICRO_PLACES + 1, '0');
  return `${digits.slice(0, -MICRO_PLACES)}.${digits.slice(-MICRO_PLACES)}`.replace(TRAILING_ZEROS, '');
};

/** Losses in several Vaults add up. Returns the smaller of the pure bound and the zCDP bound. */
export const privacyLoss = (
  { microRho, pureEpsilon, vaults: answering, overlapBound = answering }: Spending,
  deltaExponent = DEFAULT_DELTA_EXPONENT,
): PrivacyLoss => {
  const vaults = Math.min(answering, overlapBound);
  const scope = vaults < answering ? { upToVaults: vaults } : {};
  const approximate = epsilonOfRho(microRho * BigInt(vaults), deltaOf(deltaExponent));
  const pure = pureEpsilon === undefined ? undefined : pureEpsilon * BigInt(vaults);
  if (pure !== undefined && pure <= approximate) return { epsilon: roundedUp(pure), delta: 0, ...scope };
  return { epsilon: roundedUp(approximate), delta: Number(`1e-${deltaExponent}`), ...scope };
};

export const deltaText = (delta: number): string => (delta === 0 ? '0' : delta.toExponential().replace('1e', '10^'));

/** Returns a text such as "epsilon 9.85 at delta 10^-6". */
export const lossText = ({ epsilon, delta }: PrivacyLoss): string => `epsilon ${epsilon} at delta ${deltaText(delta)}`;

/**
 * Bounds how often, in percent, anybody guesses at even odds whether a person is in the data. It is
 * Pinsker's inequality, rounded up: 50 + 50 sqrt(rho / 2), which is 50 + sqrt(microRho / 800).
 */
export const bestGuessPercent = (microRho: bigint): number =>
  Math.min(100, Math.ceil(50 + Math.sqrt(Number(microRho) / 800)));

/**
 * The same bound for a fact in a person's records. Changing them is a removal and an addition,
 * which costs four times the rho (Bun and Steinke 2016, Proposition 1.9).
 */
export const bestFactGuessPercent = (microRho: bigint): number => bestGuessPercent(4n * microRho);

/** Says whose loss it is, where `vaults` answer. */
export const personText = ({ upToVaults }: PrivacyLoss, vaults: number): string => {
  if (upToVaults !== undefined) return `a person in up to ${upToVaults} of the ${vaults} Vaults`;
  if (vaults === 1) return 'a person in the one Vault';
  if (vaults === 2) return 'a person in both Vaults';
  return `a person in all ${vaults} Vaults`;
};

export const personLossText = (loss: PrivacyLoss, vaults: number): string =>
  `at most ${lossText(loss)} for ${personText(loss, vaults)}`;
