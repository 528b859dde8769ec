/** A sum with shared noise tells no observer more of a person than she is promised (B9). */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Genesis } from '@scs/protocol/governance';
import { computeOf, type Plan } from '@scs/protocol/plan';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { roundCommand } from '@scs/protocol/testing/rounds.ts';
import { aWorldOfShops, vaultsOfShops } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { dropOuts, messageOf, openedSums, type DropOut } from './drop-outs.ts';
import { differenceOf, exactLoss, leaksIn, rhoOf, type Observation } from './exact/exact-loss.ts';
import { exactNumbers, moduleOf, snapshotOfPurchases } from './exact/exact-runs.ts';
import { sampledLeak } from './measured-loss.ts';
import { extremeNeighbours } from '@scs/executor/testing/people.ts';
import { aCatalogueWithShelves, copyOf, titled, type AuditQuestion } from './questions.ts';

describe('B9: shared noise, whoever asks', () => {
  /** The first two shops have two Vaults each. One Vault may drop out. */
  const vaults = vaultsOfShops([2, 2, 1, 1, 1, 1]);
  const QUORUM = 7;
  const MOST_VAULTS = 2;
  const questions = titled(
    'two cells of three, with a sum and a mean',
    'a quantile',
    'a vector of features with a bound',
    'a mean whose sum is too long',
    'percentiles',
    'a roll-up',
    'signed sums',
    'items',
  );

  const ending = new DisposableStack();
  const sides: TestSnapshot[] = [];
  beforeAll(async () => {
    for (const records of extremeNeighbours('first').sides) sides.push(ending.use(await snapshotOfPurchases(records)));
  });
  afterAll(() => ending.dispose());

  const ofShop0 = ({ actors }: Genesis): Partial<Genesis> => ({
    actors: actors.map((one) => (one.name === 'roastery' ? { ...one, affiliation: actorKey('shop-0').address } : one)),
  });
  const worldOf = (colludingEnterprises: number, isAffiliated = false): World =>
    aWorldOfShops(vaults, { vaultsPerPerson: MOST_VAULTS, colludingEnterprises }, undefined, (genesis) => ({
      catalogue: { ...aCatalogueWithShelves(), domains: genesis.catalogue.domains },
      ...(isAffiliated && ofShop0(genesis)),
    }));
  /** A training is represented by its first round. */
  const certified = (world: World, { title, task }: AuditQuestion, submitter: string): Plan => {
    const name = title.replaceAll(/\W+/g, '-');
    const uid = world.submit(copyOf(task).named(name).by(submitter).quorum(QUORUM).maxFee('200'));
    const { plan, rejection } = world.task(task.spec().train ? world.submit(roundCommand(world, uid)) : uid);
    if (!plan?.sharedNoise) throw new Error(`${title} shares no noise: ${JSON.stringify(rejection)}`);
    return plan;
  };

  const differences = new Map<AuditQuestion, readonly bigint[]>();
  /** The observer knows the noise of these shops. Ann is in one, two and four other Vaults. */
  const observed = async (question: AuditQuestion, plan: Plan, known: readonly string[]): Promise<Observation[]> => {
    const numbersOf = (side: number) => exactNumbers(sides[side]!, plan, moduleOf(question.task));
    if (!differences.has(question)) differences.set(question, differenceOf(await numbersOf(0), await numbersOf(1)));
    const honest = vaults.slice(0, QUORUM).filter((vault) => !known.includes(vault.split('/')[0]!));
    return [1, 2, 4].map((steps) => ({
      plan,
      vaults: honest,
      difference: differences.get(question)!.map((change) => BigInt(steps) * change),
      steps,
      // Up to m Vaults, the ledgers' charges hold. Beyond, k Vaults may cost k/m times as much.
      chargedRho: steps * rhoOf(plan.microRho) * Math.max(1, steps / MOST_VAULTS),
    }));
  };

  test.each([
    { who: 'an outsider', submitter: 'roastery', colluding: 0, known: [] },
    { who: 'an outsider', submitter: 'roastery', colluding: 1, known: ['shop-1'] },
    { who: 'an enterprise', submitter: 'shop-0', colluding: 0, known: ['shop-0'] },
    { who: 'an enterprise', submitter: 'shop-0', colluding: 1, known: ['shop-0', 'shop-1'] },
    { who: 'its affiliate', submitter: 'roastery', colluding: 0, known: ['shop-0'] },
    { who: 'its affiliate', submitter: 'roastery', colluding: 1, known: ['shop-0', 'shop-1'] },
  ])(
    '$who with $colluding colluders learns what Ann is charged, and no more',
    async ({ who, submitter, colluding, known }) => {
      const world = worldOf(colluding, who === 'its affiliate');
      for (const question of questions) {
        const plan = certified(world, question, submitter);
        // Each operator in a training reads the model, and needs no colluder for that.
        const observers = computeOf(plan)?.round ? [known, ['shop-1']] : [known];
        const seen: Observation[] = [];
        for (const observer of observers) seen.push(...(await observed(question, plan, observer)));
        const losses = seen.map(exactLoss);
        expect(leaksIn(losses), question.title).toEqual([]);
        expect(Math.max(...losses.map(Number)), question.title).toBeGreaterThan(0.5);
        if (LONG_RUN && colluding > 0) expect(sampledLeak(seen[1]!), question.title).toBeUndefined();
      }
    },
  );

  test('shares that count on one Vault of the observer are found out', async () => {
    const [question] = titled('signed sums') as [AuditQuestion];
    const [, inTwo] = await observed(question, certified(worldOf(0), question, 'roastery'), ['shop-2']);
    expect(exactLoss(inTwo!)).toContain('rho is');
  });
});

describe('B9: shared noise, where a person is in at most two Vaults and one enterprise colludes', () => {
  const privacy = { vaultsPerPerson: 2, colludingEnterprises: 1 };
  const vaults = vaultsOfShops([2, 1, 1, 1, 1, 1]);
  const colluders = vaults.slice(0, 2);
  /** One Vault of the seven can be spared, and the worst is that an honest one goes. */
  const opened = (how: DropOut, leaving: number) =>
    openedSums(aWorldOfShops(vaults, privacy), aTask().quorum(6), { how, victims: vaults.slice(-leaving), colluders });
  const honestIn = (sum: readonly string[]): string[] => sum.filter((vault) => !colluders.includes(vault));

  if (LONG_RUN)
    test.each(dropOuts)('where Vaults %s, at most one sum opens, and it holds all the shares', (how) => {
      const honestOf = (leaving: number): number[] => opened(how, leaving).sums.map((sum) => honestIn(sum).length);
      expect(honestOf(1)).toEqual([how.includes('closed') ? 5 : 4]);
      // The last set that the quorum allows is opened before a second Vault can be reported.
      expect(honestOf(2)).toEqual(how.includes('reported') ? honestOf(1) : []);
    });

  test('a slice sends nothing into a set that is smaller than the quorum, whoever certified it', () => {
    const world = aWorldOfShops(vaults, privacy);
    const { record } = openedSums(world, aTask().quorum(6), { how: 'refuse', victims: [], colluders });
    const sends = (members: number): boolean => {
      const maskSet = { ...record.maskSet!, stage: 'fixed' as const, members: record.maskSet!.members.slice(-members) };
      return messageOf(world, { ...record, maskSet }, vaults.at(-1)!) !== undefined;
    };
    expect([sends(6), sends(5)]).toEqual([true, false]);
  });

  test('colluders who are a majority of the set get no second sum, as they do where noise is not shared', () => {
    const many = vaultsOfShops([5, 1, 1, 1]);
    const dropping = { how: 'are reported as misfits', victims: many.slice(-1), colluders: many.slice(0, 5) } as const;
    const sumsUnder = (more: object): number =>
      openedSums(aWorldOfShops(many, { vaultsPerPerson: 1, ...more }), aTask().quorum(7), dropping).sums.length;
    expect([sumsUnder({ colludingEnterprises: 1 }), sumsUnder({})]).toEqual([1, 2]);
  });
});
