/** Tests the slots of a domain (rule B1). */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { VaultOffer } from '../../log/commands.ts';
import { signStatement } from '../../core/statements.ts';
import type { Usage } from '../../governance/policy.ts';
import { aCatalogueChange } from '../../testing/governance/catalogue-change.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { masterKey } from '../../testing/keys.ts';
import { LONG_RUN } from '../../testing/long-run.ts';
import { BudgetState, limitsOf } from '../../testing/privacy/budget-state.ts';
import { aPolicyWith } from '../../testing/privacy/shared-noise.ts';
import { anOffer, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { odometerOf } from './odometer.ts';
import { slotFault, slotsIn } from './slots.ts';
import { replenishments } from './replenishment.ts';

const DOMAIN = 'retail.purchase';
const policy = { ...aPolicy(), epoch: { lengthMs: 100_000 } };
const genesis = aGenesis({ policy });
const LIMIT = policy.privacy.subjectLimitMicroRho.marketing;
const [alder, birch, cedar] = vaultNames as [string, string, string];
const NEWCOMER = 'cedar/newcomer';

const registration = (world: World, vault: string, changes: Partial<VaultOffer> = {}) => {
  const known = world.state.get('vault', vault);
  const journal = world.state.get('journal', vault);
  return registerCommand(
    world,
    anOffer(vault, { revision: (known?.revision ?? -1) + 1, ...(journal && { journal }), ...changes }),
  );
};
const elsewhere = {
  domains: [{ name: 'retail', usages: ['marketing'], classes: ['query'] }],
} satisfies Partial<VaultOffer>;
/** The epoch ends; what is under way goes on. */
const endEpoch = (world: World, ...replenished: readonly Usage[]): void => {
  const { epoch, epochStart } = world.state.must('meta');
  for (const usage of replenished) {
    const statement = { usage, epoch };
    const approve = (master: number) => ({
      master,
      signature: signStatement(masterKey(master).seed, 'budget.replenish', world.genesisDigest, statement),
    });
    world.block({ type: 'budget.replenish', statement, approvals: [0, 1].map(approve) });
  }
  world.advance(epochStart + policy.epoch.lengthMs - world.time);
  world.observe();
};
const raise = (world: World, overlapBound: number): void => {
  world.block(aCatalogueChange(world, [{ kind: 'raiseBound', domain: DOMAIN, overlapBound }]));
  endEpoch(world);
};
/** Four such tasks take all that a Vault has of a usage under a bound of three. */
const spend = (world: World, usage: Usage = 'marketing'): void =>
  void world.runTo(world.submit(aTask().usage(usage)), 'verifying');
const joins = (world: World): string | undefined => world.faultOf(registration(world, NEWCOMER));

describe('B1: when the place of a Vault that went is free', () => {
  const cases: readonly (readonly [string, (world: World) => void, string | undefined])[] = [
    ['all three serve', () => undefined, 'DomainFull'],
    ['one was removed that nobody ever asked', (w) => w.block(removeCommand(w, alder)), undefined],
    ['one left the domain that nobody ever asked', (w) => w.block(registration(w, alder, elsewhere)), undefined],
    ['one was removed that was asked', (w) => (spend(w), w.block(removeCommand(w, alder))), 'DomainFull'],
    ['one left that was asked', (w) => (spend(w), w.block(registration(w, alder, elsewhere))), 'DomainFull'],
    [
      '... and the usage was replenished',
      (w) => (spend(w), w.block(removeCommand(w, alder)), endEpoch(w, 'marketing')),
      undefined,
    ],
    [
      '... and another usage was',
      (w) => (spend(w), w.block(removeCommand(w, alder)), endEpoch(w, 'analytics')),
      'DomainFull',
    ],
    [
      '... one of the two usages that it was asked for',
      (w) => (spend(w), spend(w, 'analytics'), w.block(removeCommand(w, alder)), endEpoch(w, 'marketing')),
      'DomainFull',
    ],
    [
      '... and the Vault itself followed every second replenishment only',
      (w) => {
        w.block(registration(w, alder, { limits: [{ usage: 'marketing', replenishEvery: 2 }] }));
        spend(w);
        w.block(removeCommand(w, alder));
        endEpoch(w, 'marketing');
      },
      undefined,
    ],
  ];
  test.each(cases)('%s', (_, happen, expected) => {
    const world = World.ready(genesis);
    happen(world);
    expect(joins(world)).toBe(expected);
  });

  test('the Vault that holds it may come back at once; once another has it, it must wait like any other', () => {
    const world = World.ready(genesis);
    spend(world);
    world.block(removeCommand(world, alder));
    expect(world.faultOf(registration(world, alder))).toBeUndefined();
    endEpoch(world, 'marketing');
    world.block(registration(world, NEWCOMER));
    expect(slotsIn(world.state, DOMAIN).map(({ vault }) => vault)).toEqual([birch, NEWCOMER, cedar]);
    expect(world.faultOf(registration(world, alder))).toBe('DomainFull');
  });
  test('its budget is as it was: what was spent of it is still spent', () => {
    const world = World.ready(genesis);
    for (let i = 0; i < 4; i++) spend(world);
    world.block(removeCommand(world, alder));
    world.block(registration(world, alder));
    expect(world.task(world.submit(aTask().quorum(1))).rejection?.code).toBe('BudgetExhausted');
  });
});

describe('B1: a raised bound', () => {
  test('shrinks every share, and lets another in while nobody has lost more than the new one', () => {
    const world = World.ready(genesis);
    spend(world);
    raise(world, 4);
    expect(joins(world)).toBeUndefined();
    spend(world);
    spend(world);
    expect(world.task(world.submit(aTask())).rejection).toMatchObject({
      code: 'BudgetExhausted',
      limit: 375_000n,
      left: 0n,
    });
  });
  test('frees nothing that was spent: the new place opens with the next replenishment', () => {
    const world = World.ready(genesis);
    for (let i = 0; i < 4; i++) spend(world);
    raise(world, 4);
    expect(joins(world)).toBe('DomainFull');
    endEpoch(world, 'marketing');
    expect(joins(world)).toBeUndefined();
  });
  test('holds for a task that was admitted before, too', () => {
    const world = World.ready(genesis);
    for (let i = 0; i < 3; i++) spend(world);
    const task = aTask().signed(genesis);
    world.block(aCatalogueChange(world, [{ kind: 'raiseBound', domain: DOMAIN, overlapBound: 4 }]));
    world.time = world.state.must('meta').epochStart + policy.epoch.lengthMs - 1;
    world.block(task);
    world.time += 1;
    world.block({ type: 'tick' });
    world.followUp();
    expect(world.task(task.uid).rejection).toMatchObject({ code: 'BudgetExhausted', limit: 375_000n });
  });
  test.each<[string, string, number, string]>([
    ['lowers it', DOMAIN, 2, 'ChangeInvalid'],
    ['leaves it', DOMAIN, 3, 'ChangeInvalid'],
    ['names no domain', 'retail.nothing', 9, 'ChangeInvalid'],
  ])('a change that %s is refused', (_, domain, overlapBound, code) => {
    const world = World.ready(genesis);
    expect(world.faultOf(aCatalogueChange(world, [{ kind: 'raiseBound', domain, overlapBound }]))).toBe(code);
  });
});

test('C5, B1: a Vault that comes to follow more replenishments gets nothing back that was spent since the last', () => {
  const world = World.ready(genesis);
  const follows = (replenishEvery: number) =>
    registration(world, alder, { limits: [{ usage: 'marketing', replenishEvery }] });
  world.block(follows(5));
  endEpoch(world, 'marketing');
  for (let i = 0; i < 4; i++) spend(world);
  world.block(follows(1));
  const spent = () =>
    odometerOf(world.state, { vault: alder, usage: 'marketing', domain: DOMAIN }, LIMIT / 3n, policy).spent;
  expect(spent()).toBe(LIMIT / 3n);
  endEpoch(world, 'marketing');
  expect(spent()).toBe(0n);
});

describe('B1: slots, by what each Vault has spent', () => {
  const REMOVED = { removedAt: 2n };
  const subjectLimitMicroRho = limitsOf({ marketing: 90n, analytics: 90n, training: 90n });
  const refusal = (state: BudgetState, overlapBound: number, vault = NEWCOMER, more = {}) =>
    slotFault(
      state,
      vault,
      { name: DOMAIN, overlapBound, description: '' },
      aPolicyWith({ subjectLimitMicroRho, ...more }),
    )?.message;
  const waitingFor = (usages: string): string =>
    `domain retail.purchase has a place free once budgets for ${usages} are replenished; the agent tries again`;

  test.each([
    { serving: 0n, removed: 30n, own: 0n, waits: false },
    { serving: 0n, removed: 31n, own: 0n, waits: true },
    { serving: 50n, removed: 10n, own: 0n, waits: false },
    { serving: 51n, removed: 10n, own: 0n, waits: true },
    { serving: 0n, removed: 10n, own: 50n, waits: false },
    { serving: 0n, removed: 10n, own: 51n, waits: true },
  ])(
    'of 90, one Vault took $serving, a removed one $removed, and the joining one $own',
    ({ serving, removed, own, waits }) => {
      const state = new BudgetState().vault(alder).odometer(alder, { spent: serving });
      state.vault(birch, REMOVED).odometer(birch, { spent: removed });
      state.vault(NEWCOMER, REMOVED).odometer(NEWCOMER, { spent: own });
      expect(refusal(state, 3)).toBe(waits ? waitingFor('marketing') : undefined);
      expect(refusal(state, 3, alder)).toBeUndefined();
    },
  );

  test.each([
    [1, 'domain retail.purchase takes at most 1 Vaults, and 1 serve it'],
    [2, waitingFor('marketing and analytics')],
    [3, undefined],
  ])('with vaultsPerPerson, a serving and a removed Vault hold two of %i places', (places, message) => {
    const state = new BudgetState().vault(alder).odometer(alder, { spent: 90n }, 'training');
    state.vault(birch, REMOVED).odometer(birch, { spent: 1n }).odometer(birch, { reserved: 1n }, 'analytics');
    expect(refusal(state, places, NEWCOMER, { vaultsPerPerson: 1 })).toBe(message);
  });

  test('a removed Vault is listed only if it spent something', () => {
    const state = new BudgetState();
    expect(slotsIn(state, DOMAIN)).toEqual([]);
    state.vault(alder).vault(birch, REMOVED).vault(cedar, REMOVED).odometer(birch, { spent: 1n }, 'analytics');
    expect(slotsIn(state, DOMAIN)).toEqual([
      { vault: alder, serves: true, lostIn: [] },
      { vault: birch, serves: false, lostIn: ['analytics'] },
    ]);
  });
});

/** One person whose records all these Vaults hold, whenever they serve. */
const HOLDERS = [alder, birch, cedar, NEWCOMER, 'alder/second', 'birch/second'];
type Step =
  | 'join'
  | 'join, follow few'
  | 'remove'
  | 'retreat'
  | 'ask'
  | 'ask for little'
  | 'release'
  | 'end epoch'
  | 'replenish'
  | 'raise';

class Group {
  readonly world = World.ready(genesis);
  readonly seen = new Map<string, number>();
  /** The person's loss since the last replenishment, computed only from the Vaults' releases. */
  #lost = 0n;
  #released = new Set<string>();
  readonly #uids: string[] = [];

  #note(what: string): void {
    this.seen.set(what, (this.seen.get(what) ?? 0) + 1);
  }
  #ask(epsilon: string): void {
    const uid = this.world.submit(aTask().epsilon(epsilon).quorum(1));
    this.#uids.push(uid);
    this.world.answer(uid);
    this.world.ready(uid);
  }
  #release(which: number): void {
    const open = this.#uids.filter((uid) => this.world.vaultsIn(uid, 'ready').length > 0);
    const uid = open[which % Math.max(1, open.length)];
    if (uid !== undefined) this.world.release(uid, this.world.vaultsIn(uid, 'ready').slice(0, 2));
  }
  take(step: Step, which: number): void {
    const { world } = this;
    const vault = HOLDERS[which % HOLDERS.length]!;
    const moves: { readonly [S in Step]: () => void } = {
      join: () => {
        const isBack = world.state.get('vault', vault)?.removedAt !== undefined;
        const fault = world.propose(registration(world, vault))[0];
        this.#note(fault ?? (isBack ? 'came back' : 'joined'));
      },
      'join, follow few': () =>
        void world.propose(registration(world, vault, { limits: [{ usage: 'marketing', replenishEvery: 3 }] })),
      remove: () => void (world.state.get('vault', vault) && world.propose(removeCommand(world, vault))),
      retreat: () => void world.propose(registration(world, vault, elsewhere)),
      ask: () => this.#ask('1'),
      'ask for little': () => this.#ask('0.5'),
      release: () => this.#release(which),
      'end epoch': () => endEpoch(world),
      replenish: () => endEpoch(world, 'marketing'),
      raise: () => {
        const bound = world.state.must('domain', DOMAIN).overlapBound;
        if (bound < 5) raise(world, bound + 1);
      },
    };
    const before = replenishments(world.state, 'marketing');
    moves[step]();
    if (replenishments(world.state, 'marketing') > before) this.#lost = 0n;
    for (const uid of this.#uids)
      for (const part of world.task(uid).parts)
        if (part.release && !this.#released.has(`${uid} ${part.vault}`)) {
          this.#released.add(`${uid} ${part.vault}`);
          this.#lost += part.release.microRho;
        }
  }
  get lost(): bigint {
    return this.#lost;
  }
}

if (LONG_RUN)
  test('B1: whoever joins, leaves, asks and replenishes in whatever order, nobody loses more than the limit', async () => {
    const steps: readonly (readonly [number, Step])[] = [
      [4, 'join'],
      [3, 'join, follow few'],
      [3, 'remove'],
      [1, 'retreat'],
      [3, 'ask'],
      [2, 'ask for little'],
      [6, 'release'],
      [1, 'end epoch'],
      [2, 'replenish'],
      [1, 'raise'],
    ];
    const step = fc.oneof(...steps.map(([weight, name]) => ({ weight, arbitrary: fc.constant(name) })));
    const seen = new Map<string, number>();
    await fc.assert(
      fc.property(fc.array(fc.tuple(step, fc.nat(60)), { minLength: 15, maxLength: 50, size: 'max' }), (run) => {
        const group = new Group();
        for (const [name, which] of run) {
          group.take(name, which);
          expect(group.lost <= LIMIT).toBe(true);
          if (group.lost === LIMIT) seen.set('lost all', (seen.get('lost all') ?? 0) + 1);
        }
        for (const [what, count] of group.seen) seen.set(what, (seen.get(what) ?? 0) + count);
      }),
      { numRuns: 25, seed: 20_260_101 },
    );
    // The sample is worth something only when it comes to the limit, and when places change hands.
    for (const what of ['lost all', 'joined', 'came back', 'DomainFull'])
      expect(seen.get(what) ?? 0).toBeGreaterThan(5);
  });
