/** A person's limit for a usage holds over all Vaults and domains (rule B1). */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Catalogue } from '../../catalogue/catalogue.ts';
import type { Policy } from '../../governance/policy.ts';
import type { VaultOffer } from '../../log/commands.ts';
import type { VaultRecord } from '../../log/state.ts';
import { aCatalogue, aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { BudgetState, limitsOf } from '../../testing/privacy/budget-state.ts';
import { aPolicyWith } from '../../testing/privacy/shared-noise.ts';
import { anOffer, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { moveToVersion } from '../../testing/governance/version-change.ts';
import { World } from '../../testing/world.ts';
import { joinedIndex } from '../common/domain-index.ts';
import { odometerOf } from './odometer.ts';
import { budgetShareOfVault, largestShare } from './vault-share.ts';

const SHOPS = 'retail.purchase';
const RECEIPTS = 'retail.receipt';
const LIMIT = aPolicy().privacy.subjectLimitMicroRho.marketing;
const catalogue: Catalogue = {
  ...aCatalogue(),
  domains: [...aCatalogue().domains, { name: RECEIPTS, parent: 'retail', overlapBound: 3, description: 'Receipts.' }],
};
const others = ['alder/receipts', 'birch/receipts', 'cedar/receipts'];
const serving = (...names: readonly string[]): Partial<VaultOffer> => ({
  domains: names.map((name) => ({ name, usages: ['marketing', 'analytics'], classes: ['query'] })),
});
const worldOf = (protocolVersion = 11): World => World.ready(aGenesis({ protocolVersion, catalogue }));
const register = (world: World, vault: string, changes: Partial<VaultOffer>): void => {
  const known = world.state.get('vault', vault);
  const journal = world.state.get('journal', vault);
  world.block(
    registerCommand(
      world,
      anOffer(vault, { revision: (known?.revision ?? -1) + 1, ...(journal && { journal }), ...changes }),
    ),
  );
};
const ask = (world: World, domain: string, epsilon = '0.5') => {
  const uid = world.submit(aTask().asking({ domain, where: [], groupBy: undefined }).epsilon(epsilon).quorum(1));
  if (world.task(uid).state === 'resolving')
    for (const step of ['answer', 'ready', 'release'] as const) world[step](uid);
  return world.task(uid);
};
/** The loss of a person who is in every Vault, computed from the Vaults' releases. */
const exhausted = (world: World, domains: readonly string[]): bigint => {
  let lost = 0n;
  for (const domain of domains)
    for (let task = ask(world, domain); task.state !== 'rejected'; task = ask(world, domain))
      for (const { release } of task.parts) lost += release?.microRho ?? 0n;
  return lost;
};

test('B1: a person in two domains of three Vaults each loses at most the limit', () => {
  const world = worldOf();
  for (const vault of others) register(world, vault, serving(RECEIPTS));
  expect(exhausted(world, [SHOPS, RECEIPTS])).toBe(LIMIT);
});

describe('B1: what one Vault may take', () => {
  test.each<[string, bigint, readonly bigint[], bigint, bigint]>([
    ['equal parts while nobody has taken more', 12n, [0n, 3n, 4n], 0n, 4n],
    ['less for all where one has taken more', 12n, [6n, 0n, 0n], 0n, 3n],
    ['what a Vault that went has taken is gone', 12n, [0n, 0n], 4n, 4n],
    ['nothing, where all of it is taken', 12n, [6n, 6n, 0n], 0n, 0n],
    ['nothing, where more than all of it is taken', 12n, [8n, 8n], 0n, 0n],
    ['all of it where nobody serves the usage', 12n, [], 0n, 12n],
    ['all of it for one Vault that has taken all', 12n, [12n], 0n, 12n],
    ['nothing, where Vaults that went took more than all', 12n, [], 15n, 0n],
    ['rounded down', 11n, [0n, 0n, 0n], 0n, 3n],
  ])('%s', (_, limit, taken, gone, part) => expect(largestShare(limit, taken, gone)).toBe(part));

  test('the greatest part with which all together stay within the limit', async () => {
    const amount = fc.bigInt({ min: 0n, max: 40n });
    await fc.assert(
      fc.property(
        fc.bigInt({ min: 0n, max: 100n }),
        fc.array(amount, { minLength: 1, maxLength: 6 }),
        amount,
        (limit, taken, gone) => {
          const part = largestShare(limit, taken, gone);
          const total = (of: bigint) => taken.reduce((sum, t) => sum + (t > of ? t : of), gone);
          if (total(0n) <= limit) expect(total(part) <= limit && total(part + 1n) > limit).toBe(true);
          else expect(part).toBe(0n);
        },
      ),
    );
  });
});

describe("B1: a Vault's share of a limit of 120", () => {
  type Privacy = Partial<Policy['privacy']>;
  const yearlyLimit = { epsilon: 5_000_000n, shares: { marketing: 10_000 } };
  const policyWith = (privacy: Privacy = {}) =>
    aPolicyWith({ subjectLimitMicroRho: limitsOf({ marketing: 120n, analytics: 50n, training: 50n }), ...privacy });
  const offering = (...usages: ('marketing' | 'analytics')[]): Partial<VaultRecord> => ({
    domains: usages.map((usage, i) => ({ name: i === 0 ? SHOPS : 'retail', usages: [usage], classes: ['query'] })),
  });

  test.each<[string, Partial<VaultRecord>, bigint]>([
    ['serves the usage in one of its domains', offering('analytics', 'marketing'), 60n],
    ['serves other usages', offering('analytics'), 110n],
    ['was removed', { removedAt: 2n }, 110n],
    ['belongs to no active enterprise', { enterprise: `0x${'0'.repeat(64)}` }, 110n],
  ])('beside one that has spent 10 and %s', (_, other, share) => {
    const state = new BudgetState().vault('alder/a').vault('birch/b', other).odometer('birch/b', { spent: 10n });
    expect(budgetShareOfVault(state, 'marketing', 1, policyWith())).toBe(share);
  });

  test.each<[string, Partial<VaultRecord>, Privacy, 'marketing' | 'analytics', bigint]>([
    ['serves the usage', {}, {}, 'marketing', 40n],
    ['was removed', { removedAt: 2n }, {}, 'marketing', 40n],
    ["is one of a person's two", {}, { vaultsPerPerson: 2 }, 'marketing', 40n],
    ["is 30 above another usage's limit", {}, { yearlyLimit }, 'analytics', 45n],
  ])('beside one that took 50 and 30 in two domains and %s', (_, other, privacy, usage, share) => {
    const state = new BudgetState()
      .vault('alder/a')
      .vault('birch/b', other)
      .odometer('birch/b', { spent: 50n }, usage, SHOPS)
      .odometer('birch/b', { spent: 20n, reserved: 10n }, usage, 'retail');
    state.put('index', joinedIndex('retail'), ['birch/b']);
    expect(budgetShareOfVault(state, 'marketing', 1, policyWith(privacy))).toBe(share);
  });

  test('beside one more Vault than the bound is half', () => {
    const state = new BudgetState().vault('alder/a').vault('birch/b');
    expect(budgetShareOfVault(state, 'marketing', 1, policyWith())).toBe(60n);
  });

  test('leaves a part for each free slot', () =>
    expect(budgetShareOfVault(new BudgetState().vault('alder/a'), 'marketing', 4, policyWith())).toBe(30n));

  test.each<[string, Privacy, 'marketing' | 'analytics', bigint[], bigint]>([
    ['counts the two Vaults that spent most', {}, 'marketing', [5n, 10n, 80n, 20n, 0n], 40n],
    ['counts a Vault that is yet to come', {}, 'marketing', [80n], 40n],
    ["ignores another usage's excess", {}, 'analytics', [5n, 40n, 30n], 60n],
    ["loses another usage's excess under a yearly limit", { yearlyLimit }, 'analytics', [5n, 40n, 30n], 50n],
    ["gains nothing from another usage's rest", { yearlyLimit }, 'marketing', [80n], 40n],
  ])('with a person in two Vaults, %s', (_, privacy, usage, amounts, share) => {
    const state = new BudgetState();
    for (const [i, spent] of amounts.entries()) state.vault(`alder/v${i}`).odometer(`alder/v${i}`, { spent }, usage);
    expect(budgetShareOfVault(state, 'marketing', 9, policyWith({ vaultsPerPerson: 2, ...privacy }))).toBe(share);
  });

  const lower = { subjectLimitMicroRho: limitsOf({ marketing: 20n }) };
  test.each<[string, Privacy, Privacy, bigint]>([
    ['keeps its limit', {}, lower, 60n],
    ['follows a higher vaultsPerPerson', { vaultsPerPerson: 2 }, { vaultsPerPerson: 3 }, 40n],
    ['gains nothing from a lower one', { vaultsPerPerson: 2 }, { vaultsPerPerson: 1 }, 60n],
    ['follows a new schedule', { yearlyLimit }, { yearlyLimit: { ...yearlyLimit, schedule: 'carryOver' } }, 15n],
    ['follows the end of a schedule', { yearlyLimit: { ...yearlyLimit, schedule: 'atOnce' } }, lower, 10n],
  ])('for a training from before a vote, %s', (_, admitted, voted, share) => {
    const state = new BudgetState().voted(policyWith(voted));
    expect(budgetShareOfVault(state, 'marketing', 2, policyWith(admitted))).toBe(share);
  });
});

describe('B1, B4: one Vault in two domains', () => {
  const row = (world: World, domain: string) =>
    odometerOf(world.state, { vault: vaultNames[0]!, usage: 'marketing', domain }, LIMIT / 3n, aPolicy());
  test('has one account of a usage: what one domain took is missing in the other', () => {
    const world = worldOf();
    for (const vault of vaultNames) register(world, vault, serving(SHOPS, RECEIPTS));
    expect(exhausted(world, [SHOPS, RECEIPTS])).toBe(LIMIT);
    expect(row(world, RECEIPTS)).toEqual(row(world, SHOPS));
    expect(row(world, RECEIPTS)).toMatchObject({
      limit: LIMIT / 3n,
      spent: LIMIT / 3n,
      byActor: { [world.address('roastery')]: LIMIT / 3n },
    });
  });
  test('keeps it when it leaves one of them', () => {
    const world = worldOf();
    for (const vault of vaultNames) register(world, vault, serving(SHOPS, RECEIPTS));
    exhausted(world, [SHOPS]);
    for (const vault of vaultNames) register(world, vault, serving(RECEIPTS));
    expect(ask(world, RECEIPTS).rejection).toMatchObject({ code: 'BudgetExhausted', limit: LIMIT / 3n, left: 0n });
  });
});

test('B1: a Vault that comes to serve another domain finds what the others have left, and a removed one leaves its part', () => {
  const world = worldOf();
  ask(world, SHOPS);
  register(world, others[0]!, serving(RECEIPTS));
  // Four Vaults; three of them have taken 125,000 each, less than a quarter.
  expect(ask(world, RECEIPTS, '0.1').vaultPart).toBe(LIMIT / 4n);
  exhausted(world, [SHOPS]);
  world.block(removeCommand(world, others[0]!));
  expect(ask(world, SHOPS, '0.1').vaultPart).toBe((LIMIT - 5_000n) / 3n);
});

test('X4, B1: a running group forgets nothing that it spent when it steps up from version 2', () => {
  const world = worldOf(2);
  for (const vault of vaultNames) register(world, vault, serving(SHOPS, RECEIPTS));
  for (const domain of [SHOPS, SHOPS, RECEIPTS]) ask(world, domain);
  moveToVersion(world, 11);
  const key = { vault: vaultNames[0]!, usage: 'marketing', domain: RECEIPTS } as const;
  expect(odometerOf(world.state, key, LIMIT / 3n, aPolicy()).spent).toBe(375_000n);
  expect(exhausted(world, [SHOPS, RECEIPTS])).toBe(LIMIT - 3n * 375_000n);
});

test('B1: nobody loses more than the limit, whichever Vaults serve which domains when', async () => {
  const holders = [...vaultNames, ...others];
  const places = [serving(SHOPS), serving(RECEIPTS), serving(SHOPS, RECEIPTS), serving('retail'), serving()];
  const step = fc.tuple(
    fc.constantFrom('serve', 'serve', 'remove', ...Array.from({ length: 7 }, () => 'ask')),
    fc.nat(holders.length - 1),
    fc.nat(places.length - 1),
  );
  const reached = { limit: 0 };
  await fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 40, size: 'max' }), (steps) => {
      const world = worldOf();
      let lost = 0n;
      for (const [what, which, where] of steps) {
        const vault = holders[which]!;
        const known = world.state.get('vault', vault);
        const journal = world.state.get('journal', vault);
        const offer = anOffer(vault, {
          revision: (known?.revision ?? -1) + 1,
          ...(journal && { journal }),
          ...places[where],
        });
        if (what === 'serve') world.propose(registerCommand(world, offer));
        else if (what === 'remove') world.propose(...(known ? [removeCommand(world, vault)] : []));
        else
          for (const { release } of ask(world, where % 2 === 0 ? SHOPS : RECEIPTS, '0.6').parts)
            lost += release?.microRho ?? 0n;
        expect(lost <= LIMIT).toBe(true);
      }
      if (lost * 10n > LIMIT * 8n) reached.limit++;
    }),
    { numRuns: 25, seed: 20_260_101 },
  );
  expect(reached.limit).toBeGreaterThan(3);
});
