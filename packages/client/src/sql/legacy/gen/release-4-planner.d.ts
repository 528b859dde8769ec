/** The parts of release 4's types that ../release-4.ts reads. They are as frozen as the bundle. */

type Statistic =
  | { readonly kind: 'count' | 'sum' | 'mean' | 'sampleMean' | 'correlation' | 'slope' | 'intercept' }
  | { readonly kind: 'variance' | 'deviation' | 'covariance'; readonly sample: boolean }
  | { readonly kind: 'quantile'; readonly fraction: number; readonly edges: readonly number[]; readonly whole: boolean };

interface Measure {
  readonly statistic: Statistic;
  readonly sums: readonly number[];
  readonly type: string;
  readonly unit: string | undefined;
  readonly whole: boolean;
}

interface Block {
  readonly keyCount: number;
  readonly measures: readonly Measure[];
}

interface Aggregate {
  readonly block: Block;
  readonly keys: readonly number[];
  readonly key: string;
  readonly sumKeys: readonly string[];
  readonly sums: readonly {
    readonly label: string;
    readonly unit: string | undefined;
    readonly scale: 'count' | 'integer' | 'decimal' | 'square';
    readonly maxLength: number;
    readonly sensitivity: number;
    readonly squaresOf?: number;
  }[];
  readonly clipped?: { readonly carries: readonly { readonly domain: string; readonly limit: number }[] };
}

interface Rest {
  readonly sql: string;
  readonly positiveSql: string | undefined;
}

export interface PlannedStatement {
  readonly text: string;
  readonly title: string | undefined;
  readonly blocks: readonly Block[];
  readonly aggregates: readonly Aggregate[];
  readonly columns: readonly {
    readonly name: string;
    readonly measures: readonly { readonly block: Block; readonly measure: Measure }[];
    readonly direct: boolean;
    readonly unit?: string;
    readonly key?: { readonly block: Block; readonly index: number };
  }[];
  readonly rest: Rest;
  readonly unlimitedRest: Rest;
  readonly aggregatesChosenRows: boolean;
}

export interface Report {
  readonly join?: { readonly namedVaults: readonly string[] };
  readonly vaults?: object;
  readonly statements: readonly PlannedStatement[];
}

type PlanStatement =
  | { readonly kind: 'sums'; readonly sums: readonly { readonly length: string }[] }
  | { readonly kind: 'lengths'; readonly histograms: readonly { readonly of: object }[] };

export interface Plan {
  readonly statements: readonly PlanStatement[];
}

export interface Postgres {
  parse(text: string): readonly object[];
  scan(text: string): readonly object[];
  deparse(node: never): string;
  query(sql: string, parameters?: readonly string[]): object;
  readonly functions: ReadonlyMap<string, 'aggregate' | 'volatile' | 'plain'>;
}

export class PostgresError extends Error {
  constructor(message: string, position?: number);
}
export class PlanError extends Error {}
export class SqlError extends Error {
  readonly reason: string;
}

export function planReport(source: { text: string; name: string }, catalogue: object, postgres: Postgres): Report;
export function planMismatch(encoded: string, report: Report, tables: readonly object[]): string | undefined;
export function decodeReportPlan(encoded: string): Plan;
export function tablesOf(catalogue: object): readonly object[];
export function vaultChoiceText(choice: object | undefined): string | undefined;
export function statementKey(plan: Plan, statement: PlanStatement): string;
export function sumKey(plan: Plan, statement: PlanStatement, of: object): string;
/** Gives the labels of the sums. */
export function guessedAmong(aggregate: Aggregate, lengths: readonly number[]): string[];
