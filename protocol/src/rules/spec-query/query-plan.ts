/** Resolves `spec.query` into a plan: its conditions, grouping and measures (rules S2 to S8). */
import type { Catalogue } from '../../catalogue/catalogue.ts';
import type { OwnAttributesOf } from '../../catalogue/own-attributes.ts';
import { parseEpsilon } from '../../core/amounts.ts';
import type { Policy } from '../../governance/policy.ts';
import { rhoOfParts } from '../../plan/output-noise.ts';
import type { PlanMeasure, QueryPlan } from '../../plan/plan.ts';
import type { Query, TaskTerms } from '../../resources/task.ts';
import { groupOf } from '../resolution/derivation.ts';
import { measureOf, measuresRejection } from '../resolution/measures.ts';
import { all, refused, resolved, type Derived, type Resolved } from '../resolution/outcome.ts';
import {
  cutRejection,
  derive,
  resolutionOf,
  resolveWhere,
  semanticsOf,
  type Resolution,
  type Semantics,
} from '../resolution/semantics.ts';

const resolveMeasures = (
  semantics: Semantics,
  { domain, measures = [] }: Query,
): Resolved<{ measures: readonly PlanMeasure[]; used: readonly Derived[] }> => {
  const used = all(measures.map(({ attribute }) => derive(semantics, domain, attribute)));
  if (!used.ok) return used;
  const found = all(measures.map((measure, i) => measureOf(used.value[i]!, measure)));
  return found.ok ? resolved({ measures: found.value, used: used.value }) : found;
};

const resolveGroup = (
  semantics: Semantics,
  query: Query,
): Resolved<{ group: QueryPlan['group']; used: readonly Derived[] }> => {
  if (query.groupBy === undefined) return resolved({ group: { cells: [{ label: 'all' }] }, used: [] });
  const derived = derive(semantics, query.domain, query.groupBy);
  if (!derived.ok) return derived;
  const { attribute } = derived.value;
  const group = attribute
    ? groupOf(attribute)
    : refused<QueryPlan['group']>({ code: 'NotGroupable', attribute: query.groupBy });
  return group.ok ? resolved({ group: group.value, used: [derived.value] }) : group;
};

/**
 * Resolves a query that has passed `specProblem`. `epoch` is the epoch of admission, and `own`
 * returns the Vaults' own attributes. A subject counts in at most `cellsPerSubject` cells, one by
 * default; the slice keeps the first ones (rule S8).
 */
export const resolveQuery = (
  terms: TaskTerms,
  catalogue: Catalogue,
  policy: Policy,
  epoch: number,
  own: OwnAttributesOf = () => undefined,
): Resolved<Resolution<QueryPlan>> => {
  const query = terms.query!;
  const semantics = semanticsOf(catalogue, epoch, own);
  const where = resolveWhere(semantics, query);
  if (!where.ok) return where;
  const group = resolveGroup(semantics, query);
  if (!group.ok) return group;
  const measured = resolveMeasures(semantics, query);
  if (!measured.ok) return measured;
  const measures = [...measured.value.measures];
  const budget = { epsilon: parseEpsilon(terms.privacy.epsilon), ...(measures.length > 0 && { measures }) };
  const used = [...where.value.used, ...group.value.used, ...measured.value.used];
  const resolution = resolutionOf(terms, semantics, policy, used, {
    kind: 'query',
    domain: query.domain,
    where: [...where.value.where],
    group: group.value.group,
    ...budget,
    ...(query.audience && { audience: { expiresSeconds: query.audience.expiresSeconds } }),
    cellsPerSubject: Math.min(query.cellsPerSubject ?? 1, group.value.group.cells.length),
    microRho: rhoOfParts(budget),
  });
  if (!resolution.ok) return resolution;
  const rejection =
    cutRejection(where.value.used, group.value.used[0]) ??
    measuresRejection(resolution.value.plan, query.measures ?? []);
  return rejection ? refused(rejection) : resolution;
};
