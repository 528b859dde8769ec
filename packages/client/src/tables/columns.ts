/** Reads one line under `columns` or `fields`. Each function throws LineFault. */
import {
  ColumnDefinition,
  DECLARED_KEYS,
  columnPeriods,
  FieldDefinition,
  IdentifierDefinition,
  type DerivationRule,
  type IdentifierForm,
} from '@scs/protocol/catalogue';
import {
  columnNameOf,
  entriesOf,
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
const isTrue = (settings: Settings, key: string): boolean | undefined => {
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
  kind: wordOf(kind, 'identifier', ['email', 'phone', 'code']),
  ...optional(settings, 'normalization', (item) => wordOf(item, 'normalization', ['uid2', 'google', 'meta'])),
});

export const readColumn = (name: string, item: Item): ColumnDefinition | IdentifierDefinition => {
  const settings = settingsOf(item);
  const common = { name: columnNameOf(name, item), ...optional(settings, 'description', descriptionOf) };
  const identifier = settings.get('identifier');
  if (identifier) {
    refuseOthers(settings, ['identifier', 'normalization', 'joins', 'description']);
    const joins = optional(settings, 'joins', (list) => namesOf(list, 'joins: [retail.purchase]'));
    return within(IdentifierDefinition, { ...common, form: identifierFormOf(identifier, settings), ...joins }, item);
  }
  const { from = common.name } = optional(settings, 'from', (field) => columnNameOf(textOf(field, 'from: age'), field));
  for (const [key, read] of Object.entries(READERS)) {
    const given = settings.get(key);
    if (!given) continue;
    const { rule, keys } = read(given, settings, from);
    refuseOthers(settings, [
      key,
      ...keys,
      ...DECLARED_KEYS.filter((one) => settings.has(one)),
      'nullable',
      'from',
      'description',
    ]);
    const finest = settings.get('finest');
    const column = {
      ...common,
      derivation: rule,
      ...(finest && { granularity: granularityOf(finest, rule) }),
      ...(isTrue(settings, 'groupable') === false && { groupable: false }),
      ...(isTrue(settings, 'nullable') === false && { nullable: false }),
      ...optional(settings, 'sqlType', (type) => textOf(type, 'sqlType: enum')),
      ...optional(settings, 'collation', (locale) => textOf(locale, 'collation: en_US')),
      ...optional(settings, 'timeZone', timeZoneOf),
      ...optional(settings, 'common', textsOf),
      ...optional(settings, 'period', (period) => wordOf(period, 'period', columnPeriods)),
      ...(isTrue(settings, 'key') && { key: true }),
      ...(isTrue(settings, 'long') && { long: true }),
      ...optional(settings, 'measure', measureOf),
      ...optional(settings, 'unit', (unit) => textOf(unit, 'unit: mg/dl')),
    };
    return within(ColumnDefinition, column, item);
  }
  throw new LineFault(
    item,
    `say what it holds with one of ${Object.keys(READERS).toReversed().join(', ')} and identifier, as in { type: integer }`,
  );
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
    ...(isTrue(settings, 'directlyQueryable') && { directlyQueryable: true }),
  };
  return within(FieldDefinition, field, item);
};
