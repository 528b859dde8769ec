/**
 * Tells an owner what an approval allows, from the template that the Vault checks Tasks against.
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

const lineIf = (holds: boolean, line: string): string[] => (holds ? [line] : []);
const releasesOf = ({ pieces }: Template) => pieces.flatMap(({ release }) => release ?? []);

/** Lists the kinds of numbers that a submitter can obtain under this template. */
export const releasedLines = (
  template: Template,
  { isTextChecked }: Pick<StatementRequest, 'isTextChecked'>,
): string[] => {
  const releases = releasesOf(template);
  const offGridBounds = releases.flatMap((release) => release.sums.flatMap((sum) => oddBounds(sum, release)));
  const searched = template.pieces.flatMap((piece) => piece.searched ?? []).flatMap(({ reads }) => reads);
  const clipsTogether = releases.some(({ sums }) => sums.some(({ sharedFactor }) => sharedFactor !== undefined));
  return [
    ...lineIf(!isTextChecked, 'only what the plan has, whatever its text says'),
    ...lineIf(
      releases.some(({ kind }) => kind === 'sums'),
      'each noised sum of each group, also those that HAVING, LIMIT or an outer query leave out',
    ),
    ...lineIf(
      releases.length > 0,
      'each sum under any bound, and noised counts of the people above a bound, however few',
    ),
    ...lineIf(
      releases.length > 0,
      `those counts only at round bounds, at a range's end and at ${STEPS_PER_DOUBLING} steps per doubling`,
    ),
    ...lineIf(offGridBounds.length > 0, `also at the plan's own bounds: ${[...new Set(offGridBounds)].join(', ')}`),
    ...lineIf(
      releases.some(({ sums, cells }) => sums.length > (cells > 1 ? 1 : 2)),
      'one such count over several sums of a statement, which shows how many are high in both',
    ),
    ...lineIf(clipsTogether, 'clipping some sums together, as for a mean, which shows how they are related'),
    ...lineIf(
      releases.some(({ clipped }) => clipped),
      'a noised count of the people who have more matches than a join keeps',
    ),
    ...[...new Set(searched)].map(
      (column) => `any values of ${column} that the submitter names, even rare ones, and how many people have several`,
    ),
  ];
};

/** Lists which constants, groups and bins a submitter may change. */
const holeLines = (template: Template): string[] => {
  const bins = releasesOf(template).flatMap(({ sums }) => sums.map((sum) => template.binsOf(sum)));
  return [
    ...template.open.map((comparison) => `${comparisonText(comparison)} may change`),
    ...template.fixed.map((comparison) => `${comparisonText(comparison)} stays as it is`),
    ...template.openGroups.map(
      (column) => `the groups by ${column} may change, which shows how many people are in two`,
    ),
    ...lineIf(bins.includes('round'), "a percentile's bins may end at other round numbers"),
    ...lineIf(bins.includes('any'), "a percentile's bins may end at any numbers"),
  ];
};

/** Says what a request allows. Before its approval, every compared column counts as a parameter. */
export const templateFacts = (request: StatementRequest): Fact[] => {
  const isApproved = request.state === 'approved';
  const parameters = isApproved ? request.parameters : comparedColumns(request).map((column) => ({ column }));
  const template = templateOf({ ...request, parameters });
  if (!template) return [];
  return [
    ['allows', request.terms === undefined ? releasedLines(template, request) : [useOfRows(request.terms)]],
    [isApproved ? 'by parameter' : 'if parameter', holeLines(template)],
  ];
};
