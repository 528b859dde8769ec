/** Opens everything that a Vault has stored, with its owner's keys. */
import { readdir, readFile } from 'node:fs/promises';
import { join, parse, relative, sep } from 'node:path';
import { inflateRawSync } from 'node:zlib';
import { decodeCanonical, fromHex, hex, quoteIdentifier } from '@scs/protocol/core';
import { consentRowsOf } from '@scs/vault/internal/journal/packed-consents.ts';
import { unpackSubjectIds } from '@scs/vault/internal/journal/subject-ids.ts';
import type { Row } from '@scs/vault/internal/store/database/database.ts';
import { ENTRY_KINDS } from '@scs/vault/internal/store/journaling/entry-kinds.ts';
import { Entry } from '@scs/vault/internal/store/journaling/entry-schema.ts';
import { declaredTables } from '@scs/vault/internal/store/personal-data/tables.ts';
import type { TableDeclaration } from '@scs/vault/internal/store/personal-data/declaration.ts';
import { decryptFile } from '@scs/vault/internal/store/personal-files.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { copiedIn } from '@scs/vault/testing/a-store.ts';
import { segmentRows } from '@scs/vault/testing/store-contents.ts';

/** One row, entry or file. */
export interface Stored {
  readonly place: string;
  readonly text: string;
  /** A file has no declaration. */
  readonly erasure?: TableDeclaration['erasure'];
}

const textOf = (value: unknown): string => {
  if (value instanceof Uint8Array) return `${Buffer.from(value).toString()} ${hex(value)}`;
  return typeof value === 'object' && value !== null ? Object.values(value).map(textOf).join(' ') : String(value);
};

/** The ledger has a bit for each account, in words of 32. */
const idsInWord = ({ word, joined, bits = joined }: Row): bigint[] => {
  if (typeof word !== 'bigint' || typeof bits !== 'bigint') return [];
  return Array.from({ length: 32 }, (_, i) => BigInt(i)).flatMap((i) => ((bits >> i) & 1n ? word * 32n + i : []));
};
const packedIn = (entry: Entry): unknown => {
  if (entry.kind === 'consents') return consentRowsOf(entry);
  if (entry.kind === 'covered') return unpackSubjectIds(entry.ids);
  if (entry.kind === 'cohort') return unpackSubjectIds(entry.joined);
  return 'members' in entry ? unpackSubjectIds(entry.members) : '';
};

/** These two hold the same entries as the journal's copy. */
const JOURNAL_TABLES = ['journal', 'import_entries'];

/** Throws if the database has a table that nobody declared. */
const rowsOf = (store: VaultStore): Promise<Stored[]> =>
  store.database.read(async (sql) => {
    const declared = new Map(declaredTables([...store.storedColumns.keys()]));
    const stored: Stored[] = [];
    for (const place of await sql.texts('SELECT table_name FROM duckdb_tables()')) {
      const { erasure } = declared.get(place) ?? declared.get(quoteIdentifier(place)) ?? {};
      if (!erasure) throw new Error(`the table ${place} is not declared`);
      if (JOURNAL_TABLES.includes(place)) continue;
      for (const row of await sql.rows(`FROM ${quoteIdentifier(place)}`))
        stored.push({ place, erasure, text: textOf([row, idsInWord(row)]) });
    }
    return stored;
  });

const segmentsOf = async (store: VaultStore): Promise<Map<string, string>> => {
  const texts = new Map<string, string>();
  for (const id of await store.database.read((sql) => sql.texts('SELECT id FROM snapshots')))
    for (const segment of (await store.snapshot(BigInt(id))).ranges.flatMap(({ segments }) => segments))
      texts.set(String(segment.id), textOf(await segmentRows(store, segment)));
  return texts;
};

/** `folder` holds the volume, the scratch space and the journal's copy. */
export const everythingIn = async (store: VaultStore, folder: string): Promise<Stored[]> => {
  const stored = await rowsOf(store);
  const keys = new Map<string, Uint8Array>();
  for (const { id, key } of await store.database.read((sql) => sql.rows('FROM documents')))
    keys.set(String(id), key as Uint8Array);
  for await (const { entry: bytes } of copiedIn(folder, store.vault).journalCopy!(store.keys).read(0n)) {
    const entry = Entry.parse(decodeCanonical(bytes));
    const { erasure } = ENTRY_KINDS[entry.kind];
    stored.push({ place: `entry ${entry.kind}`, erasure, text: textOf([decodeCanonical(bytes), packedIn(entry)]) });
    if ('id' in entry && 'key' in entry) keys.set(String(entry.id), fromHex(entry.key));
  }

  const segments = await segmentsOf(store);
  for (const file of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const kind = parse(file.parentPath).name;
    if (!file.isFile() || relative(folder, file.parentPath).split(sep).includes('import')) continue;
    const id = parse(file.name).name;
    const bytes = await readFile(join(file.parentPath, file.name));
    let text = kind === 'snapshots' ? segments.get(id) : bytes.toString('latin1');
    if (kind === 'documents') text = decryptFile(bytes, keys.get(id)!)?.toString();
    if (kind === 'attachments') text = inflateRawSync(decryptFile(bytes, keys.get(id)!)!).toString();
    if (text === undefined) throw new Error(`no key opens ${kind}/${file.name}`);
    stored.push({ place: `file in ${kind}`, text });
  }
  return stored;
};
