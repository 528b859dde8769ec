/**
 * The values that pass between the server and its engines, by structured clone. An engine is a
 * thread that runs PGlite, an embedded PostgreSQL, for all connections.
 */
import type { CopyStmt } from 'libpg-query';
import type { Report } from '@scs/client/planner';
import type { Notice, SQLSTATE } from '../wire/errors.ts';
import type { Field, Formats, Parameters } from '../wire/messages.ts';

export const ROLE = 'analyst';
export const DATABASE = 'scs';
/** The OID of the type json. */
export const JSON_TYPE = 114;

/** A connection's settings, keyed by their names in lower case. */
export type Settings = Readonly<Record<string, string>>;

/**
 * Whether the server keeps a setting from PGlite, where a timer or an encoding would hit all
 * clients.
 */
export const isWithheld = (name: string): boolean => name.endsWith('_timeout') || name === 'client_encoding';

/** The engine runs a query. The connection carries out all other commands. */
export type Command =
  | { readonly kind: 'empty' | 'query' | 'begin' | 'commit' | 'rollback' | 'discardAll' }
  | { readonly kind: 'savepoint' | 'release' | 'rollbackTo'; readonly name: string }
  | { readonly kind: 'set'; readonly name: string; readonly value: string; readonly isLocal: boolean }
  /** RESET, DEALLOCATE and CLOSE without a name apply to all settings, statements or cursors. */
  | { readonly kind: 'reset'; readonly name: string | undefined; readonly isLocal: boolean; readonly tag: string }
  | { readonly kind: 'deallocate' | 'close'; readonly name: string | undefined }
  | {
      readonly kind: 'declare';
      readonly name: string;
      readonly query: string;
      readonly isHeld: boolean;
      readonly isBinary: boolean;
    }
  | { readonly kind: 'fetch' | 'move'; readonly name: string; readonly count: number }
  /** The command is only acknowledged, because it has no effect on a read-only server. */
  | { readonly kind: 'ignored'; readonly tag: string }
  | { readonly kind: 'refused'; readonly state: keyof typeof SQLSTATE; readonly message: string };

export interface Statement {
  readonly text: string;
  /** The number of characters before the statement in the client's message. */
  readonly offset: number;
  readonly command: Command;
}

export interface Description {
  /** The OID of each parameter's type. */
  readonly parameters: readonly number[];
  /** Undefined if the statement gives no rows. */
  readonly fields: readonly Field[] | undefined;
}

export interface Period {
  readonly first: string;
  readonly last: string;
}

export interface Query {
  readonly sql: string;
  readonly parameters: Parameters;
  readonly formats: Formats;
  readonly settings: Settings;
  /** By a table's name, the days that its Vaults say they cover. */
  readonly periods: Readonly<Record<string, Period>>;
}

export interface Output {
  /** Frames of rows, or of a COPY. */
  readonly data: Uint8Array;
  /** The text of CommandComplete. */
  readonly tag: string;
  readonly notices: readonly Notice[];
}

/** The form in which the client expects rows. */
export interface Shape {
  /** The OID of each column's type. */
  readonly types: readonly number[];
  readonly names: readonly string[];
  readonly copy?: CopyStmt | undefined;
}

/**
 * The SQL functions that select something else in place of a noised number:
 * - `low` and `high`: the ends of its confidence interval;
 * - `noise_only`: whether it may be biased;
 * - `faint`: whether its group may be empty;
 * - `clipped`: the number with each person counted only up to the contribution bound;
 * - `clipped_low` and `clipped_high`: the ends of the clipped number's interval.
 */
export const INTERVAL_ENDS = ['low', 'high', 'noise_only', 'faint', 'clipped', 'clipped_low', 'clipped_high'] as const;
export type IntervalEnd = (typeof INTERVAL_ENDS)[number];

/** A statement that only the Vaults can answer. */
export interface ServedReport {
  readonly report: Report;
  /** For each column, the end of its interval that it shows in place of its value. */
  readonly ends: readonly (IntervalEnd | undefined)[];
  /** Tell the client how the question differs from the statement that it sent. */
  readonly notices: readonly Notice[];
}

export type Outcome =
  /** `changed` has the settings that set_config() changed. */
  | { readonly kind: 'answered'; readonly output: Output; readonly changed?: Settings }
  | { readonly kind: 'ask' | 'explain'; readonly question: ServedReport; readonly shape: Shape };

/**
 * pg_cancel_backend() and pg_terminate_backend() reach the server by raising a notice. The notice
 * has one of these codes, and its message is the pid of the target connection.
 */
export const SIGNALS = { SC002: 'cancel', SC003: 'terminate' } as const;
