/** Turns a join's searches for free text (split/side-texts.ts) into preliminary questions. */
import { preliminariesOf, type PlannedStatement, type PreliminaryQuestion, type Report } from './model.ts';
import { searchesOf } from './assemble/key-searches.ts';
import { Refusal, SqlError } from './refusal.ts';

/** Like any search for free text, it takes as much as its statement. */
const SEARCH_SHARE = 1 / 2;

/** `planAlone` plans an ordinary report, and throws SqlError. Throws Refusal. */
export const withSideSearches = (
  statement: PlannedStatement,
  planAlone: (text: string) => Report,
): PlannedStatement => {
  const { sideSearches = [], preliminary = [] } = statement;
  if (sideSearches.length === 0) return statement;
  const asSearch = (text: string): Report | undefined => {
    try {
      const report = planAlone(text);
      return !report.join && searchesOf(report).length === 1 && preliminariesOf(report).length === 0
        ? report
        : undefined;
    } catch (error) {
      if (error instanceof SqlError) return undefined;
      throw error;
    }
  };
  const questions = sideSearches.map(({ id, texts }): PreliminaryQuestion => {
    const ofSide = texts.values().map(asSearch).find(Boolean);
    if (!ofSide)
      throw new Refusal(
        'SqlCellsUnknown',
        'No search can find the values of this free text. Name them with WHERE ... IN (...).',
        undefined,
      );
    return { id, purpose: 'keys', share: SEARCH_SHARE, statement: ofSide.statements[0]!, ofSide };
  });
  return { ...statement, preliminary: [...questions, ...preliminary] };
};
