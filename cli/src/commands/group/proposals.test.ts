import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { replacementCommand } from '@scs/protocol/testing/governance/replacement.ts';
import { printApproval } from '../../governance/approval.ts';
import { symphony } from '../../testing/cli.ts';

const dryRun = (change: readonly string[], input = '') =>
  symphony(['propose', 'p', '--reason', 'Why', '--dry-run', ...change], { input });
const seat = replacementCommand('0'.repeat(64), { master: 1, key: 7 });
const raise = { kind: 'catalogue', changes: [{ kind: 'raiseBound', domain: 'retail', overlapBound: 4 }] };

test.each([
  [['--set', 'fees.query.base=0.5'], '', { kind: 'policy', set: { 'fees.query.base': '0.5' } }],
  [['--set', 'fees.query.base=0.5', '--close-epoch'], '', { kind: 'policy', closeEpoch: true }],
  [['--replenish', 'marketing'], '', { kind: 'replenish', usage: 'marketing' }],
  [['-f', '-'], JSON.stringify(raise), raise],
  [
    ['-f', '-', '--close-epoch'],
    'table: visit\ncolumns: { paid: boolean }',
    { kind: 'catalogue', changes: [{ kind: 'setTable', table: { name: 'visit' } }], closeEpoch: true },
  ],
  [
    ['--file', '-'],
    printApproval(seat),
    { kind: 'master', ...seat.statement, terms: { ...seat.statement.terms, generation: 1 } },
  ],
])('G5: propose %j prints its manifest', async (options, input, change) => {
  const { out, err } = await dryRun(options, input);
  expect(parse(out), err).toMatchObject({ kind: 'Proposal', metadata: { name: 'p' }, spec: { reason: 'Why', change } });
});

test.each([
  [['--set', 'fees'], '--set takes NAME=VALUE'],
  [['--set', 'a=1', '--set', 'a=2'], '--set names a twice'],
  [['--allow', 'abc'], 'change.allow.0.measurement: must be 96 lowercase hex digits'],
  [['--close-epoch', '--protocol', '3'], 'one kind of change'],
])('propose %j is refused before anything is sent', async (options, sentence) =>
  expect((await dryRun(options)).err).toContain(sentence),
);
