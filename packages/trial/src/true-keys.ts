/**
 * The keys of free texts for a true answer (docs/design/plans.md, "Free text"). A GROUP BY over free text has no listed
 * values, so a noised answer searches for the common ones, and puts all others into one row.
 */
import { MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import { OTHER_KEY, searchesOf, withKeys, withKeysOf, withoutFindings, type Report } from '@scs/client/planner';
import { sketchPlan, type ReportAnswer } from '@scs/client/sql';
import { valueOf } from './exact.ts';
import { resolveTask, type LocalTask, type LocalTerms } from './resolve.ts';

/** Resolving needs a budget, and nothing here depends on it. */
const EPSILON = 1_000_000n;

/** Counts the people with each value over all Vaults, for a Task with one search. */
const countPeopleByKey = async ({ plan, vaults }: LocalTask): Promise<Map<string, number>> => {
  const people = new Map<string, number>();
  for (const { vault, snapshot } of vaults) {
    if (!snapshot?.peopleByKey) continue;
    const [vaultCounts = []] = valueOf(await snapshot.peopleByKey(plan), vault);
    for (const [key, count] of vaultCounts) people.set(key, (people.get(key) ?? 0) + count);
  }
  return people;
};

/** The values that can be keys, with the commonest first. Ties go by the text. */
const commonestKeys = (people: ReadonlyMap<string, number>): string[] =>
  [...people.keys()]
    .filter((key) => key !== OTHER_KEY && key.length <= MAX_TEXT_CHARACTERS)
    .toSorted((a, b) => people.get(b)! - people.get(a)! || (a < b ? -1 : 1));

/** Answers each open search with the values that most people have in all Vaults together. */
const withCommonestKeys = async (report: Report, terms: LocalTerms): Promise<Report> => {
  const keysBySearch = new Map<string, string[]>();
  for (const search of searchesOf(report)) {
    const task = resolveTask({ text: report.source.text, plan: sketchPlan(report, [search]), epsilon: EPSILON }, terms);
    keysBySearch.set(search.key, commonestKeys(await countPeopleByKey(task)));
  }
  return withKeys(report, keysBySearch);
};

/**
 * Fills in the keys of each statement's free texts. A statement whose LIMIT cuts rows gets the true
 * commonest keys, so that a missed one shows. Any other, also a plain top list, gets those of the
 * noised `answer`, so that the row of all others means the same in both.
 */
export const withTrueKeys = async (report: Report, terms: LocalTerms, answer?: ReportAnswer): Promise<Report> => {
  const statements = report.statements.map((statement) => {
    const isLimited = statement.postProcessing.sql !== statement.unlimitedPostProcessing.sql;
    const noised = answer?.statements.find(
      (one) => withoutFindings(one.statement.text) === withoutFindings(statement.text),
    );
    const plans = isLimited ? [] : (noised?.answers ?? []).map(({ release }) => release.plan);
    return withKeysOf({ ...report, statements: [statement] }, ...plans).statements[0]!;
  });
  return withCommonestKeys({ ...report, statements }, terms);
};
