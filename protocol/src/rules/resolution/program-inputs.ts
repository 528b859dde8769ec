/**
 * Defines what a module sees of each record (rule S2): one integer per attribute, no finer than a
 * query could request. It sees a bucket's index instead of the raw value, and a date only in steps
 * of the shortest range that the catalogue allows.
 */
import { groupNames, type DerivationRule, type QueryAttribute } from '../../catalogue/catalogue.ts';
import type { PlanInput } from '../../plan/compute-plan.ts';
import { MAX_CELLS } from '../../plan/plan.ts';
import { predicateOf, type HashKeyOf } from './derivation.ts';
import { dayNumber } from '../../core/dates.ts';
import { all, refused, resolved, type Derived, type Resolved } from './outcome.ts';
import type { PlanWhere } from '../../plan/predicate.ts';

export const MAX_INPUT = 2_147_483_647;
const unfit = (attribute: string, why: string): Resolved<PlanInput> =>
  refused({ code: 'SpecInvalid', problem: `a program can't read ${attribute}: ${why}` });

/** Lists groups in the catalogue's order. For a boolean, false is 0 and true is 1. */
const groupsInOrder = (rule: DerivationRule): readonly string[] =>
  rule.kind === 'boolean' || rule.kind === 'nullableBoolean' ? ['false', 'true'] : groupNames(rule);

/**
 * Steps start with the task's range of days. The range must hold whole steps, because a partial
 * step would be too fine.
 */
const dayInput = (name: string, column: string, step: number, where: PlanWhere): Resolved<PlanInput> => {
  const bounds = where
    .flat()
    .flatMap((p) => (p.op === 'days' && p.column === column ? [dayNumber(p.from)!, dayNumber(p.until)!] : []));
  const [origin = 0] = bounds;
  if (bounds.every((day) => (day - origin) % step === 0)) return resolved({ kind: 'day', column, origin, step });
  return unfit(
    name,
    `it comes in steps of ${step} days, so make the range of days in where a multiple of ${step} long`,
  );
};
const numberInput = ({ name, measure }: QueryAttribute, { canonical, crosses }: Derived): Resolved<PlanInput> => {
  if (crosses) return unfit(name, `its values are of domain ${canonical.domain}`);
  if (!measure) return unfit(name, 'the catalogue declares no bounds for it');
  return resolved({
    kind: 'number',
    column: canonical.name,
    low: Math.max(measure.low, -MAX_INPUT),
    high: Math.min(measure.high, MAX_INPUT),
  });
};

export const inputOf = (derived: Derived, where: PlanWhere, keyOf: HashKeyOf): Resolved<PlanInput> => {
  const { attribute, canonical } = derived;
  if (!attribute)
    return canonical.type === 'date'
      ? dayInput(canonical.name, canonical.name, 1, where)
      : unfit(canonical.name, 'it has neither buckets nor bounds; name a query attribute');
  const { name, derivation, granularity } = attribute;
  if (derivation.kind === 'aggregate')
    return derivation.unit === 'day'
      ? dayInput(name, canonical.name, granularity.minimumDays ?? 1, where)
      : numberInput(attribute, derived);
  const names = groupsInOrder(derivation);
  if (names.length === 0) return unfit(name, derivation.kind === 'key' ? 'it is a key' : 'only SQL reads it');
  if (names.length > MAX_CELLS) return unfit(name, `it has more than ${MAX_CELLS} values`);
  const groups = all(names.map((group) => predicateOf(attribute, { attribute: name, in: [group] }, keyOf)));
  return groups.ok ? resolved({ kind: 'group', groups: [...groups.value] }) : groups;
};
