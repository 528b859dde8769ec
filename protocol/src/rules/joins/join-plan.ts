/**
 * Checks the Vaults that a task names against the sides of its join (rules J1, S4).
 *
 * A join matches people across Vaults by an identifier, such as an e-mail address. A side is one
 * input of the join: the tables that some of its Vaults read. A side's first table is its domain.
 */
import type { Catalogue } from '../../catalogue/catalogue.ts';
import { identifiersOf } from '../../catalogue/identifiers.ts';
import { unapprovedSides } from '../../catalogue/joined-tables.ts';
import { overlapOf, type Policy } from '../../governance/policy.ts';
import type { JoinedVault } from '../../plan/join.ts';
import type { PlanOf, PlanTerms } from '../../plan/plan.ts';
import type { TaskSpec, TaskTerms } from '../../resources/task.ts';
import { invalid, refused, resolved, type ColumnRead, type Resolved } from '../resolution/outcome.ts';
import type { Resolution } from '../resolution/semantics.ts';

/** The part of a typed plan that says what it joins. */
export interface JoinedSides {
  /** The canonical attribute by which people are matched. */
  readonly identifier: string;
  /** The tables of each side, its domain first. */
  readonly tables: readonly (readonly string[])[];
}

/** Returns the first problem of `spec.join` that needs neither plan nor catalogue. */
export const joinSpecProblem = ({ join, sql, coordination }: TaskSpec): string | undefined => {
  if (!join) return undefined;
  if (sql === undefined)
    return 'spec.join goes with spec.sql: a join gives noised totals, and never an audience or kept features, which would tell a Vault whom its partners know';
  if (coordination.vaults) return 'spec.join names the Vaults of a join; leave spec.coordination.vaults out';
  const names = join.vaults.map(({ vault }) => vault);
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice) return `spec.join names ${twice} twice, and a Vault stands on one side only`;
  return coordination.quorum === names.length
    ? undefined
    : `all Vaults of a join must deliver, so spec.coordination.quorum must be ${names.length}`;
};

const sidesProblem = (plan: PlanTerms, vaults: readonly JoinedVault[], { tables }: JoinedSides): string | undefined => {
  const domains = tables.flatMap((ofSide) => ofSide.slice(0, 1));
  const stray = vaults.find(({ domain }) => !domains.includes(domain));
  if (stray) return `spec.join names ${stray.vault} for ${stray.domain}, which spec.sql does not read`;
  const empty = domains.find((domain) => !vaults.some((joined) => joined.domain === domain));
  if (empty) return `spec.join names no Vault for ${empty}`;
  if (plan.vault !== undefined) return `a join can't use the own attributes of Vault ${plan.vault}`;
  const [crossed] = plan.crossed ?? [];
  return crossed && `a join can't use ${crossed.column}, which is derived across domains`;
};

/** The columns by which these tables match people. */
const identifierReads = (catalogue: Catalogue, { identifier, tables }: JoinedSides): ColumnRead[] =>
  tables.flat().flatMap((table) =>
    identifiersOf(catalogue, table)
      .filter(({ column }) => column === identifier)
      .map(({ name }) => ({ table, column: name })),
  );

const largestOverlapBound = (catalogue: Catalogue, { tables }: JoinedSides): number => {
  const domains = catalogue.domains.filter(({ name }) => tables.flat().includes(name));
  return Math.max(...domains.map(({ overlapBound }) => overlapBound));
};

/** Refuses `spec.join` beside SQL that is no join. */
export const withoutJoin = <T>(resolution: Resolved<T>, { join }: Pick<TaskTerms, 'join'>): Resolved<T> =>
  resolution.ok && join ? invalid('spec.sql matches nobody across Vaults; leave spec.join out') : resolution;

/** Completes the resolution of a join with the Vaults that `spec.join` names. */
export const withJoin = (
  resolution: Resolved<Resolution<Omit<PlanOf<'join'>, 'join'>>>,
  { join }: Pick<TaskTerms, 'join'>,
  sides: JoinedSides,
  catalogue: Catalogue,
  policy: Policy,
): Resolved<Resolution<PlanOf<'join'>>> => {
  if (!resolution.ok) return resolution;
  if (!join) return invalid('spec.sql matches people across Vaults, so spec.join must name those Vaults');
  const { plan } = resolution.value;
  const problem = sidesProblem(plan, join.vaults, sides);
  if (problem !== undefined) return invalid(problem);
  const { identifier, tables } = sides;
  const unapproved = unapprovedSides(catalogue, identifier, tables);
  if (unapproved) return refused({ code: 'JoinNotApproved', identifier, domains: unapproved });

  const vaults = join.vaults.toSorted((a, b) => (a.vault < b.vault ? -1 : 1));
  const overlapBound = overlapOf(policy, largestOverlapBound(catalogue, sides));
  return resolved({
    ...resolution.value,
    reads: [...resolution.value.reads, ...identifierReads(catalogue, sides)],
    plan: { ...plan, overlapBound, join: { identifier, vaults } },
  });
};
