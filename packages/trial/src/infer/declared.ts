/** Holds an inferred column to the type that its database declares. */
import { isNumberType, type DerivationRule } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import { INSTANT_TYPE, MAX_PLACES, type DatabaseType } from '@scs/ingest';
import type { Evidence, InferredColumn } from './inferred-column.ts';

/** A stored decimal is an integer of 64 bits, and a plan computes with nine places. */
const MAX_DECIMAL = { digits: 17, places: 9 };

/**
 * Chooses the decimal places. A proposal also binds later rows, so it follows the declared `scale`.
 * A trial has all rows, so it needs only the places observed.
 */
const placesOf = ({ written, isProposal }: Evidence, scale: number, observed: number): number => {
  const largest = Math.max(1, ...written.flatMap(({ cells }) => cells.map((cell) => Math.abs(Number(cell)) || 0)));
  const room = MAX_DECIMAL.digits - Math.ceil(Math.log10(largest + 1));
  return isProposal || observed === MAX_PLACES
    ? Math.max(observed, Math.min(scale, room, MAX_DECIMAL.places))
    : observed;
};

const asDeclaredNumber = (
  column: Evidence,
  inferred: InferredColumn,
  rule: Extract<DerivationRule, { kind: 'number' | 'listedNumbers' }>,
  { sqlType = 'numeric', scale = MAX_PLACES }: DatabaseType,
): InferredColumn => {
  const places = placesOf(column, scale, rule.places ?? 0);
  // A list of rounded numbers would miss the exact ones.
  const wasRounded = places > MAX_PLACES && inferred.notes.some(({ code }) => code === 'cells-rounded');
  const kept = wasRounded && rule.kind === 'listedNumbers' ? ({ kind: 'number', from: rule.from } as const) : rule;
  const rounding = scale > places ? [noteOf('cells-rounded', `is rounded to ${places} places`)] : [];
  return {
    ...inferred,
    rule: { ...kept, ...(places > 0 && { places }) },
    ...(places > 0 && { hints: {} }),
    ...((sqlType !== 'numeric' || places === 0) && { declared: { sqlType } }),
    notes: inferred.notes.flatMap((note) => (wasRounded && note.code === 'cells-rounded' ? rounding : note)),
  };
};

const asDeclaredTime = (column: Evidence, inferred: InferredColumn, timeZone: string): InferredColumn => {
  const hasInstants = column.written.some(({ type }) => type === INSTANT_TYPE);
  // Midnights count as days. They may be none on another clock, or in later rows.
  const needsTime = (column.isProposal && !inferred.hints?.period) || (hasInstants && timeZone !== 'UTC');
  return {
    ...inferred,
    ...(needsTime && { rule: { kind: 'timestamp', from: column.name } }),
    ...(hasInstants && { declared: { timeZone } }),
  };
};

const withType = (column: Evidence, inferred: InferredColumn, type: DatabaseType, timeZone: string): InferredColumn => {
  const { rule } = inferred;
  const { labels, sqlType, collation } = type;
  if (labels && column.inFiles.every((own) => own?.declared && !own.given?.values.length))
    return {
      rule: { kind: 'values', from: column.name, values: [...labels] },
      declared: { sqlType: 'enum' },
      notes: [],
    };
  if (rule?.kind === 'number' || rule?.kind === 'listedNumbers') {
    const isScaled = column.written.some(({ given }) => given.scale !== undefined);
    return isNumberType(type) && !isScaled ? asDeclaredNumber(column, inferred, rule, type) : inferred;
  }
  if (rule?.kind === 'values' || rule?.kind === 'text') {
    // Numbers that are kept as codes, and an enum with other labels, lose their order.
    const kept = labels || (isNumberType(type) && sqlType !== 'integer') ? 'other' : sqlType;
    return {
      ...inferred,
      // Inference has told apart spellings that this type holds equal.
      ...(sqlType === 'citext' && { hints: {} }),
      declared: { ...(kept && kept !== 'integer' && { sqlType: kept }), ...(collation && { collation }) },
    };
  }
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
  const notes: Note[] = [
    ...(agree ? [] : [TYPES_DIFFER]),
    ...(types.some((one) => one.hasNonFinite) ? [NOT_FINITE] : []),
  ];
  return { ...typed, notes: [...typed.notes, ...notes] };
};
