/**
 * Corrects an inferred column by the type that its database declares. Inference sees only values,
 * so it would take a numeric(10,2) that happens to hold whole numbers for an integer.
 */
import { isNumberType, type DerivationRule } from '@scs/protocol/catalogue';
import { noteOf } from '@scs/protocol/core';
import { INSTANT_TYPE, MAX_PLACES, type DatabaseType } from '@scs/ingest';
import type { Evidence, InferredColumn } from './inferred-column.ts';

/** A stored decimal is an integer of 64 bits, and a plan computes with nine places. */
const MAX_DECIMAL = { digits: 17, places: 9 };

/**
 * Chooses the decimal places. A proposal (`table new`) must also fit future rows, so it follows the
 * declared `scale`. A trial (`try`) has all rows, so it needs only the `observed` places.
 */
const placesOf = ({ written, isProposal }: Evidence, scale: number, observed: number): number => {
  // Inference observes at most MAX_PLACES, so at that limit the values may have more.
  if (!isProposal && observed !== MAX_PLACES) return observed;
  const magnitudes = written.flatMap(({ cells }) => cells.map((cell) => Math.abs(Number(cell)) || 0));
  const wholeDigits = Math.ceil(Math.log10(Math.max(1, ...magnitudes) + 1));
  return Math.max(observed, Math.min(scale, MAX_DECIMAL.digits - wholeDigits, MAX_DECIMAL.places));
};

const asDeclaredNumber = (
  column: Evidence,
  inferred: InferredColumn,
  rule: Extract<DerivationRule, { kind: 'number' | 'listedNumbers' }>,
  { sqlType = 'numeric', scale = MAX_PLACES }: DatabaseType,
): InferredColumn => {
  const places = placesOf(column, scale, rule.places ?? 0);
  let numberRule = rule;
  let { notes } = inferred;
  const wasRoundedTooFar = places > MAX_PLACES && notes.some(({ code }) => code === 'cells-rounded');
  if (wasRoundedTooFar) {
    // A list of rounded numbers would miss the exact ones.
    if (rule.kind === 'listedNumbers') numberRule = { kind: 'number', from: rule.from };
    const remainingRounding = scale > places ? [noteOf('cells-rounded', `is rounded to ${places} places`)] : [];
    notes = notes.flatMap((note) => (note.code === 'cells-rounded' ? remainingRounding : note));
  }
  if (places === 0) return { ...inferred, rule: numberRule, declared: { sqlType }, notes };
  const decimal: InferredColumn = { ...inferred, rule: { ...numberRule, places }, hints: {}, notes };
  // Decimal places already imply the type numeric, so only another type must be declared.
  return sqlType === 'numeric' ? decimal : { ...decimal, declared: { sqlType } };
};

/**
 * Returns the type to declare for a column that is stored as text. An enum (a type with `labels`)
 * and most number types become 'other', because their texts don't sort as their values do.
 */
const sqlTypeOfText = (type: DatabaseType): string | undefined => {
  if (type.labels) return 'other';
  if (type.sqlType === 'integer') return undefined;
  return isNumberType(type) ? 'other' : type.sqlType;
};

/** Adds the database's type and collation to a column that is stored as text. */
const asDeclaredText = (inferred: InferredColumn, type: DatabaseType): InferredColumn => {
  const { collation } = type;
  const sqlType = sqlTypeOfText(type);
  const declared = { ...(sqlType && { sqlType }), ...(collation && { collation }) };
  // Inference has told apart spellings that citext holds equal, so its hints don't apply.
  return type.sqlType === 'citext' ? { ...inferred, hints: {}, declared } : { ...inferred, declared };
};

const asDeclaredTime = (column: Evidence, inferred: InferredColumn, timeZone: string): InferredColumn => {
  const hasInstants = column.written.some(({ type }) => type === INSTANT_TYPE);
  // Inference reads a column as days (the rule `aggregate`) if all its times are midnight. But
  // future rows may have other times, and midnight in UTC is not midnight in another zone.
  const laterRowsMayDiffer = column.isProposal && !inferred.hints?.period;
  const needsTime = laterRowsMayDiffer || (hasInstants && timeZone !== 'UTC');
  return {
    ...inferred,
    ...(needsTime && { rule: { kind: 'timestamp', from: column.name } }),
    ...(hasInstants && { declared: { timeZone } }),
  };
};

const withType = (column: Evidence, inferred: InferredColumn, type: DatabaseType, timeZone: string): InferredColumn => {
  const { rule } = inferred;
  const { labels } = type;
  // An enum's labels are its list, unless a plain file or a mapping may bring other values.
  if (labels && column.inFiles.every((source) => source?.declared && !source.given?.values.length))
    return {
      rule: { kind: 'values', from: column.name, values: [...labels] },
      declared: { sqlType: 'enum' },
      notes: [],
    };
  if (rule?.kind === 'number' || rule?.kind === 'listedNumbers') {
    const isScaled = column.written.some(({ given }) => given.scale !== undefined);
    return isNumberType(type) && !isScaled ? asDeclaredNumber(column, inferred, rule, type) : inferred;
  }
  if (rule?.kind === 'values' || rule?.kind === 'text') return asDeclaredText(inferred, type);
  const hasTimes = column.written.some((own) => own.type.startsWith('TIMESTAMP'));
  return hasTimes && (rule?.kind === 'timestamp' || rule?.kind === 'aggregate')
    ? asDeclaredTime(column, inferred, timeZone)
    : inferred;
};

const NOT_FINITE = noteOf(
  'infinity-as-null',
  'has NaN or infinity, which is read as NULL and so meets no comparison and joins no sum',
);
const TYPES_DIFFER = noteOf(
  'types-differ',
  'has different types in the databases, and none of them applies; cast it in a view',
);

/** Applies the declared type, if all databases agree on it. */
export const asDeclared = (column: Evidence, inferred: InferredColumn, timeZone = 'UTC'): InferredColumn => {
  const types = column.inFiles.flatMap((own) => own?.declared ?? []);
  const [widest] = types.toSorted((a, b) => (b.scale ?? MAX_PLACES) - (a.scale ?? MAX_PLACES));
  if (!widest) return inferred;
  const agree = types.every(
    ({ sqlType, labels }) => sqlType === widest.sqlType && labels?.join() === widest.labels?.join(),
  );
  const typed = agree ? withType(column, inferred, widest, timeZone) : inferred;
  const notes = [...typed.notes];
  if (!agree) notes.push(TYPES_DIFFER);
  if (types.some(({ hasNonFinite }) => hasNonFinite)) notes.push(NOT_FINITE);
  return { ...typed, notes };
};
