/**
 * Brings the columns of a table without people to the rows that link to it (docs/design/imports.md, "Linked tables").
 * Only a scan can read them, so they travel from there beside the link's own columns.
 *
 * For example, purchase.product_id links to the table product. To give a subquery over purchases
 * the product's brand, `withLinked` follows product_id down to the scan, reads the brand there, and
 * adds it to each operator on the way back.
 */
import { linkedName, type Aggregate, type Expression, type Step } from '@scs/protocol/sql';
import { choiceIn, picked } from './copies.ts';
import { factsOf, type PersonRelation } from './relation.ts';
import type { ValueSet } from './value-set.ts';
import { column, constantIn, origins, withOrigin } from './value.ts';

export interface Linked {
  readonly relation: PersonRelation;
  /** In `relation`, each linked column has this prefix before its own name. */
  readonly prefix: string;
  /**
   * Whether an outer join can make the link's key NULL. The linked columns keep their values in
   * such rows, so the caller must also test the key.
   */
  readonly isMasked: boolean;
}

/**
 * Returns the name of the column behind a value. An outer join writes a column as CASE WHEN it
 * matches THEN the column END.
 */
const unmasked = (value: Expression | undefined): string | undefined => {
  if (value?.op === 'column') return value.name;
  if (value?.op !== 'case' || value.args.length !== 3) return undefined;
  const [, result, otherwise] = value.args;
  return constantIn(otherwise!) === null ? unmasked(result) : undefined;
};

type Operator = PersonRelation['operator'];

/** The linked columns that one relation is to gain. */
interface Request {
  readonly relation: PersonRelation;
  readonly link: Step;
  /** The names that the link's columns have in the relation. */
  readonly keyNames: string[];
  readonly hasMaskedKey: boolean;
  readonly wanted: ReadonlyMap<string, ValueSet>;
}

const missingNames = ({ relation, wanted }: Request, prefix: string): string[] =>
  [...wanted.keys()].filter((name) => !relation.columns.includes(prefix + name));

/** The relation with the missing columns and a new operator. `below` replaces its input `side`. */
const widened = (request: Request, prefix: string, operator: Operator, below?: Linked, side = 0): Linked => {
  const { relation, wanted, hasMaskedKey } = request;
  const added = missingNames(request, prefix).map((name) => [prefix + name, wanted.get(name)!] as const);
  return {
    prefix,
    isMasked: below?.isMasked || hasMaskedKey,
    relation: {
      ...relation,
      operator: withOrigin(operator, origins.get(relation.operator)),
      inputs: below ? relation.inputs.with(side, below.relation) : relation.inputs,
      columns: [...relation.columns, ...added.map(([name]) => name)],
      facts: new Map([...relation.facts, ...factsOf(added)]),
    },
  };
};

const readAtScan = (request: Request, operator: Extract<Operator, { op: 'scan' }>): Linked | undefined => {
  const { keyNames, link } = request;
  // A linked column's name begins with the path of links that leads to it. The keys may be linked
  // columns themselves, and must then all begin with the same path.
  const path = keyNames[0]!.slice(0, -link.columns[0]!.length);
  if (link.columns.some((name, i) => keyNames[i] !== path + name)) return undefined;
  const prefix = path + linkedName([link]);
  const added = missingNames(request, prefix).map((name) => prefix + name);
  return widened(request, prefix, { ...operator, columns: [...operator.columns, ...added] });
};

const carryThroughProject = (request: Request, operator: Extract<Operator, { op: 'project' }>): Linked | undefined => {
  const { relation, keyNames, link, wanted } = request;
  const values = keyNames.map((name) => operator.columns.find((one) => one.name === name)?.value);
  if (!values.every((value) => value !== undefined)) return undefined;

  // After a join to a bridge table, a key is a CASE that picks one of several matches (copies.ts).
  // The link is followed from each of these options. An ordinary key has one option.
  const choices = values.map(choiceIn);
  const { bits, options } = choices[0]!;
  if (choices.some((choice) => choice.options.length !== options.length)) return undefined;
  const perOption: Linked[] = [];
  let input = relation.inputs[0]!;
  for (const i of options.keys()) {
    const optionKeys = choices.map((choice) => choice.options[i]);
    const below = withLinked(input, optionKeys, link, wanted);
    if (!below) return undefined;
    perOption.push(below);
    input = below.relation;
  }

  const prefix = linkedName([{ ...link, columns: keyNames }]);
  const added = missingNames(request, prefix).map((name) => ({
    name: prefix + name,
    value: picked({ bits, options: perOption.map((below) => column(below.prefix + name)) }),
  }));
  return widened(request, prefix, { ...operator, columns: [...operator.columns, ...added] }, perOption.at(-1));
};

/** Handles the operators through which a column keeps its name. */
const carryByName = (request: Request): Linked | undefined => {
  const { relation, keyNames, link, wanted } = request;
  const { operator, inputs } = relation;
  const side = inputs.findIndex(({ columns }) => keyNames.every((name) => columns.includes(name)));
  if (side < 0) return undefined;
  const below = withLinked(inputs[side]!, keyNames.map(column), link, wanted);
  if (!below) return undefined;
  const { prefix } = below;
  if (operator.op !== 'aggregate') return widened(request, prefix, operator, below, side);
  // A column keeps its name through an aggregate only if it has one value in each group.
  const kept = missingNames(request, prefix).map((name): Aggregate => ({
    name: prefix + name,
    fn: 'max',
    value: column(prefix + name),
  }));
  return widened(request, prefix, { ...operator, aggregates: [...operator.aggregates, ...kept] }, below);
};

/**
 * Adds the `wanted` columns at the scan, and carries them up through each operator. Undefined
 * unless `keys` are the link's columns, as one row of its table has them.
 */
export const withLinked = (
  relation: PersonRelation,
  keys: readonly (Expression | undefined)[],
  link: Step,
  wanted: ReadonlyMap<string, ValueSet>,
): Linked | undefined => {
  const keyNames = keys.map(unmasked);
  if (!keyNames.every((name) => name !== undefined)) return undefined;
  const hasMaskedKey = keys.some((key) => key?.op !== 'column');
  const request: Request = { relation, link, keyNames, hasMaskedKey, wanted };
  const { operator } = relation;
  if (operator.op === 'scan') return readAtScan(request, operator);
  if (operator.op === 'project') return carryThroughProject(request, operator);
  // The rows of a union come from two scans, and only one of them would gain the columns.
  if (operator.op === 'union') return undefined;
  return carryByName(request);
};
