/** Maps files to the tables that the user has described, as `table check` would propose it. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { prefixedNote, type Note } from '@scs/protocol/core';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import { importAttributesOf, isCause, sqlNameOf } from '@scs/ingest';
import { proposeMapping } from '@scs/ingest/staging';
import { layoutNotes } from '../names/headings.ts';
import type { MappedFile } from './import-file.ts';
import { columnNamesOf, type DataFile } from './layout.ts';
import type { Mentions } from '../names/mentions.ts';
import { inFile, type Scratch } from '../files/scratch.ts';

/** The short name of the table shop.orders is orders. */
const shortName = ({ name }: Table): string => name.split('.').at(-1)!;

/** Finds a file's table by its name, or else as the one table that has most of its columns. */
const tableFor = (file: DataFile, tables: readonly Table[]): Table => {
  const named = tables.filter((table) => shortName(table) === file.name);
  const candidates = named.length > 0 ? named : tables;
  const fileColumns = columnNamesOf(file);
  const sharedColumns = ({ columns }: Table): number =>
    columns.filter(({ name }) => fileColumns.has(sqlNameOf(name).toLowerCase())).length;
  const [best, second] = candidates.toSorted((a, b) => sharedColumns(b) - sharedColumns(a));
  if (best && (!second || sharedColumns(best) > sharedColumns(second))) return best;
  throw new ScsError(
    'TableUnclear',
    `Which table is in ${file.path}? Name the file after one of ${tables.map(({ name }) => name).join(', ')}.`,
  );
};

/**
 * Whether the file is one too many: it is named after no table of the catalogue, and each of those
 * tables has a file of its own name in the same Vault.
 */
export const isUndescribed = (catalogue: Catalogue, file: DataFile, files: readonly DataFile[]): boolean => {
  const names = tablesOf(catalogue).map(shortName);
  const hasFile = (name: string): boolean => files.some((other) => other.vault === file.vault && other.name === name);
  return !names.includes(file.name) && names.every(hasFile);
};

/** The tables that the statement names, and those to which their links lead. */
const askedTables = (tables: readonly Table[], mentions: Mentions): Set<Table> => {
  const asked = new Set(tables.filter((table) => mentions.names(shortName(table))));
  // The loop also visits the tables that it adds.
  for (const { links = [] } of asked) {
    const targets = tables.filter(({ name }) => links.some((link) => link.table === name));
    for (const target of targets) asked.add(target);
  }
  return asked;
};

/** Whether the file is named after a table that no link leads to from the statement's tables. */
export const isUnasked = (catalogue: Catalogue, file: DataFile, mentions: Mentions): boolean => {
  if (!mentions.isSelective || file.isOnly) return false;
  const tables = tablesOf(catalogue);
  const asked = askedTables(tables, mentions);
  const fileTables = tables.filter((table) => shortName(table) === file.name);
  return asked.size > 0 && fileTables.length > 0 && !fileTables.some((table) => asked.has(table));
};

/**
 * `--subject` does not apply to a table that has no people or finds them by a link. Nor does it
 * apply to a folder's file that has the column which its table declares for the person.
 */
const takesSubjectOption = ({ withoutPeople, links, subject }: Table, file: DataFile): boolean => {
  if (withoutPeople || links?.some(({ owner }) => owner)) return false;
  return file.isAlone || !columnNamesOf(file).has(subject ?? '');
};

/** Proposes a file's mapping. `subject` is the column that names the person. Throws ScsError. */
export const describedFile = async (
  scratch: Scratch,
  catalogue: Catalogue,
  file: DataFile,
  subject: string | undefined,
): Promise<MappedFile & { readonly notes: readonly Note[] }> => {
  const table = tableFor(file, tablesOf(catalogue));
  const domain = table.name;
  const usesOption = subject !== undefined && takesSubjectOption(table, file);
  const settings = usesOption ? { subject, ...file.settings } : file.settings;
  const target = { attributes: importAttributesOf(catalogue, domain), catalogue, domain };
  const proposal = await proposeMapping(scratch.sql, { ...file, settings }, target).catch(inFile(file.path));
  const { mapping, questions, subjectQuestion } = proposal;
  if (subjectQuestion) throw new ScsError('ColumnMissing', subjectQuestion + layoutNotes([file]));
  // A trial has one delivery, so it needs no key by which a later one could correct a record.
  const { key: _key, keyWith: _keyWith, ...withoutKey } = mapping;
  return {
    file,
    domain,
    mapping: settings.key === undefined ? withoutKey : mapping,
    causes: questions.filter(isCause),
    notes: questions.filter(({ about }) => about.columns).map((question) => prefixedNote(`${file.path}: `, question)),
  };
};
