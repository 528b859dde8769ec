/**
 * Reads what the Tasks of release 5 keep outside of a presentation
 * (docs/design/planner.md, "Results outlive the planner").
 */
import { parseJsonAs } from '@scs/protocol/core';
import { LookalikeDesign } from '@scs/planner/formats';

/** Release 5 signed fits and audiences without a presentation, and this was its planner. */
export const PLANNER_OF_RELEASE_5 = 3;

const HEADER = '-- lookalike ';

/** Release 5 wrote a lookalike's design as JSON into the first line of its statement. */
export const designInComment = (sql: string): LookalikeDesign | undefined => {
  if (!sql.startsWith(HEADER)) return undefined;
  return parseJsonAs(LookalikeDesign, sql.slice(HEADER.length, sql.indexOf('\n')));
};
