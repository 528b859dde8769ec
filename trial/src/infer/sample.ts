/** Copies a sample of a table's files into DuckDB, and summarizes each column of it. */
import { hasFractions, INSTANT_TYPE, MARKERS, normalizeName, type FileColumn } from '@scs/ingest';
import { MAX_LISTED_VALUES } from '@scs/protocol/catalogue';

export interface RowSource {
  readonly rows: (select: string) => Promise<readonly Readonly<Record<string, unknown>>[]>;
}
export interface SourceColumn extends FileColumn {
  readonly sql: string;
}
/** A file as the Vault's import exposes it. `source` is an SQL relation. */
export interface SourceFile {
  readonly path: string;
  readonly table: { readonly source: string; readonly columns: readonly SourceColumn[] };
}
export interface TableColumn {
  /** Its name in SQL. */
  readonly name: string;
  /** Its heading in the first file. */
  readonly heading: string;
  readonly inFiles: readonly SourceColumn[];
}
export interface CountedValue {
  readonly value: string;
  readonly rows: number;
  /** At least so many people have the value. */
  readonly people: number;
  /** The index of a file that has the value. */
  readonly file: number;
}
/**
 * The cells of one file that differ in their digits alone. The examples include the first and the
 * last in text order, which are the extremes if the cells are numbers.
 */
export interface Shape {
  readonly file: number;
  readonly rows: number;
  readonly examples: readonly string[];
}
export interface Profile {
  /** The commonest values. A list that a catalogue can hold is complete. */
  readonly values: readonly CountedValue[];
  readonly shapes: readonly Shape[];
  /** The number of cells that are not empty. */
  readonly rows: number;
  readonly longest: number;
}

const MAX_ROWS = 200_000;
const MAX_CELLS = 5_000_000;
const MAX_SHAPES = 300;
/** Twenty dates all but surely include a day above 12, which tells days from months. */
const EXAMPLES = 20;
const SAMPLE = 'inference_sample';
const COUNTS = 'inference_counts';
const MISSING = ['', ...MARKERS].map((marker) => `'${marker}'`).join(', ');

const textSql = ({ sql, type }: SourceColumn): string => {
  if (type === INSTANT_TYPE) return `make_timestamp(epoch_us(${sql}))::VARCHAR || 'Z'`;
  return hasFractions(type) ? `regexp_replace(${sql}::VARCHAR, '\\.0+$', '')` : `${sql}::VARCHAR`;
};

export class Sample implements AsyncDisposable {
  /** The number of sampled rows of each file. */
  readonly rows: number[] = [];
  isWhole = true;
  readonly #sql: RowSource;
  readonly #columns: readonly TableColumn[];
  #people = 'count(*)';

  private constructor(sql: RowSource, columns: readonly TableColumn[]) {
    this.#sql = sql;
    this.#columns = columns;
  }

  /** A long file gives the rows with the least hashes, so its order does not matter. */
  static async of(sql: RowSource, files: readonly SourceFile[], columns: readonly TableColumn[]): Promise<Sample> {
    const sample = new Sample(sql, columns);
    const limit = Math.min(MAX_ROWS, Math.ceil(MAX_CELLS / columns.length));
    await sql.rows(
      `CREATE OR REPLACE TEMP TABLE ${SAMPLE} (file INT, ${columns.map((_, i) => `v${i} VARCHAR`).join()})`,
    );
    for (const [file, { table }] of files.entries()) {
      const own = columns.flatMap(({ inFiles }) => inFiles[file] ?? []);
      const insert = `INSERT INTO ${SAMPLE} SELECT ${file}, ${own.map(textSql).join()} FROM ${table.source}`;
      const rows = await sample.#count(`${insert} LIMIT ${limit + 1}`);
      if (rows > limit) {
        await sql.rows(`DELETE FROM ${SAMPLE} WHERE file = ${file}`);
        await sql.rows(`${insert} ORDER BY hash(${own.map((column) => column.sql).join()}) LIMIT ${limit}`);
        sample.isWhole = false;
      }
      sample.rows.push(Math.min(rows, limit));
    }
    return sample;
  }

  async #count(statement: string): Promise<number> {
    const [row = {}] = await this.#sql.rows(statement);
    return Number(Object.values(row)[0]);
  }

  #cell(column: TableColumn): string {
    return `v${this.#columns.indexOf(column)}`;
  }

  distinct(column: TableColumn): Promise<number> {
    return this.#count(`SELECT count(DISTINCT ${this.#cell(column)}) FROM ${SAMPLE}`);
  }

  async firstCells(column: TableColumn, file: number): Promise<readonly string[]> {
    const cell = this.#cell(column);
    const rows = await this.#sql.rows(
      `SELECT ${cell} AS value FROM ${SAMPLE} WHERE file = ${file} AND ${cell} NOT IN (${MISSING}) LIMIT 100`,
    );
    return rows.map(({ value }) => normalizeName(String(value)));
  }

  /**
   * Profiles count people by this column from now on. Names that differ in case or padding, or lie
   * in two files, are one person, so that no count is too high.
   */
  async countPeopleBy(subject: TableColumn): Promise<{ readonly people: number; readonly hasOneRowEach: boolean }> {
    const cell = this.#cell(subject);
    await this.#sql.rows(`ALTER TABLE ${SAMPLE} ADD COLUMN person UBIGINT`);
    await this.#sql.rows(
      `UPDATE ${SAMPLE} SET person = hash(lower(trim(${cell}))) WHERE trim(${cell}) NOT IN (${MISSING})`,
    );
    const people = await this.#count(`SELECT count(DISTINCT person) FROM ${SAMPLE}`);
    const named = await this.#count(`SELECT count(person) FROM ${SAMPLE}`);
    this.#people = people === named ? 'count(person)' : 'count(DISTINCT person)';
    const hasOneRowEach =
      people === named ||
      named === (await this.#count(`SELECT count(DISTINCT (file, person)) FROM ${SAMPLE} WHERE person IS NOT NULL`));
    return { people, hasOneRowEach };
  }

  async profile(column: TableColumn): Promise<Profile> {
    const cell = this.#cell(column);
    await this.#sql.rows(
      `CREATE OR REPLACE TEMP TABLE ${COUNTS} AS
       SELECT ${cell} AS value, count(*)::INT AS rows, ${this.#people}::INT AS people, list(DISTINCT file) AS files
       FROM ${SAMPLE} WHERE ${cell} NOT IN (${MISSING}) GROUP BY 1`,
    );
    const values = (await this.#sql.rows(
      `SELECT value, rows, people, files[1] AS file FROM ${COUNTS}
       ORDER BY people DESC, hash(value) LIMIT ${MAX_LISTED_VALUES + 1}`,
    )) as unknown as readonly CountedValue[];
    const shapes = (await this.#sql.rows(
      `SELECT file, sum(rows / len(files))::INT AS rows,
         list_distinct([min(value), max(value)] || min_by(value, hash(value), ${EXAMPLES})) AS examples
       FROM (SELECT *, unnest(files) AS file FROM ${COUNTS})
       GROUP BY file, translate(value, '012345678', '999999999') ORDER BY 2 DESC, min(value) LIMIT ${MAX_SHAPES}`,
    )) as unknown as readonly Shape[];
    const [totals] = await this.#sql.rows(`SELECT sum(rows) AS rows, max(length(value)) AS longest FROM ${COUNTS}`);
    return {
      values: values.map((counted) => ({ ...counted, value: normalizeName(counted.value) })),
      shapes: shapes.map((shape) => ({ ...shape, examples: shape.examples.map(normalizeName) })),
      rows: Number(totals?.['rows']),
      longest: Number(totals?.['longest']),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sql.rows(`DROP TABLE IF EXISTS ${SAMPLE}`);
    await this.#sql.rows(`DROP TABLE IF EXISTS ${COUNTS}`);
  }
}
