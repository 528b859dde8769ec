/** Names the columns that a table's files share, and finds the one that names the person. */
import { formatColumnNames, isInteger, isTime, hasFractions, sqlNameOf, unreadColumns, wordsOf } from '@scs/ingest';
import { ScsError } from '@scs/client/errors';
import type { Sample, SourceColumn, SourceFile, TableColumn } from './sample.ts';

const PERSON =
  'subject|person|patient|participant|respondent|individual|customer|cust|client|user|member|household|shopper|' +
  'visitor|student|pupil|learner|employee|emp|worker|applicant|borrower|policyholder|subscriber|player|athlete|' +
  'passenger|guest|donor|voter|kunden?|cliente';
const NUMBER = 'id|uuid|guid|key|no|nr|num|number|nummer|code';
/** The headings of a subject, without their spaces. An earlier pattern wins. */
const SUBJECT_HEADINGS = [
  /^subject$/,
  new RegExp(`^((${PERSON})(${NUMBER})|id(${PERSON})|u?subjid|pid|uid|mrn|seqn)$`),
  new RegExp(`^(${PERSON})$`),
  /^(id|uuid)$/,
  /^email(address)?$/,
];
/** A column such as `member` or `subject` with so few values is a category, and not a person. */
const MAX_CATEGORIES = 20;

/** Whether the heading is that of a number or code which only tells things apart. */
export const isKeyHeading = (heading: string): boolean =>
  /^(id|uuid|guid|key|no|nr|basket|receipt|invoice|encounter|session)$/.test(wordsOf(heading).at(-1) ?? '');

/** Returns why no import can read the column. It continues the sentence "column x ...". */
export const problemOf = ({ type, problem }: SourceColumn): string | undefined => {
  const isRead =
    ['VARCHAR', 'BLOB', 'UUID', 'BOOLEAN', '"NULL"'].includes(type) ||
    [isInteger, hasFractions, isTime].some((has) => has(type));
  return problem ?? (isRead ? undefined : `has the type ${type.slice(0, 40)}, which a Vault can't store`);
};

const namesIn = ({ path, table }: SourceFile): ReadonlyMap<string, SourceColumn> => {
  const named = new Map<string, SourceColumn>();
  for (const [i, column] of unreadColumns(table.columns, []).entries()) {
    if (column.name.trim() === '') continue;
    if (table.columns.some((other) => other !== column && other.name === column.name))
      throw new ScsError('ColumnTwice', `${path} has two columns called ${column.name}. Rename one of them.`);
    const base = sqlNameOf(column.name) || `column${i + 1}`;
    let name = base;
    for (let n = 2; named.has(name); n++) name = `${base}_${n}`;
    named.set(name, column);
  }
  return named;
};

/** The files may order and spell their columns differently. Throws ScsError. */
export const sharedColumns = (files: readonly SourceFile[]): readonly TableColumn[] => {
  const named = files.map((file) => ({ path: file.path, columns: namesIn(file) }));
  const [first, ...others] = named;
  if (!first) return [];
  for (const other of others) {
    const differences = [[first, other] as const, [other, first] as const].flatMap(([has, lacks]) => {
      const only = [...has.columns].filter(([name]) => !lacks.columns.has(name)).map(([, { name }]) => name);
      return only.length > 0 ? `Only ${has.path} has ${formatColumnNames(only)}.` : [];
    });
    if (differences.length > 0)
      throw new ScsError(
        'ColumnsDiffer',
        `The files of one table need the same columns. ${differences.join(' ')} Rename or remove these columns. ` +
          'If the files are different tables, put each into a folder of its own.',
      );
  }
  return [...first.columns].map(([name, column]) => ({
    name,
    heading: column.name.trim(),
    inFiles: named.flatMap(({ columns }) => columns.get(name) ?? []),
  }));
};

/** A user may write the heading or the name in SQL. */
export const columnCalled = (columns: readonly TableColumn[], wanted: string): TableColumn | undefined =>
  columns.find(({ heading }) => heading === wanted) ?? columns.find(({ name }) => name === sqlNameOf(wanted));

export const headingsOf = (columns: readonly TableColumn[]): string =>
  formatColumnNames(columns.map(({ heading }) => heading));

/**
 * Only a heading can say that a column names people. Distinct values can't, because an order's
 * number has them too. Throws ScsError NoSubjectColumn.
 */
export const guessSubject = async (
  sample: Sample,
  columns: readonly TableColumn[],
  path: string,
): Promise<TableColumn> => {
  const rows = sample.rows.reduce((sum, count) => sum + count, 0);
  for (const pattern of SUBJECT_HEADINGS) {
    const found: TableColumn[] = [];
    for (const column of columns.filter(({ name }) => pattern.test(name.replaceAll('_', ''))))
      if ((await sample.distinct(column)) > Math.min(MAX_CATEGORIES, rows / 10)) found.push(column);
    const [only, second] = found;
    if (only && second)
      throw new ScsError(
        'NoSubjectColumn',
        `Several columns of ${path} could name the person: ${headingsOf(found)}. Choose one, as in --subject ${only.name}.`,
      );
    if (only) return only;
  }
  // An export puts the number of a row first.
  const [first] = columns;
  const ifOneEach =
    first && (await sample.isUnique(first))
      ? `give --subject ${first.name}, which differs in each row`
      : 'add a column id that numbers the rows';
  throw new ScsError(
    'NoSubjectColumn',
    `No column of ${path} seems to name the person whom a row is about. If each row is another person, ${ifOneEach}. ` +
      `Otherwise name the person with --subject COLUMN; the file has ${headingsOf(columns)}.`,
  );
};
