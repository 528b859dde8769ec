/**
 * Finds stored texts whose ends statements don't see, although their column is not long. They come from the imports of
 * an earlier release, or the table has changed since their import. Only the owner may hear of them, because one
 * person's text decides it.
 */
import { importAttributesOf, longColumnLine } from '@scs/ingest';
import { isTooLongSql, type Sql } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import { recordsTable } from '../store/database/schema.ts';
import type { VaultStore } from '../store/vault-store.ts';

interface CutTexts {
  readonly notice: string;
  /** The imports that brought them. */
  readonly imports: readonly string[];
}

export const cutTextsIn = async (sql: Sql, { catalogue, storedColumns }: VaultStore): Promise<CutTexts[]> => {
  const found: CutTexts[] = [];
  for (const [domain, stored] of storedColumns)
    for (const attribute of importAttributesOf(catalogue, domain)) {
      const { name, shortText } = attribute;
      if (shortText === undefined || !stored.some((column) => column.name === name)) continue;
      const imports = await sql.texts(
        `SELECT DISTINCT coalesce("import/id", 0)::VARCHAR FROM ${recordsTable(domain)} WHERE ${isTooLongSql(quoteIdentifier(name))}`,
      );
      const notice = `Column ${shortText} of ${domain} holds texts of more than ${MAX_TEXT_CHARACTERS} characters, so answers that read their ends are wrong. Give its table file the column ${longColumnLine(attribute, shortText)}`;
      if (imports.length > 0) found.push({ notice, imports });
    }
  return found;
};

export const cutTextNotices = async (store: VaultStore): Promise<string[]> =>
  (await store.database.read((sql) => cutTextsIn(sql, store))).map(({ notice }) => notice);
