import { nearestName } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';

/**
 * The table of that name, or the only one whose name ends so. If there is none, a sentence that
 * says what there is.
 */
export const findTable = (name: string, tables: readonly Table[]): Table | string => {
  const ending = tables.filter((table) => table.name.endsWith(`.${name}`));
  const found = tables.find((table) => table.name === name) ?? (ending.length === 1 ? ending[0] : undefined);
  if (found) return found;
  const names = tables.map((table) => table.name);
  const endings = names.map((full) => full.split('.').at(-1)!);
  const nearest = nearestName(name, names) ?? nearestName(name, endings);
  return `There is no table ${name}. ${nearest ? `Did you mean ${nearest}?` : `The tables are ${names.join(', ')}.`}`;
};
