import { describe, expect, test } from 'vitest';
import { explainPolicy } from '../../governance/explain-policy.ts';
import { Genesis } from '../../governance/genesis.ts';
import { firstPolicy } from '../../governance/proposal.ts';
import type { VaultOffer } from '../../log/commands.ts';
import { computing } from '../../testing/compute.ts';
import { aGenesis } from '../../testing/genesis.ts';
import { aProposal, aVote, enact } from '../../testing/governance/proposals.ts';
import { aTrainTask, roundCommand } from '../../testing/rounds.ts';
import { aPolicyWith, aWorldOfShops, vaultsOfShops } from '../../testing/privacy/shared-noise.ts';
import { anOffer, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask, type TaskBuilder } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { sharedNoiseProblem } from './shared-noise.ts';

const resolved = (world: World, task: TaskBuilder) => world.task(world.submit(task.maxFee('100')));
const setting = (set: Record<string, string>) => ({ kind: 'policy', set }) as const;

describe('B1: the policy says how many Vaults hold one person', () => {
  const vaults = vaultsOfShops([1, 1, 1, 1, 1, 1]);

  test('a Vault has the limit divided by that number, and cells are suppressed by it', () => {
    const { vaultPart, plan, parts } = resolved(aWorldOfShops(vaults, { vaultsPerPerson: 2 }), aTask());
    expect([vaultPart, plan?.overlapBound, parts.length]).toEqual([750_000n, 2, 6]);
    expect(resolved(aWorldOfShops(vaults, {}), aTask()).rejection).toMatchObject({ limit: 1500n });
  });

  test('after a vote, the Vaults that have spent most still stay within the limit together', () => {
    const world = aWorldOfShops(vaults, { vaultsPerPerson: 1 });
    for (let i = 0; i < 2; i++)
      world.runTo(world.submit(aTask().choosing(vaults[0]!).quorum(1).epsilon('1')), 'verifying');
    enact(world, setting({ 'privacy.vaultsPerPerson': '3' }));
    // One Vault has spent 1,000,000, so any two others have half of the rest each.
    expect(resolved(world, aTask()).vaultPart).toBe(250_000n);
  });

  test('a removed Vault that has spent budget keeps its place, and others are free', () => {
    const world = World.ready(aGenesis({ policy: aPolicyWith({ vaultsPerPerson: 2 }) }));
    world.runTo(world.submit(aTask().choosing('alder/shoppers, birch/shoppers')), 'verifying');
    const joining = registerCommand(world, anOffer('alder/other'));
    world.block(removeCommand(world, 'birch/shoppers'));
    expect(world.faultOf(joining)).toBe('DomainFull');
    world.block(removeCommand(world, 'cedar/shoppers'));
    expect(world.faultOf(joining)).toBeUndefined();
  });

  test('t needs m', () => {
    const faultOf = (world: World, set: Record<string, string>) => {
      const applied = world.try(aVote(world, aProposal(setting(set)), 0));
      return applied.ok ? undefined : applied.fault.message;
    };
    expect(faultOf(new World(), { 'privacy.colludingEnterprises': '1' })).toContain('needs privacy.vaultsPerPerson');
    const isValid = (more: Partial<Genesis>): boolean => Genesis.safeParse(aGenesis(more)).success;
    const policy = aPolicyWith({ vaultsPerPerson: 3 });
    expect([isValid({ policy }), isValid({ policy: aPolicyWith({ colludingEnterprises: 1 }) })]).toEqual([true, false]);
  });

  // The call in opendp-losses.ts converts rho 12 and 24 to 36.405 and 58.826.
  test.each([
    [{ vaultsPerPerson: 3 }, /in up to 3 of them.*in 6 it is twice as large, .* epsilon 36\.5 /],
    [
      { vaultsPerPerson: 3, colludingEnterprises: 2 },
      /in 6 it is up to four times as large.* epsilon 58\.9 .*at most 2 other companies work together with whoever asks/,
    ],
  ])('C4: subjects are told how the promise weakens under %j', (privacy, words) => {
    const genesis = aGenesis({ policy: aPolicyWith(privacy) });
    expect(explainPolicy(firstPolicy(genesis), genesis)[0]!.sentences.join(' ')).toMatch(words);
  });

  test('C4: after a vote, subjects are told when a larger promise begins', () => {
    const world = aWorldOfShops(vaults, { vaultsPerPerson: 1 });
    enact(world, setting({ 'privacy.vaultsPerPerson': '3' }));
    const told = [firstPolicy(world.genesis), world.state.must('policy', '2')].map((record) =>
      explainPolicy(record, world.genesis)[0]!.sentences.join().includes('begins when the budgets next come back'),
    );
    expect(told).toEqual([false, true]);
  });
});

describe('B9: when noise is shared', () => {
  const privacy = { vaultsPerPerson: 2, colludingEnterprises: 1 };
  const vaults = vaultsOfShops([1, 3, 1, 1, 1, 1]);
  const world = aWorldOfShops(vaults, privacy);
  const all = (task: TaskBuilder) => task.quorum(8).epsilon('0.1');
  const audience = { expiresSeconds: 60 };
  const features = [{ name: 'all', kind: 'count', most: 1 }] as const;

  test.each<[string, TaskBuilder, number | undefined]>([
    ['the quorum less the largest enterprise', all(aTask()), 5],
    ['a lower quorum', all(aTask()).quorum(6), 3],
    ["less the submitter's own Vault", all(aTask()).by('shop-0'), 4],
    ['only the Vaults asked count', all(aTask()).choosing(vaults.slice(3).join()).quorum(5), 4],
    ['a vector', all(computing({ features: [...features], output: { vector: {} } })), 5],
    ['no more than hold one person', all(aTask()).quorum(5), undefined],
    ['one victim among friends', all(aTask()).by('shop-0').choosing(vaults.slice(0, 5).join()).quorum(5), undefined],
    ['an audience', all(aTask().asking({ audience })), undefined],
    [
      'kept features',
      all(computing({ features: [...features], output: { features: { name: 'kept', ...audience } } })),
      undefined,
    ],
  ])('honest Vaults: %s', (_, task, honest) => {
    const record = resolved(world, task);
    expect([record.state, record.plan?.sharedNoise]).toEqual(['resolving', honest && { honest }]);
    expect(sharedNoiseProblem(record, world.genesis.policy, world.genesis)).toBeUndefined();
  });

  test('each round of a training shares its noise', () => {
    const parent = resolved(world, all(aTrainTask()));
    expect(world.task(world.submit(roundCommand(world, parent.uid))).plan?.sharedNoise).toEqual({ honest: 5 });
  });

  test.each([
    ['privacy.vaultsPerPerson', '3', 500_000n, undefined],
    ['privacy.vaultsPerPerson', '1', 750_000n, { honest: 5 }],
    ['privacy.colludingEnterprises', '2', 750_000n, undefined],
    ['privacy.colludingEnterprises', '0', 750_000n, { honest: 5 }],
  ])('a training keeps the larger promise when %s is voted to %s', (parameter, value, part, sharedNoise) => {
    const voting = aWorldOfShops(vaults, privacy);
    const parent = resolved(voting, all(aTrainTask()));
    enact(voting, setting({ [parameter]: value }));
    const { state, vaultPart, plan } = voting.task(voting.submit(roundCommand(voting, parent.uid)));
    expect([state, vaultPart, plan?.sharedNoise]).toEqual(['resolving', part, sharedNoise]);
  });

  test('C5: a Vault that does not allow it, or not under this policy, adds its whole noise', () => {
    const wary = ({ sharedNoise, ...offer }: VaultOffer): VaultOffer => {
      if (offer.vault === 'shop-0/v0') return offer;
      return { ...offer, sharedNoise: offer.vault === 'shop-2/v0' ? { minimumColluding: 2 } : sharedNoise! };
    };
    const planOf = (of: World) => resolved(of, all(aTask())).plan!;
    expect(planOf(aWorldOfShops(vaults, privacy, wary)).sharedNoise).toEqual({
      honest: 5,
      whole: ['shop-0/v0', 'shop-2/v0'],
    });
    expect(
      planOf(aWorldOfShops(vaults, privacy, (offer) => ({ ...offer, sharedNoise: { minimumColluding: 2 } })))
        .sharedNoise,
    ).toBeUndefined();
  });

  test('a plan that counts on more honest Vaults is found out', () => {
    const record = resolved(world, all(aTask()));
    const forged = { ...record, plan: { ...record.plan!, sharedNoise: { honest: 6 } } };
    expect(sharedNoiseProblem(forged, world.genesis.policy, world.genesis)).toContain(
      '6 honest Vaults, and the policy on 5',
    );
    expect(sharedNoiseProblem(record, aPolicyWith({ vaultsPerPerson: 2 }), world.genesis)).toContain(
      'each Vault for the whole',
    );
  });
});
