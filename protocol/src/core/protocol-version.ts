/** The versions of the protocol (rule X4). */
declare const SCS_NEWEST_PROTOCOL: number | undefined;

/**
 * The version that brought each feature that a genesis, a saved proof or a served group may lack. Code asks for a
 * feature by name, never by number. A released row never changes.
 */
export const INTRODUCED_IN = {
  /** Enterprises join and leave, so a proof may name one that the genesis lacks. */
  membership: 3,
  /** In shared noise, a submitter's enterprise is on its side, and a training's operators observe. */
  submittersSide: 5,
  /** A vote keeps a column's database type, collation, time zone and hints. */
  declaredTypes: 8,
  /** In a group founded with it, a missed review raises penalties for only 90 days (G3). */
  absencesExpire: 9,
  /** A join's numbers have the range of a report's. Its joiner orders Vaults' names like other texts, and ties sums. */
  revisedJoins: 11,
  /** A Vault reports its journal's blinded head at fixed times (B8). */
  journalReports: 11,
  /** An offer carries the Vault's own totals of its charges, which the odometers follow (C5). */
  ownCharges: 11,
  /** An offer and a reservation carry the Vault's import count, so that a stored answer can be known as outdated. */
  importCounts: 11,
} as const;
export type ProtocolFeature = keyof typeof INTRODUCED_IN;

/** A group below this version starts no Task until it has stepped up. */
export const OLDEST_SERVED_PROTOCOL = 10;
/** The rules of this and all earlier versions are the generated module in `rules/legacy`. */
export const LAST_FROZEN_PROTOCOL = 10;
/**
 * A bundler's `define` raises this number for a build under test, which then has the newest rules.
 */
export const NEWEST_PROTOCOL: number = typeof SCS_NEWEST_PROTOCOL === 'number' ? SCS_NEWEST_PROTOCOL : 11;

export const versionHas = (version: number | bigint, feature: ProtocolFeature): boolean =>
  version >= INTRODUCED_IN[feature];
