/**
 * Tells an owner what an approval allows, from the template that the Vault checks Tasks against.
 * A template is an approved plan in which some parts may vary, such as the constant of a parameter
 * or a contribution bound. So an approval allows more numbers than its statement shows.
 *
 * A contribution bound is the most that one person may add to a sum, and larger values are clipped
 * to it. A Task may count the people above a bound. Such bounds must lie on a fixed grid, and
 * `oddBounds` lists those of the approved plan that do not. A cell is one group of an answer.
 */
import { quoteLiteral } from '@scs/protocol/core';
import {
  comparedColumns,
  oddBounds,
  STEPS_PER_DOUBLING,
  templateOf,
  type StatementRequest,
  type Template,
} from '@scs/protocol/rules';
import { markQuoted, useOfRows } from '@scs/client/sql';

export type Fact = readonly [name: string, lines: readonly string[]];

const OPERATORS: Readonly<Record<string, string>> = { eq: '=', ne: '<>', lt: '<', le: '<=', gt: '>', ge: '>=' };
const comparisonText = ({ column, op, constants }: Template['open'][number]): string => {
  const list = constants.map((value) => quoteLiteral(markQuoted(String(value)))).join(', ');
  return op === 'in' ? `(${list}) for ${column}` : `${column} ${OPERATORS[op]} ${list}`;
};

/** The noised numbers that one piece of a plan lets out of the Vault. */
type Release = NonNullable<Template['pieces'][number]['release']>;
const releasesOf = ({ pieces }: Template): Release[] => pieces.flatMap(({ release }) => release ?? []);

const canCountOverSeveralSums = ({ sums, cells }: Release): boolean => {
  const isGrouped = cells > 1;
  return isGrouped ? sums.length > 1 : sums.length > 2;
};
const clipsSumsTogether = ({ sums }: Release): boolean => sums.some(({ sharedFactor }) => sharedFactor !== undefined);

/** Lists the numbers that a submitter can obtain from contribution bounds and their clipping. */
const boundLines = (releases: readonly Release[]): string[] => {
  if (releases.length === 0) return [];
  const lines = [
    'each sum under any bound, and noised counts of the people above a bound, however few',
    `those counts only at round bounds, at a range's end and at ${STEPS_PER_DOUBLING} steps per doubling`,
  ];
  const offGridBounds = new Set(releases.flatMap((release) => release.sums.flatMap((sum) => oddBounds(sum, release))));
  if (offGridBounds.size > 0) lines.push(`also at the plan's own bounds: ${[...offGridBounds].join(', ')}`);
  if (releases.some(canCountOverSeveralSums))
    lines.push('one such count over several sums of a statement, which shows how many are high in both');
  if (releases.some(clipsSumsTogether))
    lines.push('clipping some sums together, as for a mean, which shows how they are related');
  if (releases.some(({ sums }) => sums.some(({ hasLoss }) => hasLoss)))
    lines.push('the noised amount that clipping takes from each group');
  if (releases.some(({ clipped }) => clipped))
    lines.push('a noised count of the people who have more matches than a join keeps');
  return lines;
};

/** Lists the kinds of numbers that a submitter can obtain under this template. */
export const releasedLines = (
  template: Template,
  { isTextChecked }: Pick<StatementRequest, 'isTextChecked'>,
): string[] => {
  const releases = releasesOf(template);
  const lines: string[] = [];
  if (!isTextChecked) lines.push('only what the plan has, whatever its text says');
  if (releases.some(({ kind }) => kind === 'sums'))
    lines.push('each noised sum of each group, also those that HAVING, LIMIT or an outer query leave out');
  lines.push(...boundLines(releases));
  const searchedColumns = template.pieces.flatMap((piece) => piece.searched ?? []).flatMap(({ reads }) => reads);
  for (const column of new Set(searchedColumns))
    lines.push(`any values of ${column} that the submitter names, even rare ones, and how many people have several`);
  return lines;
};

/** Lists which constants, groups and bins a submitter may change. */
const parameterLines = (template: Template): string[] => {
  const bins = releasesOf(template).flatMap(({ sums }) => sums.map((sum) => template.binsOf(sum)));
  const lines = [
    ...template.open.map((comparison) => `${comparisonText(comparison)} may change`),
    ...template.fixed.map((comparison) => `${comparisonText(comparison)} stays as it is`),
    ...template.openGroups.map(
      (column) => `the groups by ${column} may change, which shows how many people are in two`,
    ),
  ];
  if (bins.includes('round')) lines.push("a percentile's bins may end at other round numbers");
  if (bins.includes('any')) lines.push("a percentile's bins may end at any numbers");
  return lines;
};

/** Says what a request allows. Before its approval, every compared column counts as a parameter. */
export const templateFacts = (request: StatementRequest): Fact[] => {
  const isApproved = request.state === 'approved';
  const parameters = isApproved ? request.parameters : comparedColumns(request).map((column) => ({ column }));
  const template = templateOf({ ...request, parameters });
  if (!template) return [];
  return [
    // `terms` is set if the statement only selects rows for another use, such as a fit.
    ['allows', request.terms === undefined ? releasedLines(template, request) : [useOfRows(request.terms)]],
    [isApproved ? 'by parameter' : 'if parameter', parameterLines(template)],
  ];
};
