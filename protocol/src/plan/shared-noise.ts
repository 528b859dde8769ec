/**
 * Decides when Vaults share their noise (rule B9; docs/design/noise.md, "Shared noise"). A person is in at most m
 * Vaults, so a sum needs m times the variance that one Vault would add. If h of the Vaults in the sum are sure to be
 * honest, each adds the share m/h. The code calls m `overlapBound`, and h `honest`.
 */
import * as z from 'zod';
import { NEWEST_PROTOCOL, versionHas } from '../core/protocol-version.ts';
import type { Policy } from '../governance/policy.ts';
import { sideOf } from '../governance/side.ts';
import type { Variance } from '../privacy/gaussian.ts';
import { trainingOf } from './compute-plan.ts';
import { computeOf, keepsInVault, type Plan } from './plan.ts';

export interface NoiseAdder {
  readonly vault: string;
  readonly enterprise: string;
  readonly sharesNoise: boolean;
}
interface Asked<V> {
  readonly vaults: readonly V[];
  readonly quorum: number;
  readonly submitter: string | undefined;
  readonly affiliation?: string | undefined;
}
/** A report that is not resolved yet gives only its overlap bound. */
type Shareable = Plan | Pick<Plan, 'overlapBound'>;

/**
 * Whether the Vault agrees to share noise under this policy. A Vault has the last word on how many
 * colluders its noise must withstand (rule C5).
 */
export const sharesNoise = (
  { sharedNoise }: { readonly sharedNoise?: { readonly minimumColluding: number } | undefined },
  { privacy }: Policy,
): boolean => {
  if (!sharedNoise || privacy.colludingEnterprises === undefined) return false;
  return privacy.colludingEnterprises >= sharedNoise.minimumColluding;
};

/**
 * Returns the number of honest Vaults in the worst quorum, since any quorum may be the one that
 * delivers. It holds all asked Vaults of the submitter's side, and all those of the `colluding`
 * enterprises with the most Vaults.
 */
export const honestVaults = (asked: Asked<{ readonly enterprise: string }>, colluding: number): number => {
  const { vaults, quorum } = asked;
  const submittersSide = sideOf(asked.submitter, asked);
  const others = vaults.filter(({ enterprise }) => !submittersSide.includes(enterprise));
  const submittersVaults = vaults.length - others.length;
  const byEnterprise = Map.groupBy(others, ({ enterprise }) => enterprise);
  const largestFirst = [...byEnterprise.values()].map(({ length }) => length).toSorted((a, b) => b - a);
  const colludersVaults = largestFirst.slice(0, colluding).reduce((sum, count) => sum + count, 0);
  return quorum - submittersVaults - colludersVaults;
};

/**
 * Returns undefined where every Vault adds its whole noise. An audience and kept features stay with
 * one Vault, and a joiner reads each Vault's rows, so no sum hides these.
 */
export const sharedNoiseOf = (
  plan: Shareable,
  asked: Asked<NoiseAdder>,
  { privacy }: Policy,
  version = NEWEST_PROTOCOL,
): Plan['sharedNoise'] => {
  const resolved = 'kind' in plan ? plan : undefined;
  if (resolved && (keepsInVault(resolved) || resolved.kind === 'join')) return undefined;
  if (privacy.colludingEnterprises === undefined) return undefined;
  // Each operator in a training can read the model, and subtract its own noise without any ally.
  const observers = trainingOf(computeOf(resolved)) && versionHas(version, 'submittersSide') ? 1 : 0;
  const honest = honestVaults(asked, Math.max(privacy.colludingEnterprises, observers));
  const whole = asked.vaults.filter((vault) => !vault.sharesNoise).map(({ vault }) => vault);
  if (honest <= plan.overlapBound || whole.length === asked.vaults.length) return undefined;
  return { honest, ...(whole.length > 0 && { whole }) };
};

export const withSharedNoise = (plan: Plan, sharedNoise: Plan['sharedNoise']): Plan => {
  const { sharedNoise: _, ...unshared } = plan;
  return sharedNoise ? { ...unshared, sharedNoise } : unshared;
};

/** Tells how much noise a sum holds, if some of its Vaults added only a share. */
export const NoiseShares = z.strictObject({
  /** This many Vaults added `overlapBound / honest` of their variance, and the others all of it. */
  sharing: z.int().min(0),
  overlapBound: z.int().min(1),
  honest: z.int().min(2),
});
export type NoiseShares = z.infer<typeof NoiseShares>;

/** Describes the shared noise in the sum over these Vaults. Undefined if the plan shares none. */
export const noiseSharesOf = (
  { sharedNoise, overlapBound }: Pick<Plan, 'sharedNoise' | 'overlapBound'>,
  vaults: readonly string[],
): NoiseShares | undefined => {
  if (!sharedNoise) return undefined;
  const whole = new Set(sharedNoise.whole);
  return { sharing: vaults.filter((vault) => !whole.has(vault)).length, overlapBound, honest: sharedNoise.honest };
};

export interface NoisedSum {
  readonly vaults: number;
  readonly noiseShares?: NoiseShares | undefined;
}

/** Returns the variance of a sum, given that of one Vault's whole noise. */
export const varianceOfSum = ({ numerator, denominator }: Variance, { vaults, noiseShares }: NoisedSum): Variance => {
  const { sharing = 0, overlapBound = 1, honest = 1 } = noiseShares ?? {};
  // The factor is (vaults - sharing) + sharing * m/h, over the common denominator h.
  return {
    numerator: numerator * BigInt((vaults - sharing) * honest + sharing * overlapBound),
    denominator: denominator * BigInt(honest),
  };
};

/** For display: the number of whole noises that have the variance of the sum. */
export const noiseDraws = (sum: NoisedSum): number => {
  const { numerator, denominator } = varianceOfSum({ numerator: 1n, denominator: 1n }, sum);
  return Number(numerator) / Number(denominator);
};

export const noiseSharesText = ({ sharing, overlapBound, honest }: NoiseShares, vaults: number): string => {
  const howMany = sharing === vaults ? `all ${vaults}` : `${sharing} of ${vaults}`;
  return `${howMany} Vaults add ${overlapBound}/${honest} of their variance, as at least ${honest} are taken to be honest`;
};
