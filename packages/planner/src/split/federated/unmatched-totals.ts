/**
 * Finds the totals of one table that stand beside a join, as cost does beside attributed revenue. They read as if they
 * covered the whole table, but a Vault sends a join only the people whom it can match.
 */
import type { Identifier } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import { relationsIn, tablesUnder } from '../../algebra/tables-read.ts';
import { writtenLabel } from '../../formats/written-label.ts';
import type { Block } from '../../model.ts';

const treesOf = ({ groupings }: Block) => relationsIn(groupings.map(({ relation }) => relation));

const readsOneSide = (block: Block): boolean =>
  treesOf(block).every(({ operator }) => ['carried', 'filter', 'project'].includes(operator.op));

export const unmatchedTotalNotes = (
  blocks: readonly Block[],
  tables: readonly Table[],
  { name }: Identifier,
): Note[] => {
  if (blocks.every(readsOneSide)) return [];
  const mayLackIdentifier = (block: Block): boolean => {
    const read = tablesUnder(treesOf(block).flatMap(({ partial }) => partial?.relation ?? []));
    return tables.some((table) => read.includes(table.name) && table.subject !== name);
  };
  const labels = blocks
    .filter((block) => readsOneSide(block) && mayLackIdentifier(block))
    .flatMap(({ groupings: [grouping], measures }) =>
      grouping!.sums.flatMap(({ of, label }, i) => (of.fn === 'people' ? [] : writtenLabel(label, measures, i))),
    );
  if (labels.length === 0) return [];
  const text = `Beside a join, ${[...new Set(labels)].join(' and ')} covers only the people who have ${name} and consent to matching. For the whole table, ask it in a report of its own.`;
  return [noteOf('only-matchable-people', text)];
};
