import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { replacementCommand } from '@scs/protocol/testing/governance/replacement.ts';
import { printApproval } from '../../governance/approval.ts';
import { symphony } from '../../testing/cli.ts';

const dryRun = (change: readonly string[], input = '') =>
  symphony(['group', 'propose', 'p', '--reason', 'Why', '--dry-run', ...change], { input });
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

test.each([
  ['open', ''],
  ['enacted', expect.stringContaining('Proposal p was made before, and is enacted.')],
])('propose says whether a proposal that the masters show as %s is an earlier one', async (state, warning) => {
  const stored = {
    metadata: { name: 'p', generation: 1, creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: { reason: 'Why', change: { kind: 'replenish', usage: 'marketing' } },
    status: { observedGeneration: 1, state, message: '', difference: [], tally: '', votes: [], uncounted: [] },
  };
  await using server = await testApiServer(() => ({ body: stored }));
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-propose-'));
  const kubeconfig = join(folder.path, 'kubeconfig');
  writeFileSync(kubeconfig, server.kubeconfig);
  const run = await symphony([
    'group',
    'propose',
    'p',
    '--reason=Why',
    '--replenish=marketing',
    '--kubeconfig',
    kubeconfig,
  ]);
  expect(run).toMatchObject({ code: 0, err: warning });
});
