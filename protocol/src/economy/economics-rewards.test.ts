/**
 * The tables of docs/reference/amounts.md on what is earned beside fees, run against the rules
 * (K4, K5, K6, K7, N3).
 */
import { describe, expect, test } from 'vitest';
import { formatSym, parseSym } from '../core/amounts.ts';
import { dividendShares } from '../testing/economy/dividend-shares.ts';
import { DEFAULT_ECONOMY, qualities } from './parameters.ts';
import { fromHex } from '../core/encoding/bytes.ts';
import { decodeNodeRewards, nodeRewardsKey } from './inflation.ts';
import { qualityRewards, recordScore, type Scores } from './quality.ts';
import { earnedCredits } from '../rules/settlement/credits.ts';
import { shareOfVault, subjectsOfBand } from '../rules/settlement/dividend-pots.ts';
import { splitFee } from './settlement.ts';
import { list, tablesIn, type Row } from '../testing/document-tables.ts';
import { aGenesis, aPolicy } from '../testing/genesis.ts';
import { digestOf, testKey } from '../testing/keys.ts';
import { aTask } from '../testing/task.ts';
import { World } from '../testing/world.ts';

const { rowsOf } = tablesIn('reference/amounts.md');
const named = (name: string): string => testKey(`economics ${name}`).address;

test.each(rowsOf('Node rewards'))('K7: $minted minted: $each master to each master, $work by work', (row) => {
  const world = World.ready(aGenesis());
  const admitted = row['slices and aggregations'] === 'none' ? undefined : world.submit(aTask());
  if (admitted !== undefined) world.runTo(admitted, 'completed');
  world.mint(BigInt(row['minted']!));
  world.observe();
  world.advance(aPolicy().epoch.lengthMs);
  const { transfers } = decodeNodeRewards(world.state.map.get(nodeRewardsKey(1n))!);
  const got = (account: string): bigint => transfers.find((t) => t.account === account)?.amount ?? 0n;
  const descending = (amounts: readonly bigint[]): string => amounts.toSorted((a, b) => Number(b - a)).join(', ');
  expect(descending([0, 1, 2].map((i) => got(testKey(`reward ${i}`).address)))).toBe(row['each master']);
  expect(descending(['alder', 'birch', 'cedar'].map((name) => got(world.address(name))))).toBe(row['each enterprise']);
});

const dividendRow = (row: Row) => {
  const delivered = Number(row['Vaults']);
  const who = {
    operators: Array.from({ length: delivered }, (_, i) => named(`operator ${i}`)),
    executors: [],
    verifiers: [],
  };
  const pot = shareOfVault(splitFee(parseSym(row['charge']!), aPolicy().fees.shares, who).dividends, delivered);
  const work = [{ account: named('producer'), charged: BigInt(row['own subjects charged']!), share: pot }];
  const crowd = {
    subjects: subjectsOfBand(DEFAULT_ECONOMY, Number(row['size band'])),
    brought: new Map(),
    seed: fromHex(digestOf('seed')),
  };
  const [earned] = dividendShares(work, { amount: pot, total: pot }, crowd);
  return { pot, earned: earned?.amount ?? 0n };
};
test.each(rowsOf('Dividends'))('K6, K5: of $charge, a producer with $own subjects charged earns $staked', (row) => {
  const { pot, earned } = dividendRow(row);
  expect([pot, earned, earned / 2n, earned - earned / 2n].map(String)).toEqual([
    row['pot of a Vault'],
    row['staked'],
    row['not staked'],
    row['then to the treasury'],
  ]);
});

describe('K4, K5: quality rewards', () => {
  const scoresOf = (cell: string): Scores =>
    Object.fromEntries(qualities.map((q, i) => [q, Number(list(cell)[i])])) as Record<keyof Scores, number>;
  const { weights } = DEFAULT_ECONOMY.quality;
  test.each(rowsOf('Quality rewards'))('$record scores $score', (row) =>
    expect(
      String(recordScore(scoresOf(row['parsability, completeness, freshness, non-duplication, demand']!), weights)),
    ).toBe(row['score']),
  );
  const rows = rowsOf('Quality rewards', 1);
  test.each(rows)('$producer earns $earns', (row) => {
    const scores = rows.map((r) => ({
      account: named(r['producer']!),
      amount: 10_000n * BigInt(r['perfect records']!),
    }));
    const rewards = qualityRewards(scores, { points: 100_000n, earned: parseSym('100'), cap: parseSym('40') });
    const leaf = rewards.find(({ account }) => account === named(row['producer']!))!.amount;
    // The contract halves a leaf when it is claimed.
    expect(formatSym(row['staked'] === 'yes' ? leaf : leaf / 2n)).toBe(row['earns']);
  });
});

test.each(rowsOf('Credits'))('N3: a charge of $charge with $credits held takes $taken', (row) => {
  const charge = parseSym(row['charge']!);
  const held = parseSym(row['credits held']!);
  const used = held < charge ? held : charge;
  const operators = list(row['Vaults of']!).map(named);
  const earned = earnedCredits(
    charge - used,
    operators,
    DEFAULT_ECONOMY.creditBasisPoints,
    (e) => e === named(row['payer']!),
  );
  const { credits, dividends, treasury } = splitFee(charge - used, aPolicy().fees.shares, {
    operators,
    executors: operators,
    verifiers: [named('master')],
  });
  expect(formatSym(charge - used)).toBe(row['taken']);
  expect(credits.reduce((sum, t) => sum + t.amount, dividends + treasury)).toBe(charge - used);
  expect(formatSym(earned.reduce((sum, t) => sum + t.amount, 0n))).toBe(row['credits earned']);
});
