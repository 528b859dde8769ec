/**
 * Copies a sample of a table's files into DuckDB, and summarizes each column of it.
 *
 * 1. `Sample.of` takes the sample, and `sketched` gives enough to guess the person's column.
 * 2. `countPeopleBy` names that column. `countAllRows` may then extend the counts to all rows.
 * 3. `profiled` gives each column's commonest values and shapes.
 *
 * `sample-sql.ts` explains the columns of the queries.
 */
import { MAX_LISTED_VALUES } from '@scs/protocol/catalogue';
import { columnFinder } from '../../column-names.ts';
import { examplesOf, type Profile, type Sketch } from '../../guess/profile.ts';
import type { CountedName } from '../../guess/placeholders.ts';
import { habitsOf, type Habits } from '../../guess/readings.ts';
import type { Row, Sql } from '../database/sql.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { keptRows } from '../cells/inputs.ts';
import {
  commonestShapes,
  EXAMPLES,
  isPresentSql,
  personSql,
  textOrNullSql,
  textSql,
  topRowsSql,
  valueColumnsSql,
  valueCountsSql,
  type RankedQuery,
  type SampledColumn,
  type SourceColumn,
  type SourceFile,
} from './sample-sql.ts';

interface Sampling {
  readonly maxRows?: number;
  /** Takes the first rows that have this column, which saves a pass over a long file. */
  readonly firstWith?: SampledColumn | undefined;
}
export type Profiled<C> = C & { readonly profile: Profile };

const MAX_ROWS = 200_000;
const MAX_CELLS = 5_000_000;
const SAMPLE = 'inference_sample';
/** Each different cell of each column and file, with its rows and people. */
const TALLY = 'inference_tally';
/**
 * In the tally, a value that fills more than one in this many rows ranks first. It may be a code
 * such as -99, which a profile must not miss.
 */
const FREQUENT_ONE_IN = 500;

/** Returns the file's columns, each with its settings. */
export const withSettings = ({ table, settings }: SourceFile): readonly SourceColumn[] => {
  const find = columnFinder(table.columns);
  const given = new Map(settings.attributes?.map((one) => [find(one.column)?.columns[0], one]));
  return table.columns.map((column) => ({ ...column, given: given.get(column) }));
};

/** Each row of `shapes` repeats the totals of the whole column. */
const profileOf = (values: readonly Row[] = [], shapes: readonly Row[] = []): Profile => ({
  values: values.map(({ value, rows, by_file: byFile, people, one, other }) => ({
    value: String(value),
    rows: Number(rows),
    rowsByFile: String(byFile).split(',').map(Number),
    people: Number(people),
    persons: [one as bigint, other as bigint],
  })),
  shapes: shapes.map(({ file, rows, examples }) => ({
    file: Number(file),
    rows: Number(rows),
    examples: examples as readonly string[],
  })),
  rows: Number(shapes[0]?.['total'] ?? 0),
  distinct: Number(shapes[0]?.['different'] ?? 0),
  variety: values.length,
  isShared: shapes[0]?.['shared'] === true,
  longest: Number(shapes[0]?.['longest'] ?? 0),
});

export class Sample implements AsyncDisposable {
  /** The number of sampled rows of each file. */
  readonly rows: number[] = [];
  isWhole = true;
  /** Whether `countPeopleBy` met a row that names nobody. */
  hasUnnamedRows = false;
  readonly #sql: Pick<Sql, 'rows'>;
  readonly #files: readonly SourceFile[];
  readonly #columns: readonly SampledColumn[];
  /** The SQL aggregate that counts people. It counts rows while each row is another person. */
  #people = 'count(*)';
  readonly #totals: number[] = [];
  /** Set once `countAllRows` has filled the tally. */
  #tallied: { readonly subject: SampledColumn; readonly enough: number } | undefined;

  private constructor(sql: Pick<Sql, 'rows'>, files: readonly SourceFile[], columns: readonly SampledColumn[]) {
    this.#sql = sql;
    this.#files = files;
    this.#columns = columns;
  }

  /**
   * Takes the sample. The rows of a long file are chosen by their hashes, so its order does not
   * matter.
   */
  static async of(
    sql: Pick<Sql, 'rows'>,
    files: readonly SourceFile[],
    columns: readonly SampledColumn[],
    { maxRows = MAX_ROWS, firstWith }: Sampling = {},
  ): Promise<Sample> {
    const sample = new Sample(sql, files, columns);
    const limit = Math.min(maxRows, Math.ceil(MAX_CELLS / columns.length));
    await sql.rows(
      `CREATE OR REPLACE TEMP TABLE ${SAMPLE} (file INT, person UBIGINT, ${columns.map((_, i) => `v${i} VARCHAR`).join()})`,
    );
    for (const file of files.keys()) await sample.#insertFile(file, limit, firstWith?.inFiles[file]);
    return sample;
  }

  /** Samples about `limit` rows of one file. */
  async #insertFile(file: number, limit: number, firstWith: SourceColumn | undefined): Promise<void> {
    const { table, settings } = this.#files[file]!;
    const { source, rows: statedRows } = keptRows(table, settings);
    const columns = this.#columns.map(({ inFiles }) => inFiles[file]);
    const texts = columns.map((column) => (column ? textSql(column) : 'NULL'));
    const insert = `INSERT INTO ${SAMPLE} SELECT ${file}, NULL, ${texts.join()} FROM ${source}`;
    const total = Number(statedRows ?? (await this.#count(`SELECT count(*) FROM ${source}`)));

    const oneIn = Math.ceil(total / limit);
    const rowHash = `hash(${columns.map((column) => column?.sql ?? 'NULL').join()})`;
    const selection = firstWith
      ? `WHERE ${firstWith.sql} IS NOT NULL LIMIT ${limit}`
      : `WHERE ${rowHash} % ${oneIn} = 0 LIMIT ${2 * limit}`;
    const inserted = await this.#count(oneIn > 1 ? `${insert} ${selection}` : insert);
    // A long file that repeats a few rows may have none among the chosen.
    this.rows.push(inserted > 0 ? inserted : await this.#count(`${insert} LIMIT ${limit}`));
    this.#totals.push(total);
    this.isWhole &&= oneIn <= 1;
  }

  /** The number of rows in the whole files. */
  get total(): number {
    return this.#totals.reduce((sum, rows) => sum + rows);
  }

  async #count(statement: string): Promise<number> {
    const [row = {}] = await this.#sql.rows(statement);
    return Number(Object.values(row)[0]);
  }

  /** Returns a column's index, which the queries call `place`. */
  #place({ inFiles }: SampledColumn): number {
    return this.#columns.findIndex((column) => column.inFiles === inFiles);
  }

  #cell(column: SampledColumn): string {
    return `v${this.#place(column)}`;
  }

  get #valueColumns(): string {
    return valueColumnsSql(this.#files, this.#columns);
  }

  /**
   * Profiles count people by this column from now on, in place of rows. Names that differ in case
   * or padding, or lie in two files, are one person, so that no count is too high.
   */
  async countPeopleBy(subject: SampledColumn): Promise<{ readonly people: number; readonly hasOneRowEach: boolean }> {
    const name = normalizeNameSql(this.#cell(subject));
    this.hasUnnamedRows =
      (await this.#count(`DELETE FROM ${SAMPLE} WHERE ${isPresentSql(this.#files, name)} IS NOT TRUE`)) > 0;
    const namedRows = await this.#count(`UPDATE ${SAMPLE} SET person = hash(lower(${name}))`);
    const people = await this.#count(`SELECT count(DISTINCT person) FROM ${SAMPLE}`);
    if (people === namedRows) return { people, hasOneRowEach: true };
    this.#people = 'count(DISTINCT person)';
    const peopleSummedOverFiles = await this.#count(`SELECT count(DISTINCT (file, person)) FROM ${SAMPLE}`);
    return { people, hasOneRowEach: namedRows === peopleSummedOverFiles };
  }

  /** The cells of these columns in all rows of a file that have a person. */
  #allCells(file: number, subject: SampledColumn, columns: readonly SampledColumn[]): string {
    const { table, settings } = this.#files[file]!;
    const { name, person, isNamed } = personSql(this.#files, subject.inFiles[file]);
    const places = columns.map((column) => this.#place(column));
    const texts = columns.map(({ inFiles }) => textOrNullSql(inFiles[file]));
    return `SELECT ${file} AS file, person, unnest([${places.join()}]) AS place, unnest(cells) AS cell FROM (
      SELECT ${person} AS person, cells FROM (
        SELECT ${file} AS file, ${name} AS name, [${texts.join()}] AS cells
        FROM ${keptRows(table, settings).source}) WHERE ${isNamed})`;
  }

  /**
   * Counts the cells of these columns in the whole files, so that later profiles miss no value.
   * Their counts of people are then lower bounds. They serve to tell whether a value has `enough`
   * people to be listed in the catalogue.
   */
  async countAllRows(subject: SampledColumn, columns: readonly SampledColumn[], enough: number): Promise<void> {
    for (const file of this.#files.keys()) {
      const createOrInsert = file === 0 ? `CREATE OR REPLACE TEMP TABLE ${TALLY} AS` : `INSERT INTO ${TALLY}`;
      // Each person sets one of 63 bits in `seen`. The subject column keeps only repeated names.
      await this.#sql.rows(
        `${createOrInsert}
         SELECT * EXCLUDE (cell), ${this.#valueColumns} FROM (
           SELECT ${file}::INT AS file, place, cell, count(*) AS n, min(person) AS one, max(person) AS other, bit_or(1::UBIGINT << (person % 63)) AS seen
           FROM (${this.#allCells(file, subject, [subject, ...columns])}) GROUP BY ALL
           HAVING place <> ${this.#place(subject)} OR count(*) > 1)`,
      );
    }
    this.#tallied = { subject, enough };
    this.rows.splice(0, Infinity, ...this.#totals);
    this.isWhole = true;
  }

  /**
   * Counts people exactly for the values whose estimate is below `enough` but at least half of it.
   * The estimate is the number of bits in the tally's `seen`, and is too low if two people share a
   * bit.
   */
  async #recounted(column: SampledColumn, values: readonly Row[] = []): Promise<readonly Row[]> {
    if (!this.#tallied || values.length > MAX_LISTED_VALUES) return values;
    const { subject, enough } = this.#tallied;
    const doubtful = values
      .filter(({ rows, people }) => Number(rows) >= enough && Number(people) < enough && 2 * Number(people) >= enough)
      .map(({ digest }) => String(digest));
    if (doubtful.length === 0) return values;
    const cells = this.#files.map((_, file) => this.#allCells(file, subject, [column])).join(' UNION ALL ');
    const exact = await this.#sql.rows(
      `SELECT hash(value) AS digest, count(DISTINCT person) AS people FROM (SELECT person, ${this.#valueColumns} FROM (${cells}))
         WHERE digest IN (${doubtful.join()}) GROUP BY 1`,
    );
    return values.map((row) => ({ ...row, ...exact.find(({ digest }) => digest === row['digest']) }));
  }

  /** The length of each column's longest text in the whole files, or 0 if none has more than `least` characters. */
  async longestAbove(least: number, subject: SampledColumn, columns: readonly SampledColumn[]): Promise<number[]> {
    const texts = columns.filter(({ inFiles }) => inFiles.some((column) => column?.type === 'VARCHAR'));
    if (texts.length === 0) return columns.map(() => 0);
    const cells = this.#files.map((_, file) => this.#allCells(file, subject, texts)).join(' UNION ALL ');
    const rows = await this.#sql.rows(
      `SELECT place, max(length(value)) AS longest FROM (SELECT place, ${this.#valueColumns} FROM (${cells})
         WHERE strlen(cell) > ${least}) GROUP BY place HAVING longest > ${least}`,
    );
    return columns.map((column) => Number(rows.find(({ place }) => place === this.#place(column))?.['longest'] ?? 0));
  }

  /** Returns the `people` names with the most rows in the whole files, in falling order. */
  async mostRowsBy(subject: SampledColumn, people: number): Promise<CountedName[]> {
    const counts = this.#tallied
      ? [`SELECT file, value AS name, n FROM ${TALLY} WHERE place = ${this.#place(subject)}`]
      : this.#files.map(
          ({ table, settings }, file) =>
            `SELECT ${file} AS file, ${normalizeNameSql('cell')} AS name, n FROM (
           SELECT ${textSql(subject.inFiles[file]!)} AS cell, count(*) AS n FROM ${keptRows(table, settings).source} GROUP BY 1)`,
        );
    const rows = await this.#sql.rows(
      `SELECT arg_max(name, n) AS spelling, max(n) AS most FROM (${counts.join(' UNION ALL ')}) WHERE ${isPresentSql(this.#files, 'name')}
         GROUP BY lower(name) ORDER BY most DESC, spelling LIMIT ${people}`,
    );
    // The tally leaves out the people with one row, who may be millions. Nameless entries with one
    // row take their place.
    return Array.from({ length: this.#tallied ? people : rows.length }, (_, i) => ({
      name: (rows[i]?.['spelling'] as string | undefined) ?? '',
      rows: Number(rows[i]?.['most'] ?? 1),
    }));
  }

  /** Counts the sampled cells. All examples are taken as one shape of the first file. */
  async sketched<C extends SampledColumn>(columns: readonly C[]): Promise<(C & { readonly profile: Sketch })[]> {
    const sketched = [];
    for (const batch of this.#batchesOf(columns)) {
      const cells = `SELECT file, rowid AS line, unnest([${[...batch.keys()].join()}]) AS place,
        unnest([${batch.map((column) => this.#cell(column)).join()}]) AS cell FROM ${SAMPLE}`;
      const counts = await this.#sql.rows(
        `SELECT place, count(*) AS rows, count(DISTINCT hash(value)) AS variety,
           ${this.#files.length > 1 ? 'count(DISTINCT hash(file, value))' : 'variety'} AS different,
           min_by(value, hash(line), ${5 * EXAMPLES}) FILTER (file = 0) AS examples
         FROM (SELECT *, ${normalizeNameSql('cell')} AS value FROM (${cells})) WHERE ${isPresentSql(this.#files, 'value')} GROUP BY place`,
      );
      for (const [place, column] of batch.entries()) {
        const own = counts.find((row) => row['place'] === place) ?? {};
        const count = (name: string): number => Number(own[name] ?? 0);
        const rows = count('rows');
        const shapes = [{ file: 0, rows, examples: (own['examples'] ?? []) as readonly string[] }];
        sketched.push({
          ...column,
          profile: { rows, shapes, distinct: count('different'), variety: count('variety') },
        });
      }
    }
    return sketched;
  }

  /**
   * Splits columns into batches. The columns of a short file share their queries, each of which
   * takes milliseconds to plan.
   */
  #batchesOf<C>(columns: readonly C[]): C[][] {
    const atOnce = Math.ceil(MAX_ROWS / this.rows.reduce((sum, rows) => sum + rows, 1));
    return [...Map.groupBy(columns, (_, i) => Math.floor(i / atOnce)).values()];
  }

  async profiled<C extends SampledColumn>(columns: readonly C[]): Promise<Profiled<C>[]> {
    const profiled: Profiled<C>[] = [];
    for (const batch of this.#batchesOf(columns)) profiled.push(...(await this.#profileBatch(batch)));
    return profiled;
  }

  /** Builds the FROM clause of the cells that have a value: in the tally, or else in the sample. */
  #presentCells(columns: readonly SampledColumn[]): string {
    const places = columns.map((column) => this.#place(column));
    const source = this.#tallied
      ? `FROM ${TALLY} WHERE place IN (${places.join()})`
      : `SELECT *, ${this.#valueColumns}, 1 AS n, person AS one, person AS other FROM (
          SELECT file, coalesce(person, rowid::UBIGINT) AS person, unnest([${places.join()}]) AS place,
            unnest([${columns.map((column) => this.#cell(column)).join()}]) AS cell FROM ${SAMPLE})`;
    return `FROM (${source}) WHERE is_verbatim OR ${isPresentSql(this.#files, 'value')}`;
  }

  /**
   * Builds the query for each column's commonest values. It takes one more than a catalogue can
   * list, which shows whether a column has too many.
   */
  #commonestValues(cells: string): RankedQuery {
    const limit = MAX_LISTED_VALUES + 1;
    if (!this.#tallied)
      return { select: valueCountsSql(cells, this.#people, this.#files), order: 'people DESC, digest', limit };
    const frequent = this.rows.reduce((sum, rows) => sum + rows) / FREQUENT_ONE_IN;
    return {
      select: valueCountsSql(cells, 'bit_count(bit_or(seen)::BIGINT)', this.#files),
      order: `if(rows > ${frequent}, rows, 0) DESC, least(people, ${this.#tallied.enough}) DESC, digest`,
      limit,
    };
  }

  async #topRowsByPlace(query: RankedQuery, columnCount: number): Promise<Map<number, Row[]>> {
    const rows = await this.#sql.rows(topRowsSql(query, columnCount));
    return Map.groupBy(rows, ({ place }) => Number(place));
  }

  async #profileBatch<C extends SampledColumn>(columns: readonly C[]): Promise<Profiled<C>[]> {
    const cells = this.#presentCells(columns);
    const values = await this.#topRowsByPlace(this.#commonestValues(cells), columns.length);
    const shapes = await this.#topRowsByPlace(commonestShapes(cells), columns.length);
    const profiled: Profiled<C>[] = [];
    for (const column of columns) {
      const place = this.#place(column);
      const recounted = await this.#recounted(column, values.get(place));
      profiled.push({ ...column, profile: profileOf(recounted, shapes.get(place)) });
    }
    return profiled;
  }

  /** Examples of the numbers and dates in columns that get no profile. */
  async someCells(file: number, columns: readonly SampledColumn[]): Promise<string[]> {
    const texts = columns
      .filter(({ inFiles }) => inFiles[file]?.type === 'VARCHAR')
      .map((column) => this.#cell(column));
    if (texts.length === 0) return [];
    const rows = await this.#sql.rows(
      `SELECT DISTINCT trim(cell) AS cell FROM (SELECT unnest([${texts.join()}]) AS cell FROM (
         FROM ${SAMPLE} WHERE file = ${file} ORDER BY hash(rowid) LIMIT ${10 * EXAMPLES})) WHERE regexp_matches(cell, '[0-9][-/.,][0-9]')`,
    );
    return rows.map(({ cell }) => String(cell));
  }

  habitsOf(file: number, columns: readonly Profiled<SampledColumn>[], cells: readonly string[] = []): Habits {
    const { table, settings } = this.#files[file]!;
    const texts = columns.filter(({ inFiles }) => inFiles[file]?.type === 'VARCHAR');
    return habitsOf(
      [...cells, ...texts.flatMap(({ profile }) => examplesOf(profile, file))],
      table.delimiter,
      settings,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const table of [SAMPLE, TALLY]) await this.#sql.rows(`DROP TABLE IF EXISTS ${table}`);
  }
}
