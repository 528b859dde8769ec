/** Maps files to the tables that the user has described, as `import --check` would propose it. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import { foldColumnName, formatColumnNames, importAttributesOf, propose } from '@scs/ingest';
import { firstRows } from '@scs/vault/staging';
import type { MappedFile } from './import-file.ts';
import { columnNamesOf, type DataFile } from './layout.ts';
import { fileError, type Scratch } from './scratch.ts';

/** A file of another name belongs to the one table that has most of its columns. */
const tableFor = (file: DataFile, tables: readonly Table[]): Table => {
  const named = tables.filter(({ name }) => name.split('.').at(-1) === file.name);
  const own = columnNamesOf(file);
  const fit = ({ columns }: Table): number => columns.filter(({ name }) => own.has(foldColumnName(name))).length;
  const [best, second] = (named.length > 0 ? named : tables).toSorted((a, b) => fit(b) - fit(a));
  if (best && (!second || fit(best) > fit(second))) return best;
  throw new ScsError(
    'TableUnclear',
    `Which table is in ${file.path}? Name the file after one of ${tables.map(({ name }) => name).join(', ')}.`,
  );
};

/** `subject` is the column that names the person. Throws ScsError. */
export const describedFile = async (
  scratch: Scratch,
  catalogue: Catalogue,
  file: DataFile,
  subject: string | undefined,
): Promise<MappedFile & { readonly notes: readonly string[] }> => {
  const domain = tableFor(file, tablesOf(catalogue)).name;
  const sample = await firstRows(scratch, file.table).catch((cause: unknown) => {
    throw fileError(cause, file.path);
  });
  const { mapping, questions } = propose(sample, importAttributesOf(catalogue, domain), {
    preset: subject === undefined ? {} : { subject },
  });
  if (subject === undefined && !columnNamesOf(file).has(foldColumnName(mapping.subject)))
    throw new ScsError(
      'ColumnMissing',
      `Which column of ${file.path} names the person? Give it with --subject. The file has ${formatColumnNames(sample.columns.map(({ name }) => name))}.`,
    );
  // A trial has one delivery, so it needs no key by which a later one could correct a record.
  const { key: _key, keyWith: _keyWith, ...reading } = mapping;
  return {
    file,
    domain,
    mapping: reading,
    notes: questions
      .filter((question) => question.startsWith('Column '))
      .map((question) => `${file.path}: ${question}`),
  };
};
