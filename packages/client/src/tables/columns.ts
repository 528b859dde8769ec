/**
 * Reads one line under `columns` or `fields` of a table file, such as `age: { type: integer }`. A
 * field is a stored value, and a column is derived from a field for queries.
 *
 * Each function throws LineFault. A text such as 'from: age' that is passed to a reader is the
 * example in its error message. `within` validates a value against a schema.
 */
import {
  ColumnDefinition,
  DECLARED_KEYS,
  columnPeriods,
  FieldDefinition,
  IdentifierDefinition,
  identifierKinds,
  type DerivationRule,
  type IdentifierForm,
} from '@scs/protocol/catalogue';
import {
  columnNameOf,
  entriesOf,
  heaviestOf,
  integerOf,
  itemsOf,
  LineFault,
  namesOf,
  optional,
  textOf,
  unknownKeys,
  within,
  wordOf,
  type Item,
} from './items.ts';
import { PERIOD_DAYS, placesOf, READERS, textsOf, typeOf, type Settings } from './rules.ts';

/** A bare type and a bare list are short for `{ type: ... }` and `{ values: ... }`. */
const settingsOf = (item: Item): Settings =>
  item.kind === 'map' ? item.entries : new Map([[item.kind === 'list' ? 'values' : 'type', item]]);

const refuseOthers = (settings: Settings, known: readonly string[]): void => {
  const [first, ...others] = unknownKeys(settings, known);
  if (first) throw new LineFault(first, [first, ...others].map(({ message }) => message).join('\n  '));
};

export const descriptionOf = (item: Item): string => textOf(item, 'description: Age in years.').trim();
const flagOf = (settings: Settings, key: string): boolean | undefined => {
  const item = settings.get(key);
  return item && wordOf(item, key, ['true', 'false']) === 'true';
};

const granularityOf = (item: Item, rule: DerivationRule): ColumnDefinition['granularity'] => {
  if (rule.kind !== 'aggregate' && rule.kind !== 'timestamp')
    return { minimumBuckets: integerOf(item, 'finest: 2, so that a condition names two values or more') };
  const example = `finest: 14 for days, or one of ${[...PERIOD_DAYS.keys()].join(', ')}`;
  return { minimumDays: PERIOD_DAYS.get(textOf(item, example)) ?? integerOf(item, example) };
};

const timeZoneOf = (item: Item): string => {
  const timeZone = textOf(item, 'timeZone: America/New_York');
  try {
    new Date(0).toLocaleString('en', { timeZone });
    return timeZone;
  } catch {
    throw new LineFault(item, `there is no time zone ${timeZone}; write it as America/New_York`);
  }
};

const MEASURE = 'measure: { low: 0, high: 20000, grid: [0, 500, 20000] }';
const measureOf = (item: Item): object => {
  const settings = entriesOf(item, MEASURE);
  refuseOthers(settings, ['low', 'high', 'grid']);
  const integer = (one: Item = item): number => integerOf(one, MEASURE);
  return {
    low: integer(settings.get('low')),
    high: integer(settings.get('high')),
    ...optional(settings, 'grid', (grid) => itemsOf(grid, MEASURE).map((one) => integer(one))),
  };
};

const identifierFormOf = (kind: Item, settings: Settings): IdentifierForm => ({
  kind: wordOf(kind, 'identifier', identifierKinds),
  ...optional(settings, 'normalization', (item) => wordOf(item, 'normalization', ['uid2', 'google', 'meta'])),
});

/** Reads a column's optional settings. A flag is stored only if it differs from its default. */
const columnOptions = (settings: Settings, rule: DerivationRule): object => {
  const finest = settings.get('finest');
  return {
    ...(finest && { granularity: granularityOf(finest, rule) }),
    ...(flagOf(settings, 'groupable') === false && { groupable: false }),
    ...(flagOf(settings, 'nullable') === false && { nullable: false }),
    ...optional(settings, 'sqlType', (type) => textOf(type, 'sqlType: enum')),
    ...optional(settings, 'collation', (locale) => textOf(locale, 'collation: en_US')),
    ...optional(settings, 'timeZone', timeZoneOf),
    ...optional(settings, 'common', textsOf),
    ...optional(settings, 'period', (period) => wordOf(period, 'period', columnPeriods)),
    ...(flagOf(settings, 'key') && { key: true }),
    ...(flagOf(settings, 'long') && { long: true }),
    ...optional(settings, 'heaviest', heaviestOf),
    ...optional(settings, 'measure', measureOf),
    ...optional(settings, 'unit', (unit) => textOf(unit, 'unit: mg/dl')),
  };
};

/** Reads how a column follows from the field `from`, and refuses settings that its kind lacks. */
const derivationOf = (item: Item, settings: Settings, from: string): DerivationRule => {
  for (const [kind, read] of Object.entries(READERS)) {
    const given = settings.get(kind);
    if (!given) continue;
    const { rule, keys } = read(given, settings, from);
    const declared = DECLARED_KEYS.filter((key) => settings.has(key));
    refuseOthers(settings, [kind, ...keys, ...declared, 'nullable', 'from', 'description']);
    return rule;
  }
  const kinds = Object.keys(READERS).toReversed().join(', ');
  throw new LineFault(item, `say what it holds with one of ${kinds} and identifier, as in { type: integer }`);
};

export const readColumn = (name: string, item: Item): ColumnDefinition | IdentifierDefinition => {
  const settings = settingsOf(item);
  const common = { name: columnNameOf(name, item), ...optional(settings, 'description', descriptionOf) };
  const identifier = settings.get('identifier');
  if (identifier) {
    refuseOthers(settings, ['identifier', 'normalization', 'joins', 'description']);
    const joins = optional(settings, 'joins', (list) => namesOf(list, 'joins: [retail.purchase]'));
    return within(IdentifierDefinition, { ...common, form: identifierFormOf(identifier, settings), ...joins }, item);
  }
  const fromItem = settings.get('from');
  const from = fromItem ? columnNameOf(textOf(fromItem, 'from: age'), fromItem) : common.name;
  const derivation = derivationOf(item, settings, from);
  return within(ColumnDefinition, { ...common, derivation, ...columnOptions(settings, derivation) }, item);
};

export const readField = (name: string, item: Item): FieldDefinition => {
  const settings = settingsOf(item);
  const common = { name: columnNameOf(name, item), ...optional(settings, 'description', descriptionOf) };
  const identifier = settings.get('identifier');
  if (identifier) {
    refuseOthers(settings, ['identifier', 'normalization', 'description']);
    return within(
      FieldDefinition,
      { ...common, type: 'identifier', identifier: identifierFormOf(identifier, settings) },
      item,
    );
  }
  const type = typeOf(settings.get('type') ?? item);
  refuseOthers(settings, ['type', ...(type === 'decimal' ? ['places'] : []), 'directlyQueryable', 'description']);
  const field = {
    ...common,
    type: type === 'text' || type === 'key' ? 'string' : type,
    ...(type === 'decimal' && { places: placesOf(settings, item) }),
    ...(flagOf(settings, 'directlyQueryable') && { directlyQueryable: true }),
  };
  return within(FieldDefinition, field, item);
};
