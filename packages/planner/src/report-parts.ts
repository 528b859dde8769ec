/**
 * Divides a report with GROUP BY vault among its Tasks (formats/site-key.ts). Each Vault gets one for the aggregates
 * by Vault. All Vaults together get one for the others, such as the total of a ROLLUP.
 */
import { noteOf } from '@scs/protocol/core';
import type { ReportPlan } from '@scs/protocol/sql';
import { isBySite, PART_TEXT } from './formats/site-key.ts';
import type { Report } from './model.ts';

const PART_NOTE = noteOf('part-of-answer', PART_TEXT);

/** Whether the report needs a Task for each Vault. */
export const asksEachSite = ({ statements, isPart }: Pick<Report, 'statements' | 'isPart'>): boolean =>
  !isPart && statements.some(({ aggregates }) => aggregates.some(isBySite));

const partOf = (report: Report, bySite: boolean): Report => ({
  ...report,
  isPart: true,
  older: [],
  statements: report.statements.map((statement) => ({
    ...statement,
    aggregates: statement.aggregates.filter((aggregate) => isBySite(aggregate) === bySite),
    notes: [...statement.notes, PART_NOTE],
  })),
});

export const sitePart = (report: Report, vault: string): Report => ({ ...partOf(report, true), only: [vault] });
export const pooledPart = (report: Report): Report => partOf(report, false);

/** The part of the report that a Task with this plan answers. Any other report is answered whole. */
export const partBehind = (report: Report, { statements }: ReportPlan): Report =>
  asksEachSite(report) ? partOf(report, statements.some(isBySite)) : report;
