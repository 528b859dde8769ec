/**
 * Connects a table's person, key and links with the inference of its columns. `toInfer` prepares
 * the table for that inference, and `withLinks` completes the result.
 *
 * A table is `owned` if its rows belong to people. It then names the person in its `subject`
 * column, or reaches the person through its `owner` link.
 */
import { SUBJECT, type Link } from '@scs/protocol/catalogue';
import { noteOf, quoteLiteral } from '@scs/protocol/core';
import type { DataFile } from '../import/layout.ts';
import type { InferredTable, TableFiles } from '../infer/index.ts';
import type { InferredColumn } from '../infer/inferred-column.ts';
import { LINKED_PERSON } from '../infer/subject.ts';
import { numberSql, type Candidate } from './candidates.ts';
import { joinSql, linkedPairs, PERSON, type FoundTable } from './schema.ts';

/**
 * Returns SQL for the rows of the table's file number `index`, with the added column PERSON. It has
 * the person to whom the owner link leads. Without such a link, each key counts as a person. In the
 * SQL, `r` is the file and `p` is the link's target.
 */
const rowsWithPersonSql = ({ owner, key }: FoundTable, file: DataFile, index: number): string => {
  const columns = owner?.columns ?? key;
  const aliases = columns.map((_, i) => `"link/key${i}"`);
  const values = columns.map((column, i) => `${numberSql(column, file, index)} AS ${aliases[i]}`);
  const withKeys = `(SELECT *, ${values.join()} FROM ${file.table.source}) r`;
  if (!owner) return `(SELECT *, hash(${aliases.join()}) AS ${PERSON} FROM ${withKeys})`;
  const join = joinSql(owner.target, [quoteLiteral(file.vault), ...aliases]);
  return `(SELECT r.*, p.${PERSON} FROM ${withKeys} LEFT ${join})`;
};

/** Sets a file's subject. Inference counts people, so a file that names none gets a column. */
const withPerson = (table: FoundTable, file: DataFile, index: number): DataFile => {
  if (table.subject) {
    const heading = table.subject.inFiles[index]?.name;
    return heading ? { ...file, settings: { ...file.settings, subject: heading } } : file;
  }
  const source = rowsWithPersonSql(table, file, index);
  const person = { name: LINKED_PERSON, type: 'BIGINT', sql: PERSON };
  const columns = [...file.table.columns, person];
  return { ...file, table: { ...file.table, source, columns }, settings: { ...file.settings, subject: person.name } };
};

/** A code is stored as it is, without a list or a range. */
const asCode = (from: string, isInteger = false): InferredColumn => ({
  rule: { kind: isInteger ? 'number' : 'text', from },
  notes: [],
});

const withoutRange = (inferred: InferredColumn): InferredColumn => {
  if (inferred.rule?.kind !== 'number') return inferred;
  const { range: _range, ...rule } = inferred.rule;
  return { ...inferred, rule };
};

/** Whether inference has listed the column's values, in the type that its links need. */
const hasFittingList = ({ rule, hints }: InferredColumn, isInteger: boolean): boolean => {
  if (isInteger) return rule?.kind === 'listedNumbers' && !('places' in rule);
  return rule?.kind === 'values' || hints?.common !== undefined;
};

/** Returns the column, and all that any chain of links joins with it. */
const joinedColumns = (column: Candidate, tables: readonly FoundTable[]): Set<Candidate> => {
  const pairs = linkedPairs(tables);
  const joined = new Set([column]);
  // The loop also visits the columns that it adds.
  for (const end of joined) {
    const partners = pairs.filter((pair) => pair.includes(end)).flat();
    for (const partner of partners) joined.add(partner);
  }
  return joined;
};

/**
 * Retypes a column that is part of a key or a link. Both ends of a link must be stored alike, and
 * no range may change a key.
 */
const keyColumn = (column: Candidate, inferred: InferredColumn, tables: readonly FoundTable[]): InferredColumn => {
  const ends = joinedColumns(column, tables);
  const keyedTables = tables.filter(({ key }) => key.some((part) => ends.has(part)));
  if (keyedTables.length === 0) return inferred;

  const kind = inferred.rule?.kind;
  const isDateOrTime = kind === 'aggregate' || kind === 'timestamp';
  if (isDateOrTime) return { ...inferred, hints: {} };

  const keysPeoplesRows = keyedTables.every(({ owned }) => owned);
  if (keysPeoplesRows) {
    const isUnlinked = ends.size === 1;
    if (kind && isUnlinked) return withoutRange(inferred);
    const isWholeKey = keyedTables.some(({ key }) => key.length === 1);
    if (isWholeKey) return { rule: { kind: 'key', from: column.name }, notes: [] };
  }
  const isInteger = [...ends].every((end) => end.isInteger);
  return hasFittingList(inferred, isInteger) ? inferred : asCode(column.name, isInteger);
};

/** Prepares a linked table for the inference of its columns. */
export const toInfer = (table: FoundTable, tables: readonly FoundTable[]): TableFiles => ({
  name: table.name,
  files: table.files.map((file, i) => withPerson(table, file, i)),
  withoutPeople: !table.owned,
  keys: [...table.key, ...table.links.flatMap(({ columns }) => columns)].map(({ name }) => name),
  retyped: (name, inferred) => {
    const column = table.columns.find((one) => one.name === name);
    const typed = column ? keyColumn(column, inferred, tables) : inferred;
    // A value of the type `key` belongs to one person, so a table without people has none.
    return typed.rule?.kind === 'key' && !table.owned ? asCode(name, column?.isInteger) : typed;
  },
});

const linkedDefinition = (inferred: InferredTable, table: FoundTable): InferredTable['definition'] => {
  const { subject, key } = table;
  const named = (columns: readonly Candidate[]): string[] =>
    columns.map((column) => (column === subject ? SUBJECT : column.name));
  const links = table.links.map((link): Link => ({
    columns: named(link.columns),
    table: link.target.name,
    ...(link === table.owner && { owner: true }),
    ...(link.maxMatches && { maxMatches: link.maxMatches }),
  }));
  const definition = { ...inferred.definition };
  if (!subject) {
    // Inference has derived these from the column that `withPerson` added.
    delete definition.subject;
    delete definition.rows;
  }
  if (!table.owned) definition.rows = 'without-people';
  if (key.length > 0) definition.key = named(key);
  if (links.length > 0) definition.links = links;
  return definition;
};

const linkedMappings = (
  { mappings }: InferredTable,
  { subject, key, repeats, count }: FoundTable,
): InferredTable['mappings'] =>
  mappings.map((inferred, file) => {
    const mapping = { ...inferred };
    if (!subject) mapping.subject = SUBJECT;
    else if (subject.filled < count) mapping.unmatched = 'skip';
    if (repeats > 0) {
      mapping.key = key[0]!.inFiles[file]!.name;
      mapping.changed = 'replace';
    }
    return mapping;
  });

/** Writes a table's key and links into its inferred definition and mappings. */
export const withLinks = (inferred: InferredTable, table: FoundTable): InferredTable => {
  const notes = [...inferred.notes];
  if (table.repeats > 0) {
    const key = table.key.map(({ name }) => name).join(', ');
    const text = `${table.repeats} of the rows repeat the key ${key}, and only the last row of each key is kept.`;
    notes.push(noteOf('key-repeated', text));
  }
  return {
    ...inferred,
    definition: linkedDefinition(inferred, table),
    mappings: linkedMappings(inferred, table),
    notes,
  };
};
