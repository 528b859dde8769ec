/**
 * The semantic catalogue is the group's shared schema (rules S1, S2, S4, S8). The genesis holds the
 * first catalogue, and a catalogue's digest is its semantic version. It has three layers:
 * - A domain is a table, or a family of tables that inherit its attributes.
 * - A canonical attribute is a field that Vaults store.
 * - A query attribute is a column that tasks may ask about. It derives from a field by a rule.
 *
 * A subject is a person. A slice is the enclave that runs a task on one Vault's records.
 */
import * as z from 'zod';
import { DeclaredType } from './declared-type.ts';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest, type Digest } from '../core/encoding/hash.ts';
import { Heaviest } from './heaviest.ts';
import { NumberText, Places } from './numbers.ts';

const tableName = z
  .string()
  .regex(/^[a-z][a-z0-9_]*(\.[a-z][a-z0-9_]*)*$/)
  .max(100);
/**
 * The letters allowed in names. They are fixed ranges of code points, so that masters agree
 * whatever version of Unicode they know.
 */
export const LETTERS = 'a-z\u00c0-\u1fff\u2c00-\u2dff\u3005-\ud7ff\uf900-\ufdcf\uff66-\uffdc\u{10000}-\u{3ffff}';
const WORD = `[${LETTERS}][${LETTERS}0-9_]*`;
const name = z
  .string()
  .regex(new RegExp(`^${WORD}(\\.${WORD})*$`, 'u'))
  .max(100);
export const attributeStates = ['proposed', 'registered', 'active', 'deprecated', 'retired', 'superseded'] as const;
const state = z.enum(attributeStates);

export const KeyColumns = z.array(name).min(1).max(8);
/** Limits a link's `maxMatches`. Each match needs its own columns, and a scan has only 64. */
export const MAX_MATCHES = 16;
/** A foreign key. Its columns meet the key of `table`, in order (docs/design/imports.md, "Linked tables"). */
const Link = z.strictObject({
  columns: KeyColumns,
  table: tableName,
  /** A row belongs to the person of the row that this link leads to. */
  owner: z.literal(true).exactOptional(),
  /**
   * For a table without people: the most rows that link to the same row of `table`. With this
   * limit, a join can follow the link backwards.
   */
  maxMatches: z.int().min(1).max(MAX_MATCHES).exactOptional(),
});
export type Link = z.infer<typeof Link>;

/** A Vault leaves out a person with more records. */
export const MAX_ROW_LIMIT = 100_000;
export const Domain = z.strictObject({
  name: tableName,
  /** The parent domain; the global domain has none (S4). */
  parent: tableName.optional(),
  /**
   * The maximum number of Vaults that hold one subject of the domain. Privacy limits are divided by
   * it, and no further Vault can join (B1).
   */
  overlapBound: z.int().min(1).max(1000),
  /**
   * No slice relies on `one-per-subject` (docs/design/governance.md, "Table definitions"). Rows without people count as
   * disclosed.
   */
  rows: z.enum(['one-per-subject', 'without-people']).exactOptional(),
  /**
   * The most rows of one subject that an answer counts. Vaults may store more rows, and no slice
   * reads this setting.
   */
  maxRows: z.int().min(2).max(MAX_ROW_LIMIT).exactOptional(),
  /** The most of its rows that the heaviest 1 % of people hold, in percent. */
  heaviest: Heaviest.exactOptional(),
  /** The table's own name for the person's column, such as patient_id. */
  subject: name.exactOptional(),
  /** No two subjects of a Vault should share a value of these identifiers. No slice relies on that. */
  unshared: z.array(name).min(1).max(8).exactOptional(),
  /** The primary key, which should be unique within a Vault. No slice relies on that. */
  key: KeyColumns.exactOptional(),
  links: z.array(Link).min(1).max(32).exactOptional(),
  /** Governance lets a plan read these domains of a Vault together with this one (S4). */
  joins: z.array(tableName).min(1).max(32).exactOptional(),
  description: z.string().max(500),
});
/** A `code` is compared as written. A `hash` is a code whose hashes and UUIDs have one form in any spelling. */
export const identifierKinds = ['email', 'phone', 'hash', 'code'] as const;
/** The published rules by which an address or a number is spelled before it is hashed. */
export const normalizations = ['uid2', 'google', 'meta'] as const;
export const IdentifierForm = z.strictObject({
  kind: z.enum(identifierKinds),
  /** Absent means `uid2`. */
  normalization: z.enum(normalizations).exactOptional(),
});
export type IdentifierForm = z.infer<typeof IdentifierForm>;
/** Governance lets an identifier match people across these two domains (S4). */
export const JoinApproval = z.strictObject({ domains: z.array(tableName).length(2), why: z.string().min(1).max(500) });
/** Enough for every pair among 32 tables. */
export const MAX_JOIN_APPROVALS = 496;
/**
 * A Vault stores the last three as integers:
 *
 *   decimal     the number times 10^places
 *   boolean     0 or 1
 *   timestamp   microseconds since 1970-01-01 00:00, on the clock that also gives a date its day
 */
export const attributeTypes = ['string', 'integer', 'date', 'identifier', 'decimal', 'boolean', 'timestamp'] as const;
export const CanonicalAttribute = z.strictObject({
  name,
  domain: tableName,
  type: z.enum(attributeTypes),
  places: Places.exactOptional(),
  /** Its short name in the table's file, which is also its column's name in imported files. */
  field: name.exactOptional(),
  identifier: IdentifierForm.exactOptional(),
  /** An identifier with this list belongs to these domains, and not to all below its own. */
  tables: z.array(tableName).max(200).exactOptional(),
  /** These domains had the identifier. Their Vaults keep its column, and no new join uses it. */
  formerTables: z.array(tableName).min(1).max(200).exactOptional(),
  joins: z.array(JoinApproval).min(1).max(MAX_JOIN_APPROVALS).exactOptional(),
  state,
  directlyQueryable: z.boolean(),
  successor: name.optional(),
  description: z.string().max(500),
});
/** This is larger than any realistic total, and far below the largest safe integer. */
export const MAX_NUMBER = 1_000_000_000_000;
export const MAX_LISTED_VALUES = 5000;
/**
 * How a query attribute derives from canonical ones, and how fine a predicate on it may be (S2).
 */
export const DerivationRule = z.discriminatedUnion('kind', [
  /** A finite list of groups. A raw value that no group lists falls into `otherwise`, if given. */
  z.strictObject({
    kind: z.literal('bucket'),
    from: name,
    buckets: z
      .array(z.strictObject({ name: z.string().min(1).max(64), values: z.array(z.string().max(128)).max(500) }))
      .min(1)
      .max(100),
    otherwise: z.string().min(1).max(64).optional(),
  }),
  /** True for the listed values, and false for all others, including a missing value. */
  z.strictObject({ kind: z.literal('boolean'), from: name, values: z.array(z.string().max(128)).min(1).max(500) }),
  /**
   * Bands of an integer. Each runs from its bound to the next one. A missing value is in no band.
   */
  z.strictObject({
    kind: z.literal('threshold'),
    from: name,
    /** Band below the first bound. */
    below: z.string().min(1).max(64),
    bands: z
      .array(z.strictObject({ name: z.string().min(1).max(64), atLeast: z.int().min(-MAX_NUMBER).max(MAX_NUMBER) }))
      .min(1)
      .max(32),
  }),
  /**
   * Groups "0" to "n-1", chosen by a hash with a new key each epoch. No list of values is needed or
   * revealed.
   */
  z.strictObject({ kind: z.literal('hash'), from: name, groups: z.int().min(2).max(100) }),
  /**
   * A date, used in ranges of at least `granularity.minimumDays` days, or a number that is totalled
   * per subject (`measure`).
   */
  z.strictObject({ kind: z.literal('aggregate'), from: name, unit: z.enum(['day', 'number']) }),
  /** The listed values as they are. Any other value, and a missing one, is `otherwise` or NULL. */
  z.strictObject({
    kind: z.literal('values'),
    from: name,
    values: z.array(z.string().max(64)).min(1).max(MAX_LISTED_VALUES),
    otherwise: z.string().min(1).max(64).optional(),
  }),
  /**
   * Tells apart things of one subject, such as baskets. SQL only groups by it, joins on it and
   * counts it.
   */
  z.strictObject({ kind: z.literal('key'), from: name }),
  /** An integer, or with `places` a decimal. A value outside the range is clamped when read. */
  z.strictObject({
    kind: z.literal('number'),
    from: name,
    places: Places.exactOptional(),
    range: z.strictObject({ low: NumberText, high: NumberText }).exactOptional(),
  }),
  /** The listed numbers as they are. Any other value, and a missing one, is NULL. */
  z.strictObject({
    kind: z.literal('listedNumbers'),
    from: name,
    places: Places.exactOptional(),
    values: z.array(NumberText).min(1).max(MAX_LISTED_VALUES),
  }),
  /** True, false, or NULL for a missing value. */
  z.strictObject({ kind: z.literal('nullableBoolean'), from: name }),
  /** With `granularity.minimumDays`, its cells and constants are limited as a date's are. */
  z.strictObject({ kind: z.literal('timestamp'), from: name }),
  /** A text whose values nobody lists. Its cells are values that the statement names. */
  z.strictObject({ kind: z.literal('text'), from: name }),
]);
export type DerivationRule = z.infer<typeof DerivationRule>;

/**
 * The groups that a rule sorts values into, in the catalogue's order. A rule without a list has
 * none.
 */
export const groupNames = (rule: DerivationRule): readonly string[] => {
  switch (rule.kind) {
    case 'bucket':
      return [...rule.buckets.map((bucket) => bucket.name), ...(rule.otherwise === undefined ? [] : [rule.otherwise])];
    case 'values':
      return rule.otherwise === undefined || rule.values.includes(rule.otherwise)
        ? rule.values
        : [...rule.values, rule.otherwise];
    case 'listedNumbers':
      return rule.values;
    case 'boolean':
    case 'nullableBoolean':
      return ['true', 'false'];
    case 'threshold':
      return [rule.below, ...rule.bands.map((band) => band.name)];
    case 'hash':
      return Array.from({ length: rule.groups }, (_, group) => String(group));
    case 'aggregate':
    case 'key':
    case 'number':
    case 'timestamp':
    case 'text':
      return [];
  }
};

/** Whether an attribute with this rule may be `groupable`. */
export const canBeGroupable = ({ kind }: DerivationRule): boolean =>
  ['bucket', 'boolean', 'values', 'listedNumbers', 'nullableBoolean', 'text'].includes(kind);

/** Whether the rule came with table files, in version 5 of the protocol. */
export const isTableRule = ({ kind }: DerivationRule): boolean =>
  ['number', 'listedNumbers', 'nullableBoolean', 'timestamp', 'text'].includes(kind);

/**
 * The bounds of a subject's total (B7) and the possible values of quantiles (S8). They are public
 * and never taken from the data.
 */
export const MeasureBounds = z
  .strictObject({
    /** Smaller totals are clipped to this value. */
    low: z.int().min(-MAX_NUMBER).max(0),
    /** Larger totals are clipped to this value. */
    high: z.int().min(0).max(MAX_NUMBER),
    /**
     * The possible values of a quantile, ascending. Without a grid, quantiles are not available.
     */
    grid: z.array(z.int().min(-MAX_NUMBER).max(MAX_NUMBER)).min(2).max(64).optional(),
  })
  .refine(({ low, high }) => low < high, 'low must be below high')
  .refine(({ grid = [] }) => grid.every((value, i) => i === 0 || value > grid[i - 1]!), 'grid must ascend');
/**
 * Limits a column's `common` values. Each becomes a result's cell, and is in a plan three times.
 */
export const MAX_COMMON_VALUES = 250;
export const columnPeriods = ['week', 'month', 'quarter', 'year'] as const;
export const QueryAttribute = z.strictObject({
  name,
  domain: tableName,
  /** Another attribute had the name first, so the log knows this one as `DOMAIN.NAME`. */
  qualified: z.literal(true).exactOptional(),
  state,
  derivation: DerivationRule,
  granularity: z.strictObject({
    minimumDays: z.int().min(1).max(3660).optional(),
    minimumBuckets: z.int().min(1).max(100).optional(),
  }),
  groupable: z.boolean(),
  /** Vaults refuse a row in which it would be NULL. Neither privacy nor cost may rely on that. */
  nullable: z.literal(false).exactOptional(),
  ...DeclaredType.shape,
  // Only planners read the next five hints, so privacy does not depend on them.
  /** The values of a free text that are cells without a search. The commonest comes first. */
  common: z.array(z.string().min(1).max(64)).min(1).max(MAX_COMMON_VALUES).exactOptional(),
  /** A date stands for its period, and SQL sees that period's first day. */
  period: z.enum(columnPeriods).exactOptional(),
  /** Each value of this free text or integer belongs to one person, as an invoice's number does. */
  key: z.literal(true).exactOptional(),
  /** Some values of this free text are longer than the part that SQL sees. */
  long: z.literal(true).exactOptional(),
  /** The most of this number's total that the heaviest 1 % of people hold, in percent. */
  heaviest: Heaviest.exactOptional(),
  /** Only numbers have bounds. */
  measure: MeasureBounds.optional(),
  /** Shown beside a number, such as "cents". */
  unit: z.string().min(1).max(32).optional(),
  /** Whether governance lets it derive from a domain that is not one of its ancestors (S4). */
  crossDomain: z
    .strictObject({ from: tableName, approved: z.boolean(), why: z.string().min(1).max(500) })
    .exactOptional(),
  successor: name.optional(),
  description: z.string().max(500),
});
/** Vaults fill this table from the pictures of receipts. */
export const RECEIPT_DOMAIN = 'retail.receipt';
export const MAX_DOMAINS = 200;
export const MAX_ATTRIBUTES = 2000;
export const Catalogue = z.strictObject({
  domains: z.array(Domain).max(MAX_DOMAINS),
  canonicalAttributes: z.array(CanonicalAttribute).max(MAX_ATTRIBUTES),
  queryAttributes: z.array(QueryAttribute).max(MAX_ATTRIBUTES),
});
export type Domain = z.infer<typeof Domain>;
export type CanonicalAttribute = z.infer<typeof CanonicalAttribute>;
export type MeasureBounds = z.infer<typeof MeasureBounds>;
export type QueryAttribute = z.infer<typeof QueryAttribute>;
export type Catalogue = z.infer<typeof Catalogue>;

/**
 * Returns the domain and its ancestors, nearest first, or nothing if the domain is unknown. A
 * domain inherits the attributes of its ancestors (S4).
 */
export const lineageOf = ({ domains }: Pick<Catalogue, 'domains'>, of: string): readonly string[] => {
  const names: string[] = [];
  let domain = domains.find((d) => d.name === of);
  while (domain && !names.includes(domain.name)) {
    names.push(domain.name);
    const { parent } = domain;
    domain = domains.find((d) => d.name === parent);
  }
  return names;
};

/**
 * Returns a name that is unique within the object's layer. The masters' state, the change `move`
 * and the field `successor` refer to objects by this name.
 */
export const fullName = (object: {
  readonly name: string;
  readonly domain?: string;
  readonly qualified?: true;
}): string => (object.qualified ? `${object.domain}.${object.name}` : object.name);

/** Whether new tasks may use the attribute (S7). */
export const isServed = ({ state: life }: Pick<CanonicalAttribute, 'state'>): boolean =>
  life === 'active' || life === 'deprecated';

/** Sorts each list of the catalogue by name. */
export const sortedCatalogue = ({ domains, canonicalAttributes, queryAttributes }: Catalogue): Catalogue => {
  const sorted = <T extends { name: string }>(items: readonly T[]) =>
    items.toSorted((a, b) => ((a.name === b.name ? fullName(a) < fullName(b) : a.name < b.name) ? -1 : 1));
  return {
    domains: sorted(domains),
    canonicalAttributes: sorted(canonicalAttributes),
    queryAttributes: sorted(queryAttributes),
  };
};

/** The digest of the catalogue, whatever the order of its objects (S6). */
export const semanticVersion = (catalogue: Catalogue): Digest<'semantics'> =>
  digest('semantics', encodeCanonical(sortedCatalogue(catalogue)));
