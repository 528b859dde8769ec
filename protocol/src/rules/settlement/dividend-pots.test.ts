/**
 * Tests the masters' side of dividends (rule K6): pots follow charges, Vaults sign the roots, and
 * remainders carry over.
 */
import { describe, expect, test } from 'vitest';
import type { CommandOf } from '../../log/commands.ts';
import { decodeDividendRoot, dividendKey } from '../../economy/dividends.ts';
import { DEFAULT_ECONOMY } from '../../economy/parameters.ts';
import { signStatement } from '../../core/statements.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { digestOf, vaultKey } from '../../testing/keys.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { draftOf } from '../../testing/draft.ts';
import { addPoints, closePots, fillPots, potName, publishDividends, subjectsOfBand } from './dividend-pots.ts';
import { economyIn } from './chain-leaves.ts';

const LENGTH = aPolicy().epoch.lengthMs;
const [first, second, third] = vaultNames as [string, string, string];
const CLAIM_SECONDS = DEFAULT_ECONOMY.dividends.claimSeconds;
const economy = { ...DEFAULT_ECONOMY, stakes: { ...DEFAULT_ECONOMY.stakes, producer: 500n } };
const genesis = aGenesis({ policy: { ...aPolicy(), economy } });

const root = (name = 'root'): string => digestOf(name);
const publish = (
  world: World,
  vault: string,
  epoch = 0,
  name = 'root',
  signer = vault,
): CommandOf<'vault.dividends'> => {
  const statement = { vault, epoch, root: root(name) };
  return {
    type: 'vault.dividends',
    statement,
    signature: signStatement(vaultKey(signer).seed, 'vault.dividends', world.genesisDigest, statement),
  };
};
const settled = (vaults = vaultNames): World => {
  const world = World.ready(genesis);
  const uid = world.submit(aTask().named('paid').signed(genesis));
  world.answer(uid);
  world.ready(uid);
  world.release(uid, [...vaults]);
  if (vaults.length === vaultNames.length) {
    world.aggregatorReady(uid);
    world.aggregate(uid);
  } else world.block({ type: 'task.cancel', uid });
  world.followUp();
  world.settle();
  return world;
};
const closed = (world = settled()): World => {
  world.advance(LENGTH);
  return world;
};
const pot = (world: World, vault: string, epoch = 0) => world.state.must('pot', potName(epoch, vault));

describe('pots', () => {
  test('each Vault that delivered gets the same part of what the batch sets aside; the task says so', () => {
    const world = settled();
    // 15 % of 5.25 SYM for three Vaults
    for (const vault of vaultNames) expect(pot(world, vault)).toEqual({ epoch: 0, vault, amount: 26_250_000n });
    const task = world.state.must(
      'task',
      world.blocks.flatMap((b) => b.commands).find((c) => c.type === 'task.admit')!.uid,
    );
    expect(task.dividend).toEqual({ epoch: 0, share: 26_250_000n });
    expect(economyIn(world.state).earmarked).toBe(78_750_000n);
  });
  test('K10: of a failed task, the Vaults whose output left', () => {
    const world = settled([first]);
    expect(pot(world, first).amount).toBe(63_750_000n); // 15 % of 4.25 SYM
    expect(world.state.get('pot', potName(0, second))).toBeUndefined();
  });
  test('are fixed when their epoch closes', () => {
    const world = settled();
    expect(pot(world, first).total).toBeUndefined();
    expect(pot(closed(world), first).total).toBe(26_250_000n);
  });
  test('what roots left over on the chain goes to the pots of the next epoch, by their size', () => {
    const world = settled();
    world.leaveOver(300n);
    world.bond({ role: 'enterprise', holder: world.address('alder'), bonded: 1n });
    world.observe();
    expect(economyIn(world.state)).toMatchObject({ unpromised: 78_750_300n, earmarked: 78_750_000n });
    closed(world);
    expect(vaultNames.map((vault) => pot(world, vault).total)).toEqual([26_250_100n, 26_250_100n, 26_250_100n]);
    expect(economyIn(world.state).earmarked).toBe(78_750_300n);
    world.advance(3 * LENGTH);
    expect(economyIn(world.state).earmarked).toBe(78_750_300n);
  });
});

describe('vault.dividends', () => {
  test('K5, K6: a signed root becomes a leaf whose total is the pot, for who was staked since the epoch began', () => {
    const world = closed();
    world.block(publish(world, second));
    const leaf = decodeDividendRoot(world.state.map.get(dividendKey(1n))!);
    expect(leaf).toEqual({
      number: 1n,
      root: root(),
      count: 2_097_152n,
      total: 26_250_000n,
      least: 500n,
      since: BigInt(world.genesis.time / 1000),
      expiresAt: BigInt(Math.floor(world.time / 1000)) + CLAIM_SECONDS,
    });
    expect(pot(world, second)).toMatchObject({ root: root(), number: 1n });
    expect(world.state.must('settlement', 'dividends-1')).toMatchObject({
      leaf: 'dividends',
      epoch: 0,
      state: 'finalizing',
    });
    world.block(publish(world, first, 0, 'other'));
    expect(world.state.must('settlement', 'dividends-2').state).toBe('candidate_ready');
    world.observe();
    expect(economyIn(world.state)).toMatchObject({
      earmarked: 26_250_000n,
      unpromised: 26_250_000n,
      landed: { dividends: 2n },
    });
    expect(world.state.must('settlement', 'dividends-2').state).toBe('finalized');
  });
  test.each([
    ['twice the same', (world: World) => publish(world, first), 'AlreadyDecided'],
    ['another for the same epoch', (world: World) => publish(world, first, 0, 'other'), 'Conflicts'],
    ["signed by another Vault's key", (world: World) => publish(world, second, 0, 'root', first), 'SignatureInvalid'],
    ['an epoch without a pot', (world: World) => publish(world, second, 7), 'NotDue'],
    ['a Vault that there is not', (world: World) => publish(world, 'alder/other'), 'VaultUnknown'],
    ['what is due', (world: World) => publish(world, third), undefined],
  ])('%s', (_, command, code) => {
    const world = closed();
    world.block(publish(world, first));
    expect(world.faultOf(command(world))).toBe(code);
  });
  test('not before the epoch closes', () => {
    const world = settled();
    expect(world.faultOf(publish(world, first))).toBe('NotDue');
  });
});

test('a size band beyond the list has the subjects of the last', () => {
  expect([0, 3, 4].map((band) => subjectsOfBand(DEFAULT_ECONOMY, band))).toEqual([1_024n, 1_048_576n, 1_048_576n]);
});

describe('closing an epoch', () => {
  const world = World.ready(genesis);

  test.each([
    { fees: [300n, 100n], points: [], onChain: 0n, totals: [300n, 100n], earmarked: 400n },
    { fees: [300n, 100n], points: [], onChain: 440n, totals: [330n, 110n], earmarked: 440n },
    { fees: [300n, 100n], points: [0n, 1n], onChain: 400n, totals: [225n, 175n], earmarked: 400n },
    { fees: [300n, 100n], points: [0n, 1n], onChain: 460n, totals: [270n, 190n], earmarked: 460n },
    { fees: [300n, 100n], points: [1n, 4n], onChain: 540n, totals: [350n, 190n], earmarked: 540n },
    { fees: [0n, 0n], points: [1n, 4n], onChain: 540n, totals: [20n, 80n], earmarked: 100n },
  ])('K4: $fees in fees, 100 for $points points and $onChain on the chain give $totals', (row) => {
    const { draft } = draftOf(world);
    for (const [i, amount] of row.fees.entries()) fillPots(draft, new Map([[vaultNames[i]!, amount]]));
    for (const [i, points] of row.points.entries())
      if (points > 0n) addPoints(draft, vaultNames[i]!, points, { ...economy.quality, pot: 100n });
    draft.put('economy', '', { ...economyIn(draft), unpromised: row.onChain });
    closePots(draft, 0);
    expect([first, second].map((vault) => draft.must('pot', `0/${vault}`).total)).toEqual(row.totals);
    expect([economyIn(draft).earmarked, draft.get('index', 'pots/0')]).toEqual([row.earmarked, undefined]);
  });

  test('shares and points add up, and a pot says what its points have earned', () => {
    const { draft } = draftOf(world);
    for (const amount of [30n, 50n]) {
      addPoints(draft, second, amount, { ...economy.quality, pot: 10n, cap: 7n });
      fillPots(draft, new Map([[first, amount]]));
    }
    expect(draft.get('index', 'pots/0')).toEqual([first, second]);
    closePots(draft, 0);
    expect(draft.get('pot', `0/${first}`)).toEqual({ epoch: 0, vault: first, amount: 80n, total: 70n });
    expect(draft.must('pot', `0/${second}`).quality).toEqual({ points: 80n, pot: 10n, cap: 7n, earned: 10n });
  });

  test('an empty pot promises nothing, and takes no root', () => {
    const { draft, ctx } = draftOf(world);
    addPoints(draft, first, 1n, economy.quality);
    closePots(draft, 0);
    expect(draft.touched).not.toContain('economy/');
    expect(publishDividends(draft, publish(world, first), ctx)?.code).toBe('NotDue');
  });
});
