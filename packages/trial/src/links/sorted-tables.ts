/**
 * The files of a Vault with several tables, as the executor reads them. Each is written when a plan
 * first needs it, and then serves all plans. So a table is sorted once, and a link resolved once.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { linkedSources, tablesRead, type Plan } from '@scs/protocol/plan';
import { linkedFiles, TABLE_COLUMN, type LinkStep } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import { allRowsSql, type PlanInputs } from '@scs/executor';
import { declaredSteps, distinctSteps, ROW, withRowNumbersSql, writeLinkedFile } from '@scs/ingest/staging';
import type { Scratch } from '../files/scratch.ts';
import { parquetSql } from '../files/snapshot.ts';

/** These files are read a few times and then deleted, so compressing them would not pay. */
const FORMAT = 'FORMAT parquet, COMPRESSION uncompressed, DICTIONARY_SIZE_LIMIT 4096, WRITE_BLOOM_FILTER false';

export class SortedTables {
  readonly #scratch: Scratch;
  readonly #catalogue: Catalogue;
  readonly #files: Readonly<Record<string, string>>;
  readonly #written = new Map<string, string>();
  readonly #fields = new Map<string, readonly string[]>();

  /** `files` has the Parquet file of each table. */
  constructor(scratch: Scratch, catalogue: Catalogue, files: Readonly<Record<string, string>>) {
    this.#scratch = scratch;
    this.#catalogue = catalogue;
    this.#files = files;
  }

  /** Writes the files that the plan reads. Calls must not overlap. Throws ScsError. */
  async inputsOf(plan: Plan): Promise<PlanInputs> {
    const paths = linkedSources(plan);
    const firstSteps = paths.map(({ steps }) => steps[0]!);
    await this.#readFields();
    const laterSegments = [];
    for (const table of tablesRead(plan)) laterSegments.push({ path: await this.#sorted(table, firstSteps) });
    // A linked file holds one field of a table without people, by row number.
    const linked = [];
    for (const file of linkedFiles(paths)) {
      const path = await this.#once(file.name, (to) => writeLinkedFile(this.#scratch.sql, file, this.#numbered, to));
      linked.push({ name: file.name, path });
    }
    const allRows = laterSegments.map(({ path }) => `FROM ${parquetSql(path)}`).join(' UNION ALL BY NAME ');
    // The executor reads a list of files (segments), and takes all column types from the first one,
    // `snapshot`. So that file has every column and no rows, and the tables follow it.
    const snapshot = await this.#fileOf(`FROM (${allRows}) LIMIT 0`);
    // The plan may use every person who has a row in these tables.
    const eligible = await this.#fileOf(`SELECT DISTINCT subject FROM (${allRows}) ORDER BY subject`);
    return { snapshot, laterSegments, eligible, linked };
  }

  async #readFields(): Promise<void> {
    for (const [table, path] of Object.entries(this.#files)) {
      if (this.#fields.has(table)) continue;
      const fields = await this.#scratch.sql.texts(`SELECT column_name FROM (DESCRIBE FROM ${parquetSql(path)})`);
      this.#fields.set(table, fields);
    }
  }

  /**
   * Writes a table sorted by person, and returns its path. The executor's kernel is three times as
   * fast if a person's rows lie together. The written table differs from the stored one:
   * - `subject` is replaced by a number, which is the same in all tables of the Vault;
   * - each link to a table without people (a step) adds the number of the row that it finds;
   * - TABLE_COLUMN holds the table's name.
   */
  async #sorted(table: string, wanted: readonly LinkStep[]): Promise<string> {
    const fieldsOf = (name: string): readonly string[] => this.#fields.get(name) ?? [];
    const applicable = wanted.filter(({ fields }) => fields.every((field) => fieldsOf(table).includes(field)));
    const steps = distinctSteps([...applicable, ...declaredSteps(this.#catalogue, table, fieldsOf)]);
    const people = await this.#fileOf(
      `SELECT subject, row_number() OVER (ORDER BY subject) AS number
         FROM (SELECT DISTINCT subject FROM (${allRowsSql(this.#files)}) WHERE subject IS NOT NULL)`,
    );
    const rows = `(SELECT t.* REPLACE (p.number AS subject)
      FROM ${parquetSql(this.#pathOf(table))} t JOIN ${parquetSql(people)} p ON p.subject = t.subject)`;
    return this.#fileOf(
      `SELECT *, ${quoteLiteral(table)} AS ${quoteIdentifier(TABLE_COLUMN)}
         FROM (${withRowNumbersSql(rows, steps, this.#numbered)} ORDER BY r.subject)`,
    );
  }

  readonly #numbered = (table: string): string =>
    `(SELECT *, 1 + file_row_number AS ${ROW} FROM ${parquetSql(this.#pathOf(table))})`;

  #pathOf(table: string): string {
    const path = this.#files[table];
    if (path) return path;
    throw new ScsError('FileMissing', `One Vault has no file of ${table}. Put one into each folder.`);
  }

  #fileOf(select: string): Promise<string> {
    return this.#once(select, (path) => this.#scratch.sql.run(`COPY (${select}) TO ${quoteLiteral(path)} (${FORMAT})`));
  }

  async #once(key: string, write: (path: string) => Promise<unknown>): Promise<string> {
    const known = this.#written.get(key);
    if (known) return known;
    const path = this.#scratch.newPath('parquet');
    await write(path);
    this.#written.set(key, path);
    return path;
  }
}
