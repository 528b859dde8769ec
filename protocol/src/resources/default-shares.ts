/**
 * How a Vault's submitters share its budget where the policy lets one spend it all (rules B4, C5;
 * docs/design/budgets.md, "A submitter's share").
 */
import { MAX_RULES, permittedActors, ruleFor, type SubmitterRule } from './vault-rules.ts';

const WHOLE_BASIS_POINTS = 10_000;
const WHOLE_PERCENT = 100;

interface Submitters {
  readonly actors: readonly string[];
  readonly rules?: readonly SubmitterRule[] | undefined;
}
export interface DefaultShares {
  /** The `budgetPercent` of each of `submitters`. */
  readonly percent: number;
  /** The submitters to whom the owner has given no share. */
  readonly submitters: readonly string[];
  /** The submitters who may not ask, because a share needs a rule and the Vault has none left. */
  readonly leftOut: readonly string[];
}

/** Returns undefined for a lone submitter, and if the policy or the owner gives each submitter a share. */
export const defaultShares = (spec: Submitters, actorShareBasisPoints: number): DefaultShares | undefined => {
  if (actorShareBasisPoints < WHOLE_BASIS_POINTS) return undefined;
  const all = permittedActors(spec);
  const leftOut = all.filter((actor) => !ruleFor(spec, actor)).slice(MAX_RULES - (spec.rules?.length ?? 0));
  const sharing = all.filter((actor) => !leftOut.includes(actor));
  const percentOf = (actor: string): number | undefined => ruleFor(spec, actor)?.budgetPercent;
  const submitters = sharing.filter((actor) => percentOf(actor) === undefined);
  if (all.length < 2 || submitters.length + leftOut.length === 0) return undefined;
  const rest = WHOLE_PERCENT - sharing.reduce((sum, actor) => sum + (percentOf(actor) ?? 0), 0);
  // The owner's shares may add up to the whole, and the others must still be able to ask.
  const percent = Math.floor(Math.max(rest / Math.max(1, submitters.length), WHOLE_PERCENT / sharing.length));
  return { percent, submitters, leftOut };
};

export const leftOutText = ({ leftOut }: DefaultShares): string =>
  `The policy lets one submitter spend the whole budget, and a Vault can divide it by at most ${MAX_RULES} rules. So the last ${leftOut.length} of spec.actors may not ask. List fewer, or have the masters set privacy.actorShareBasisPoints below ${WHOLE_BASIS_POINTS}.`;
