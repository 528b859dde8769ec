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
  readonly table: { readonly source: string; readonly rows?: bigint; readonly columns: readonly SourceColumn[] };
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
/** Every digit becomes a nine. DuckDB's `translate` takes several times as long. */
const SHAPE = [0, 1, 2, 3, 4, 5, 6, 7, 8].reduce((text, digit) => `replace(${text}, '${digit}', '9')`, 'value');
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

  /** The rows of a long file are chosen by their hashes, so its order does not matter. */
  static async of(sql: RowSource, files: readonly SourceFile[], columns: readonly TableColumn[]): Promise<Sample> {
    const sample = new Sample(sql, columns);
    const limit = Math.min(MAX_ROWS, Math.ceil(MAX_CELLS / columns.length));
    await sql.rows(
      `CREATE OR REPLACE TEMP TABLE ${SAMPLE} (file INT, ${columns.map((_, i) => `v${i} VARCHAR`).join()})`,
    );
    for (const [file, { table }] of files.entries()) {
      const own = columns.flatMap(({ inFiles }) => inFiles[file] ?? []);
      const insert = `INSERT INTO ${SAMPLE} SELECT ${file}, ${own.map(textSql).join()} FROM ${table.source}`;
      const all = Number(table.rows ?? (await sample.#count(`SELECT count(*) FROM ${table.source}`)));
      const every = Math.ceil(all / limit);
      const chosen = `WHERE hash(${own.map((column) => column.sql).join()}) % ${every} = 0 LIMIT ${2 * limit}`;
      const rows = every > 1 ? await sample.#count(`${insert} ${chosen}`) : await sample.#count(insert);
      // A long file that repeats a few rows may have none among the chosen.
      sample.rows.push(rows > 0 ? rows : await sample.#count(`${insert} LIMIT ${limit}`));
      sample.isWhole &&= every <= 1;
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

  /** It is an estimate. */
  distinct(column: TableColumn): Promise<number> {
    return this.#count(`SELECT approx_count_distinct(${this.#cell(column)}) FROM ${SAMPLE}`);
  }

  /** Whether each row of a file has another value. */
  async isUnique(column: TableColumn): Promise<boolean> {
    const cell = this.#cell(column);
    const repeated = `count(*) - count(DISTINCT (file, ${cell})) FILTER (${cell} NOT IN (${MISSING}))`;
    return (await this.#count(`SELECT ${repeated} FROM ${SAMPLE}`)) === 0;
  }

  async firstCells(column: TableColumn, file = 0): Promise<readonly string[]> {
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
    const present = `FROM ${SAMPLE} WHERE ${cell} NOT IN (${MISSING})`;
    const values = await this.#sql.rows(
      `SELECT ${cell} AS value, count(*)::INT AS rows, ${this.#people}::INT AS people, min(file) AS file ${present}
       GROUP BY 1 ORDER BY people DESC, hash(value) LIMIT ${MAX_LISTED_VALUES + 1}`,
    );
    const shapes = await this.#sql.rows(
      `SELECT file, sum(n)::INT AS rows, [min(value), max(value)] || min_by(value, hash(value), ${EXAMPLES}) AS examples,
         (sum(sum(n)) OVER ())::INT AS total, (max(max(length(value))) OVER ())::INT AS longest
       FROM (SELECT file, ${cell} AS value, count(*) AS n ${present} GROUP BY ALL)
       GROUP BY file, ${SHAPE} ORDER BY rows DESC, min(value) LIMIT ${MAX_SHAPES}`,
    );
    const { total = 0, longest = 0 } = shapes[0] ?? {};
    return {
      values: values.map(({ value, rows, people, file }) => ({
        value: normalizeName(String(value)),
        rows: Number(rows),
        people: Number(people),
        file: Number(file),
      })),
      shapes: shapes.map(({ file, rows, examples }) => ({
        file: Number(file),
        rows: Number(rows),
        examples: (examples as readonly string[]).map(normalizeName),
      })),
      rows: Number(total),
      longest: Number(longest),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sql.rows(`DROP TABLE IF EXISTS ${SAMPLE}`);
  }
}
