/**
 * Brings the columns of a table without people to the rows that link to it (ADR 0133). Only a scan
 * can read them, so they travel from there beside the link's own columns.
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
  /** Whether a key can be NULL for want of a match, while the columns keep their values. */
  readonly isMasked: boolean;
}

/**
 * Returns the name of the column behind a value. An outer join writes a column as CASE WHEN it
 * matches THEN the column END.
 */
const unmasked = (value: Expression | undefined): string | undefined => {
  if (value?.op === 'column') return value.name;
  const [, result, otherwise, surplus] = value?.op === 'case' ? value.args : [];
  return otherwise && !surplus && constantIn(otherwise) === null ? unmasked(result) : undefined;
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
  const { operator, inputs } = relation;
  const names = keys.map(unmasked);
  if (!names.every((name) => name !== undefined)) return undefined;
  const missing = (prefix: string): string[] =>
    [...wanted.keys()].filter((name) => !relation.columns.includes(prefix + name));
  const widened = (prefix: string, changed: typeof operator, below?: Linked, side = 0): Linked => {
    const added = missing(prefix).map((name) => [prefix + name, wanted.get(name)!] as const);
    return {
      prefix,
      isMasked: below?.isMasked || keys.some((key) => key?.op !== 'column'),
      relation: {
        ...relation,
        operator: withOrigin(changed, origins.get(operator)),
        inputs: below ? inputs.with(side, below.relation) : inputs,
        columns: [...relation.columns, ...added.map(([name]) => name)],
        facts: new Map([...relation.facts, ...factsOf(added)]),
      },
    };
  };

  if (operator.op === 'scan') {
    const path = names[0]!.slice(0, -link.columns[0]!.length);
    if (link.columns.some((name, i) => names[i] !== path + name)) return undefined;
    const prefix = path + linkedName([link]);
    const columns = [...operator.columns, ...missing(prefix).map((name) => prefix + name)];
    return widened(prefix, { ...operator, columns });
  }
  if (operator.op === 'project') {
    const values = names.map((name) => operator.columns.find((one) => one.name === name)?.value);
    if (!values.every((value) => value !== undefined)) return undefined;
    // Behind a bridge table, the link is followed from each of the matches that a copy picks among.
    const choices = values.map(choiceIn);
    const { bits, options } = choices[0]!;
    if (choices.some((choice) => choice.options.length !== options.length)) return undefined;
    const perOption: Linked[] = [];
    for (const i of options.keys()) {
      const optionKeys = choices.map((choice) => choice.options[i]);
      const below = withLinked(perOption.at(-1)?.relation ?? inputs[0]!, optionKeys, link, wanted);
      if (!below) return undefined;
      perOption.push(below);
    }
    const prefix = linkedName([{ ...link, columns: names }]);
    const added = missing(prefix).map((name) => ({
      name: prefix + name,
      value: picked({ bits, options: perOption.map((below) => column(below.prefix + name)) }),
    }));
    return widened(prefix, { ...operator, columns: [...operator.columns, ...added] }, perOption.at(-1));
  }
  // A column keeps its name through an aggregate only if it has one value in each group.
  const side = inputs.findIndex(({ columns }) => names.every((name) => columns.includes(name)));
  const below = inputs[side] && withLinked(inputs[side], names.map(column), link, wanted);
  if (!below) return undefined;
  const { prefix } = below;
  if (operator.op !== 'aggregate') return widened(prefix, operator, below, side);
  const kept = missing(prefix).map((name): Aggregate => ({
    name: prefix + name,
    fn: 'max',
    value: column(prefix + name),
  }));
  return widened(prefix, { ...operator, aggregates: [...operator.aggregates, ...kept] }, below);
};
