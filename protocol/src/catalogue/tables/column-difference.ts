/** Tells those who vote what columns make public, and what a repaired one does (rule G5). */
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
const valuesBeyond = (rule: DerivationRule | undefined, other: DerivationRule | undefined): readonly string[] => {
  const known = new Set(valuesOf(other));
  return valuesOf(rule).filter((value) => !known.has(value));
};

const commonBeyond = ({ common = [] }: QueryAttribute, other: QueryAttribute | undefined): readonly string[] =>
  common.filter((value) => !other?.common?.includes(value));

export const publishesValues = (column: QueryAttribute, old: QueryAttribute | undefined): boolean =>
  valuesBeyond(column.derivation, old?.derivation).length > 0 || commonBeyond(column, old).length > 0;

/** Whether each row that Vaults took under the old column has a value under the new one. */
export const staysFilled = ({ derivation: now }: QueryAttribute, old: QueryAttribute | undefined): boolean =>
  old?.nullable === false &&
  isServed(old) &&
  old.derivation.kind === now.kind &&
  old.derivation.from === now.from &&
  ('otherwise' in now || (!('otherwise' in old.derivation) && valuesBeyond(old.derivation, now).length === 0));

export const publishesRange = (column: QueryAttribute, old: QueryAttribute | undefined): boolean =>
  ![undefined, rangeOf(old?.derivation)].includes(rangeOf(column.derivation));

/**
 * Describes what has changed in a column. Each statement continues a sentence that begins with the
 * column's name.
 */
export const changesOfColumn = (column: QueryAttribute, before: QueryAttribute): string[] => {
  const { derivation: now } = column;
  const { derivation: old } = before;
  const gained = [...valuesBeyond(now, old), ...commonBeyond(column, before)];
  const lost = [...valuesBeyond(old, now), ...commonBeyond(before, column)];
  return [
    ...(gained.length > 0 ? [`also lists ${someOf(gained, MAX_NAMED_VALUES)}`] : []),
    ...(lost.length > 0 ? [`no longer lists ${someOf(lost, MAX_NAMED_VALUES)}`] : []),
    ...(now.kind === 'text' && old.kind !== 'text' ? ['becomes open text, so a question may name any value'] : []),
    ...(rangeOf(now) === rangeOf(old) ? [] : [`range: ${rangeOf(old) ?? 'none'} -> ${rangeOf(now) ?? 'none'}`]),
    ...(finestOf(column) === finestOf(before) ? [] : [`finest: ${finestOf(before)} -> ${finestOf(column)}`]),
    ...DECLARED_KEYS.filter((key) => column[key] !== before[key]).map(
      (key) => `${key}: ${before[key] ?? 'none'} -> ${column[key] ?? 'none'}`,
    ),
    ...(column.period === before.period ? [] : [`period: ${before.period ?? 'day'} -> ${column.period ?? 'day'}`]),
    ...(column.key === before.key ? [] : [column.key ? 'becomes a key' : 'is no longer a key']),
    ...(column.long === before.long ? [] : [column.long ? 'has long values' : 'no longer has long values']),
    ...(column.groupable && !before.groupable ? ['can be grouped by'] : []),
  ];
};
