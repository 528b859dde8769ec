/** Chooses the columns that a statement needs. The others are neither inferred nor imported. */
import { isCurrencyName, isDeletionName, wordsOf } from '@scs/ingest';
import type { TableColumn } from '../names/headings.ts';
import type { Mentions } from '../names/mentions.ts';

/** Notes on other columns depend on these. */
const qualifiesOthers = (heading: string): boolean =>
  isCurrencyName(heading) ||
  isDeletionName(heading) ||
  wordsOf(heading).some((word) => /(unit|uom|einheit)s?$/.test(word));

/** Returns a test of whether a column is needed. `all` has the columns of all tables. */
export const columnNeed = (all: readonly TableColumn[], mentions: Mentions): ((column: TableColumn) => boolean) => {
  if (mentions.needsAllColumns()) return () => true;
  // The planner can suggest a column only if it knows it.
  const near = new Set(['subject', ...mentions.nearMisses(all.map(({ name }) => name))]);
  return ({ name, heading, inFiles }) =>
    mentions.names(name) ||
    near.has(name) ||
    qualifiesOthers(heading) ||
    inFiles.some((own) => own?.given ?? own?.expression);
};
