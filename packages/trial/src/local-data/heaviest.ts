/** Gives inferred tables the `heaviest` that their records keep to, for a trial and for a proposal. */
import { ImportError } from '@scs/ingest';
import { roundHeaviest, weighedIn, weightsIn, type Sql, type Weighed, type Weight } from '@scs/ingest/staging';
import { storedTables, tryChanges, type Catalogue } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import type { Scratch } from '../files/scratch.ts';
import type { OpenFile } from '../files/settings.ts';
import { parquetSql, tableWriter } from '../files/snapshot.ts';
import { uncheckedRecords } from '../import/import-file.ts';
import type { InferredTable } from '../infer/index.ts';
import type { StoredTable } from '../records.ts';

/**
 * The highest weight of each table and column: in any Vault, since each checks its own, and in all together, since one
 * may hold all the heavy people.
 */
const highestWeights = async (
  sql: Sql,
  catalogue: Catalogue,
  stored: readonly StoredTable[],
): Promise<Map<Weighed, Weight>> => {
  const weights: Weight[] = [];
  for (const [table, parts] of Map.groupBy(stored, (one) => one.table)) {
    const ofVaults = parts.map(
      ({ path }, i) =>
        `SELECT * REPLACE (hash(${i}, subject) AS subject) FROM ${parquetSql(path)} WHERE subject IS NOT NULL`,
    );
    for (const rows of new Set([...ofVaults, ofVaults.join(' UNION ALL ')]))
      weights.push(...(await weightsIn(sql, `(${rows})`, weighedIn(catalogue, table))));
  }
  return new Map(weights.toSorted((a, b) => a.percent - b.percent).map((weight) => [weight.of, weight]));
};

const declaring = <Item>(item: Item, weight: Weight | undefined): Item =>
  weight ? { ...item, heaviest: roundHeaviest(weight.percent) } : item;

/** For a trial, whose catalogue nobody else reads. */
export const withHeaviest = async (
  sql: Sql,
  catalogue: Catalogue,
  stored: readonly StoredTable[],
): Promise<Catalogue> => {
  const weights = await highestWeights(sql, catalogue, stored);
  return {
    ...catalogue,
    domains: catalogue.domains.map((one) => declaring(one, weights.get(one))),
    queryAttributes: catalogue.queryAttributes.map((one) => declaring(one, weights.get(one))),
  };
};

interface TableWithFiles extends InferredTable {
  /** In the order of `mappings`. */
  readonly files: readonly (OpenFile & { readonly vault?: string })[];
}

/** Reads all rows, since a sample has too few of each person. A file that can't be read so is left out. */
const storedRecords = async (
  scratch: Scratch,
  catalogue: Catalogue,
  tables: readonly TableWithFiles[],
): Promise<StoredTable[]> => {
  const stored: StoredTable[] = [];
  for (const schema of storedTables(catalogue)) {
    const table = tables.find(({ definition }) => definition.name === schema.name);
    if (!table || schema.withoutPeople) continue;
    for (const [i, file] of table.files.entries()) {
      const { vault = file.path } = file;
      const earlier = stored.filter((one) => one.vault === vault).map((one) => [one.table, one.path] as const);
      const mapped = { domain: schema.name, mapping: table.mappings[i]! };
      const write = tableWriter(schema, Object.fromEntries(earlier));
      const records = await uncheckedRecords(scratch, file.table, mapped, catalogue, write).catch((cause: unknown) =>
        cause instanceof ImportError ? undefined : Promise.reject(cause),
      );
      if (records) stored.push({ vault, table: schema.name, path: records.path });
    }
  }
  return stored;
};

const onePersonNote = ({ of, percent }: Weight): Note => {
  const [name, amount] = 'derivation' in of ? [of.name, 'it'] : ['The table', 'the rows'];
  const text = `${name} has no heaviest, because one person has so much of ${amount} that the number would tell of them. Answers will warn that their intervals can miss. If that person is no secret, write heaviest: ${roundHeaviest(percent)}%.`;
  return noteOf('heaviest-left-out', text);
};

/** For a proposal. It becomes public, so it leaves out a number that follows one person. */
export const withProposedHeaviest = async <Table extends TableWithFiles>(
  scratch: Scratch,
  tables: readonly Table[],
): Promise<readonly Table[]> => {
  const changes = tables.map(({ definition }) => ({ kind: 'setTable', table: definition }) as const);
  const { catalogue, faults } = tryChanges({ domains: [], canonicalAttributes: [], queryAttributes: [] }, changes);
  if (faults.length > 0) return tables;
  const weights = await highestWeights(scratch.sql, catalogue, await storedRecords(scratch, catalogue, tables));
  return tables.map((table) => {
    const { definition, notes } = table;
    const own = weighedIn(catalogue, definition.name).flatMap((one) => weights.get(one) ?? []);
    const shown = own.filter(({ followsOne }) => !followsOne);
    const ofRows = shown.find(({ of }) => !('derivation' in of));
    const ofColumn = (name: string) => shown.find((one) => one !== ofRows && one.of.name === name);
    return {
      ...table,
      definition: {
        ...declaring(definition, ofRows),
        columns: definition.columns.map((column) => declaring(column, ofColumn(column.name))),
      },
      notes: [...notes, ...own.filter(({ followsOne }) => followsOne).map(onePersonNote)],
    };
  });
};
