/** C5: the fifth release's approvals hold for today's plans of their texts. */
import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { plannedForApproval } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { partsOf, questionOf, standingOf, withoutLosses, type StatementRequest } from '@scs/protocol/rules';
import type { AdmitCommand } from '@scs/protocol/testing/task.ts';
import { OURS } from '@scs/vault/testing/a-group.ts';
import { recorded, recordedText, WRITTEN_AT } from '@scs/vault/testing/releases/format-5.ts';

const postgres = await loadPostgres();
const first = withTableFile(recordedText('tables.yaml'), 'tables.yaml', 'CatalogueInvalid');
const catalogue = withTableFile(recordedText('tables-changed.yaml'), 'tables-changed.yaml', 'CatalogueInvalid', first);
const { requests } = recorded<{ requests: StatementRequest[] }>('shown.json');
const patterns = requests.map((request) => ({ ...request, parts: partsOf(request) }));

const VERDICTS = {
  approved: 'allowed',
  waiting: 'ApprovalPending',
  declined: 'ApprovalDeclined',
  new: 'StatementNotApproved',
};
const verdicts = recorded<{ verdict: string; task: AdmitCommand }[]>('verdicts.json').filter(
  ({ task: { name, spec } }) => spec.sql && spec.submitter === requests[0]!.submitter && !/-(keys|bounds)$/.test(name),
);

test.each(verdicts)('$task.name, planned again, is still $verdict', ({ task: { name, spec }, verdict }) => {
  const released = questionOf(spec, OURS);
  const { sqlPlan } = plannedForApproval({ text: spec.sql!, name }, released, catalogue, postgres)!;
  expect(VERDICTS[standingOf(withoutLosses({ ...released, sqlPlan }), patterns, WRITTEN_AT).state]).toBe(verdict);
});
