/** Tasks that ask different Vaults share no budget, so their charges don't add up (parallel composition). */
export interface Charge {
  /** Undefined if the Task asks all Vaults. */
  readonly site?: string | undefined;
  readonly microRho: number;
}

const sumOf = (charges: readonly Charge[]): number => charges.reduce((sum, { microRho }) => sum + microRho, 0);

/** The charge to the Vault that pays most. A Vault pays nothing for a Task that asks another. */
export const microRhoOf = (charges: readonly Charge[]): number => {
  const chargedTo = (vault: string | undefined): number =>
    sumOf(charges.filter(({ site }) => site === undefined || site === vault));
  const sites = [...new Set(charges.map(({ site }) => site))];
  return Math.max(0, ...sites.map(chargedTo));
};

/** The charges of a Task that asks `only` these Vaults, or else all. */
export const chargesOf = (only: readonly string[] | undefined, microRho: number): Charge[] =>
  only?.map((site) => ({ site, microRho })) ?? [{ microRho }];
