/** Tells those who vote what columns make public, and how a column changes (rule G5). */
import { someOf } from '../../core/lists.ts';
import { groupNames, isServed, type DerivationRule, type QueryAttribute } from '../catalogue.ts';
import { DECLARED_KEYS } from '../declared-type.ts';

const MAX_NAMED_VALUES = 10;

const valuesOf = (rule: DerivationRule | undefined): readonly string[] => {
  if (rule?.kind === 'bucket')
    return [...new Set([...groupNames(rule), ...rule.buckets.flatMap(({ values }) => values)])];
  return rule && 'values' in rule ? rule.values : [];
};
const rangeOf = (rule: DerivationRule | undefined): string | undefined =>
  rule?.kind === 'number' && rule.range ? `${rule.range.low} to ${rule.range.high}` : undefined;
const finestOf = ({ granularity: { minimumDays, minimumBuckets } }: QueryAttribute): string => {
  if (minimumDays !== undefined) return `${minimumDays} days`;
  return minimumBuckets === undefined ? 'no limit' : `${minimumBuckets} values`;
};

/** The values that `rule` lists and `other` does not. */
const valuesOnlyIn = (rule: DerivationRule | undefined, other: DerivationRule | undefined): readonly string[] => {
  const known = new Set(valuesOf(other));
  return valuesOf(rule).filter((value) => !known.has(value));
};

const commonValuesOnlyIn = ({ common = [] }: QueryAttribute, other: QueryAttribute | undefined): readonly string[] =>
  common.filter((value) => !other?.common?.includes(value));

export const publishesValues = (column: QueryAttribute, old: QueryAttribute | undefined): boolean =>
  valuesOnlyIn(column.derivation, old?.derivation).length > 0 || commonValuesOnlyIn(column, old).length > 0;

/** Whether each row that Vaults took under the old column has a value under the new one. */
export const staysFilled = ({ derivation: rule }: QueryAttribute, old: QueryAttribute | undefined): boolean => {
  if (!old || old.nullable !== false || !isServed(old)) return false;
  const oldRule = old.derivation;
  const readsAlike = oldRule.kind === rule.kind && oldRule.from === rule.from;
  if (!readsAlike) return false;
  // `otherwise` gives a value to each row whose own value is not listed.
  if ('otherwise' in rule) return true;
  if ('otherwise' in oldRule) return false;
  return valuesOnlyIn(oldRule, rule).length === 0;
};

export const publishesRange = (column: QueryAttribute, old: QueryAttribute | undefined): boolean => {
  const range = rangeOf(column.derivation);
  return range !== undefined && range !== rangeOf(old?.derivation);
};

/**
 * Describes what has changed in a column. Each statement continues a sentence that begins with the
 * column's name.
 */
export const changesOfColumn = (column: QueryAttribute, old: QueryAttribute): string[] => {
  const rule = column.derivation;
  const oldRule = old.derivation;
  const changes: string[] = [];

  const gained = [...valuesOnlyIn(rule, oldRule), ...commonValuesOnlyIn(column, old)];
  const lost = [...valuesOnlyIn(oldRule, rule), ...commonValuesOnlyIn(old, column)];
  if (gained.length > 0) changes.push(`also lists ${someOf(gained, MAX_NAMED_VALUES)}`);
  if (lost.length > 0) changes.push(`no longer lists ${someOf(lost, MAX_NAMED_VALUES)}`);
  if (rule.kind === 'text' && oldRule.kind !== 'text')
    changes.push('becomes open text, so a question may name any value');

  if (rangeOf(rule) !== rangeOf(oldRule))
    changes.push(`range: ${rangeOf(oldRule) ?? 'none'} -> ${rangeOf(rule) ?? 'none'}`);
  if (finestOf(column) !== finestOf(old)) changes.push(`finest: ${finestOf(old)} -> ${finestOf(column)}`);
  for (const key of [...DECLARED_KEYS, 'heaviest'] as const)
    if (column[key] !== old[key]) changes.push(`${key}: ${old[key] ?? 'none'} -> ${column[key] ?? 'none'}`);
  if (column.period !== old.period) changes.push(`period: ${old.period ?? 'day'} -> ${column.period ?? 'day'}`);

  if (column.key !== old.key) changes.push(column.key ? 'becomes a key' : 'is no longer a key');
  if (column.long !== old.long) changes.push(column.long ? 'has long values' : 'no longer has long values');
  if (column.groupable && !old.groupable) changes.push('can be grouped by');
  return changes;
};
