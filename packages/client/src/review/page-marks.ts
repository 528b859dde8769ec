/** Explains the marks on a study's page. */
import type { ApprovedStudy } from '@scs/protocol/rules';
import { hasMarks, markConfusable, MARKS_EXPLAINED } from '@scs/planner/marks';

type Page = ApprovedStudy['page'];

const MARKS = 'marks';
const WITH_SQL = new Set(['cohort', 'criteria', 'outputs']);

/** The page's entry that explains marks. It is empty if none of the lines has a mark. */
export const marksFact = (lines: readonly string[]): Page[number] => [
  MARKS,
  lines.some(hasMarks) ? [MARKS_EXPLAINED] : [],
];

export const withMarksFact = (page: Page): Page => [...page, marksFact(page.flatMap(([, lines]) => lines))];

/** Marks the SQL on a stored page of release 7, which has it as the submitter wrote it. */
export const storedPage = (page: Page): Page =>
  page.some(([heading]) => heading === MARKS)
    ? page
    : withMarksFact(
        page.map(([heading, lines]) => [heading, WITH_SQL.has(heading) ? lines.map(markConfusable) : lines]),
      );
