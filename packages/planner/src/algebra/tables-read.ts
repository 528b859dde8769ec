/**
 * Finds the tables under a relation, and follows the key `SUBJECT` through it. In a join across
 * Vaults, that column stands for the person within one Vault, so that a Vault's tables can be
 * joined on it.
 */
import { withLinkedColumns, type Table } from '@scs/protocol/sql';
import { SUBJECT, type PersonRelation, type RelationTree } from './relation.ts';
import { column, TRUE } from './value.ts';

/** Each relation of the trees once, however many others read it. */
export const relationsIn = <Tree extends { readonly inputs: readonly Tree[] }>(trees: readonly Tree[]): Tree[] => {
  const all = new Set(trees);
  // A loop over a Set also visits the relations that are added meanwhile.
  for (const { inputs } of all) for (const input of inputs) all.add(input);
  return [...all];
};

/** The names of the scanned tables, sorted. */
export const tablesUnder = (trees: readonly RelationTree[]): string[] => {
  const names = relationsIn(trees).flatMap(({ operator }) => (operator.op === 'scan' ? (operator.table ?? []) : []));
  return [...new Set(names)].toSorted();
};

/** The tables, each with the columns of tables without people that the trees scan in it. */
export const withColumnsLinkedIn = (
  trees: readonly RelationTree[],
  tables: readonly Table[],
  known: readonly Table[],
): Table[] => {
  const inSlices = relationsIn(trees).flatMap(({ partial }) => partial?.relation ?? []);
  const scans = relationsIn([...trees, ...inSlices]).flatMap(({ operator }) =>
    operator.op === 'scan' ? operator : [],
  );
  const linked = withLinkedColumns(known, [{ domain: '', relations: scans }]);
  return tables.map((table) => linked.find(({ name }) => name === table.name) ?? table);
};

/** Whether the column is the key `SUBJECT`, under any name. */
export const isSubjectKey = ({ operator, inputs }: PersonRelation, name: string): boolean => {
  if (operator.op === 'scan') return name === SUBJECT;
  const value = operator.op === 'project' ? operator.columns.find((one) => one.name === name)?.value : column(name);
  if (value?.op !== 'column') return false;
  const input = inputs.find(({ columns }) => columns.includes(value.name));
  return input !== undefined && isSubjectKey(input, value.name);
};

const rewritten = new WeakMap<RelationTree, RelationTree>();

/**
 * Replaces the scanned column `SUBJECT` by a constant, for the part of a join that runs in a
 * Vault's slices. Every operator there stays within one subject, so the key need not tell any
 * apart.
 */
export const withConstantSubject = (tree: RelationTree): RelationTree => {
  const { operator, inputs } = tree;
  if (operator.op === 'scan' && operator.columns.includes(SUBJECT)) {
    const scanned = { operator: { ...operator, columns: operator.columns.filter((name) => name !== SUBJECT) }, inputs };
    const columns = operator.columns.map((name) => ({ name, value: name === SUBJECT ? TRUE : column(name) }));
    return { operator: { op: 'project', columns }, inputs: [scanned] };
  }
  const result = rewritten.get(tree) ?? { operator, inputs: inputs.map(withConstantSubject) };
  rewritten.set(tree, result);
  return result;
};
