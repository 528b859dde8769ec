import { expect, test } from 'vitest';
import { signStatement } from '../../core/statements.ts';
import type { CommandOf } from '../../log/commands.ts';
import { vaultKey } from '../../testing/keys.ts';
import { World } from '../../testing/world.ts';
import { apply } from '../apply.ts';
import { journalReportPeriodMs } from './journal.ts';

const VAULT = 'alder/shoppers';

const aReport = (world: World, sequence: bigint, signer = VAULT): CommandOf<'vault.journal'> => {
  const statement = { vault: VAULT, journal: { sequence, head: 'ab'.repeat(32) } };
  const signature = signStatement(vaultKey(signer).seed, 'vault.journal', world.genesisDigest, statement);
  return { type: 'vault.journal', statement, signature };
};
const outcomeOf = (world: World, report: CommandOf<'vault.journal'>, laterMs = 0): string => {
  const { genesis, genesisDigest, state } = world;
  const { time, height } = state.must('meta');
  const applied = apply(state, report, { genesis, genesisDigest, time: time + laterMs, height: height + 1n });
  return applied.ok ? 'taken' : applied.fault.code;
};

test.each([
  ['the next one', 6n, VAULT, 1, 'taken'],
  ['one in the same period', 6n, VAULT, 0.4, 'AlreadyDecided'],
  ['the same one again', 5n, VAULT, 1, 'AlreadyDecided'],
  ['an earlier one', 4n, VAULT, 1, 'JournalBehind'],
  ["another Vault's", 6n, 'birch/shoppers', 1, 'SignatureInvalid'],
])("B8: after a report of a Vault's journal, %s", (_, sequence, signer, periods, outcome) => {
  const world = World.ready();
  world.block(aReport(world, 5n));
  expect(world.state.must('journal', VAULT).sequence).toBe(5n);
  const laterMs = periods * journalReportPeriodMs(world.genesis);
  expect(outcomeOf(world, aReport(world, sequence, signer), laterMs)).toBe(outcome);
});

test('B8: a group of version 10 refuses a report', () => {
  const world = World.ready();
  world.state = world.state.put('meta', '', { ...world.state.must('meta'), protocolVersion: 10 });
  expect(outcomeOf(world, aReport(world, 5n))).toBe('Conflicts');
});
