/** Turns a formula's terms into the columns of a fit. */
import { ifSettable, mention, msg } from '@scs/protocol/core';
import { integer } from '../algebra/value.ts';
import type { PlannedRows, RowColumn } from '../plan-rows.ts';
import { categoryColumn, featureColumn, named, referenceFirst, type EncodedColumn } from './columns.ts';
import type { Formula } from './formula.ts';

/** Whether the term means the Vault. A column of the statement called `vault` takes precedence. */
const isVault = ({ columns }: PlannedRows, name: string): boolean =>
  name === 'vault' && columns.every((one) => one.name !== name);

/** The statement's columns that the formula reads, in the statement's order. Throws SqlError. */
export const columnsUsed = (
  rows: PlannedRows,
  { features }: Formula,
  outcomes: readonly (string | undefined)[],
): RowColumn[] => {
  const names = [...features.filter((name) => !isVault(rows, name)), ...outcomes.filter((name) => name !== undefined)];
  const used = names.map((name) => named(rows, name));
  const twice = used.find((column, i) => used.indexOf(column) < i);
  if (twice) throw twice.refusal('SqlInvalid', `${twice.name} has two parts in the formula. Leave one out.`);
  return rows.columns.filter((column) => used.includes(column));
};

/** Indicators for the Vaults. They are 0 in the plan, and each slice turns its own Vault's to 1. */
const vaultColumn = (
  { refusal }: PlannedRows,
  vaults: readonly string[],
  reference: string | undefined,
): EncodedColumn => {
  if (vaults.length < 2)
    throw refusal(
      'SqlInvalid',
      msg`The term vault needs two or more Vaults.${ifSettable(msg` Name the cluster with ${mention('context')}, or give ${mention('data')} for each.`)}`,
    );
  const values = referenceFirst({ name: 'vault', refusal }, vaults, reference).map((i) => vaults[i]!);
  return { description: { name: 'vault', values, vaults: true }, integers: values.slice(1).map(() => integer(0)) };
};

/**
 * Encodes the formula's features. `vaults` names the Vaults that will be asked. Throws SqlError.
 */
export const formulaColumns = (
  rows: PlannedRows,
  { features, categories, interactions }: Formula,
  vaults: readonly string[],
): EncodedColumn[] => {
  const encoded = features.map((name) => {
    if (isVault(rows, name)) return vaultColumn(rows, vaults, categories.get(name));
    return categories.has(name)
      ? categoryColumn(named(rows, name), categories.get(name))
      : featureColumn(named(rows, name));
  });
  // An interaction is recorded once: the later of its two features names the earlier.
  return encoded.map(({ description, integers }, i) => {
    const interacts = encoded
      .filter(
        (_, j) => j < i && interactions.some((pair) => pair.includes(features[i]!) && pair.includes(features[j]!)),
      )
      .map((earlier) => earlier.description.name);
    return { description: { ...description, ...(interacts.length > 0 && { interacts }) }, integers };
  });
};
