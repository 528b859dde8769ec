/** Maps files to the tables that the user has described, as `table check` would propose it. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { prefixedNote, type Note } from '@scs/protocol/core';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import { importAttributesOf, sqlNameOf } from '@scs/ingest';
import { proposeMapping } from '@scs/ingest/staging';
import { layoutNotes } from '../names/headings.ts';
import type { MappedFile } from './import-file.ts';
import { columnNamesOf, type DataFile } from './layout.ts';
import type { Mentions } from '../names/mentions.ts';
import { inFile, type Scratch } from '../files/scratch.ts';

/** Finds a file's table by its name, or else as the one table that has most of its columns. */
const tableFor = (file: DataFile, tables: readonly Table[]): Table => {
  const named = tables.filter(({ name }) => name.split('.').at(-1) === file.name);
  const fileColumns = columnNamesOf(file);
  const sharedColumns = ({ columns }: Table): number =>
    columns.filter(({ name }) => fileColumns.has(sqlNameOf(name).toLowerCase())).length;
  const [best, second] = (named.length > 0 ? named : tables).toSorted((a, b) => sharedColumns(b) - sharedColumns(a));
  if (best && (!second || sharedColumns(best) > sharedColumns(second))) return best;
  throw new ScsError(
    'TableUnclear',
    `Which table is in ${file.path}? Name the file after one of ${tables.map(({ name }) => name).join(', ')}.`,
  );
};

/**
 * Whether the table file leaves out this file of a folder, whose other files are named after all
 * its tables.
 */
export const isUndescribed = (catalogue: Catalogue, file: DataFile, files: readonly DataFile[]): boolean => {
  const names = tablesOf(catalogue).map(({ name }) => name.split('.').at(-1));
  return (
    !names.includes(file.name) &&
    names.every((name) => files.some((one) => one.vault === file.vault && one.name === name))
  );
};

/** Whether the file is named after a table that no link leads to from the statement's tables. */
export const isUnasked = (catalogue: Catalogue, file: DataFile, mentions: Mentions): boolean => {
  if (!mentions.isSelective || file.isOnly) return false;
  const tables = tablesOf(catalogue);
  const shortName = ({ name }: Table): string => name.split('.').at(-1)!;
  const asked = new Set(tables.filter((table) => mentions.names(shortName(table))));
  for (const { links = [] } of asked)
    for (const target of tables.filter(({ name }) => links.some(({ table }) => table === name))) asked.add(target);
  const fileTables = tables.filter((table) => shortName(table) === file.name);
  return asked.size > 0 && fileTables.length > 0 && !fileTables.some((table) => asked.has(table));
};

/** Proposes a file's mapping. `subject` is the column that names the person. Throws ScsError. */
export const describedFile = async (
  scratch: Scratch,
  catalogue: Catalogue,
  file: DataFile,
  subject: string | undefined,
): Promise<MappedFile & { readonly notes: readonly Note[] }> => {
  const { name: domain, withoutPeople, links, subject: declaredSubject } = tableFor(file, tablesOf(catalogue));
  const ignoresSubjectOption =
    (withoutPeople ?? links?.some(({ owner }) => owner)) ||
    (!file.isAlone && columnNamesOf(file).has(declaredSubject ?? ''));
  const settings = { ...(subject !== undefined && !ignoresSubjectOption && { subject }), ...file.settings };
  const target = { attributes: importAttributesOf(catalogue, domain), catalogue, domain };
  const proposal = await proposeMapping(scratch.sql, { ...file, settings }, target).catch(inFile(file.path));
  const { mapping, questions, subjectQuestion } = proposal;
  if (subjectQuestion) throw new ScsError('ColumnMissing', subjectQuestion + layoutNotes([file]));
  // A trial has one delivery, so it needs no key by which a later one could correct a record.
  const { key: _key, keyWith: _keyWith, ...reading } = mapping;
  return {
    file,
    domain,
    mapping: settings.key === undefined ? reading : mapping,
    notes: questions.filter(({ about }) => about.columns).map((question) => prefixedNote(`${file.path}: `, question)),
  };
};
