/** Plans a statement as if its preliminary Tasks had been answered. */
import { textWithFinding, type Finding } from '../parse/findings.ts';
import { planned } from './few-rows.ts';

export const afterFindings = (given: string, ...findings: readonly Finding[]) =>
  planned(findings.reduce((text, finding) => textWithFinding(text, planned(text).preliminary![0]!.id, finding), given));

/** Each row has the bins that stood out in one dimension of a search. */
export const bins = (...rows: readonly (readonly number[])[]): Finding => ({
  rows: rows.map((row) => row.map(String)),
});
