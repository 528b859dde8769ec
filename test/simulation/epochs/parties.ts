/** Random actions of enterprises, submitters and masters, and each party's own bookkeeping. */
import assert from 'node:assert/strict';
import { pick, seeded } from '@scs/runtime/testing/random.ts';
import { parseSym } from '@scs/protocol/core';
import { economyOf, stakeRoles } from '@scs/protocol/economy';
import type { Change, Policy } from '@scs/protocol/governance';
import { isTerminal, policyInForce, replenishments } from '@scs/protocol/rules';
import { isRunning, type TaskRecord } from '@scs/protocol/task';
import { challenge, replay } from '@scs/protocol/testing/challenges.ts';
import { aDeparture, anAdmission, anApplication, aRegistration } from '@scs/protocol/testing/governance/joining.ts';
import { aProposal, aVote } from '@scs/protocol/testing/governance/proposals.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { ModelChain } from './chain.ts';

export const ENTERPRISES = ['alder', 'birch', 'cedar', 'dogwood', 'elm', 'fir', 'gum', 'hazel'];
export const SUBMITTERS = ['roastery', 'bakery', 'dairy'];
const role = stakeRoles.enterprise;

/** Some of these are refused. */
const SETTINGS: Readonly<Record<string, readonly string[]>> = {
  'fees.query.base': ['0.5', '1', '2.00000001'],
  'fees.query.perVault': ['0.1', '0.33333333'],
  'fees.query.perEpsilon': ['1', '4'],
  'windows.challenge': ['20s', '45s', '90s', '1s'],
  'windows.execution': ['40s', '80s'],
  'settlement.maxTasks': ['1', '100'],
  'epoch.length': ['40s', '60s', '80s'],
  'economy.stakes.enterprise': ['50', '100', '150', '9000000'],
};

export class Parties {
  readonly world: World;
  readonly chain: ModelChain;
  /** By task: the policy that was in force when it was submitted. */
  readonly policies = new Map<string, Policy>();
  readonly challenges: string[] = [];
  readonly proposals: string[] = [];
  /** Enterprises that lied or withheld. */
  readonly guilty = new Set<string>();
  readonly counts = { departures: 0, returns: 0 };
  /** By replenishment: micro-rho that a person lost who is in every Vault. */
  readonly #lost = new Map<number, bigint>();
  readonly #open = new Set<string>();
  /** Reviews that their Vault never answers. */
  readonly #ignored = new Set<string>();
  readonly #random: () => number;

  constructor(world: World, seed: number) {
    this.world = world;
    this.chain = new ModelChain(world);
    this.#random = seeded(seed);
  }

  /** Everybody may begin something. */
  act(): void {
    if (this.#chance(0.5)) this.#enterprise(this.#one(ENTERPRISES));
    if (this.#chance(0.3)) this.#submitter(this.#one(SUBMITTERS));
    if (this.#chance(0.15)) this.#vote(this.#change());
    for (const uid of this.#open) if (this.#chance(0.08)) this.#object(this.world.task(uid));
  }

  /** Each open task moves on by a step, or waits. False when there is none. */
  work(): boolean {
    for (const uid of this.#open) {
      const task = this.world.task(uid);
      if (isTerminal(task.state)) this.#open.delete(uid);
      else if (task.state === 'challenged') this.#review(task);
      else if (this.#chance(0.6)) this.#serve(task);
    }
    return this.#open.size > 0;
  }

  #chance(probability: number): boolean {
    return this.#random() < probability;
  }
  #one<T>(items: readonly T[]): T {
    return pick(items, this.#random)!;
  }

  #change(): Change {
    const draw = this.#random();
    if (draw < 0.1) return { kind: 'closeEpoch' };
    if (draw < 0.25) return { kind: 'replenish', usage: 'marketing' };
    if (draw < 0.3) return { kind: 'dismiss', enterprise: this.world.address(this.#one(ENTERPRISES)) };
    if (draw < 0.35)
      return {
        kind: 'catalogue',
        changes: [{ kind: 'raiseBound', domain: 'retail.purchase', overlapBound: this.#one([4, 5]) }],
      };
    const [name, values] = this.#one(Object.entries(SETTINGS));
    return { kind: 'policy', set: { [name]: this.#one(values) } };
  }
  #vote(change: Change): void {
    const proposal = aProposal(change, `proposal-${this.proposals.length}`);
    this.proposals.push(proposal.name);
    this.world.propose(...[0, 1, 2].map((master) => aVote(this.world, proposal, master, this.#chance(0.8))));
  }

  #enterprise(name: string): void {
    const { world, chain } = this;
    const address = world.address(name);
    const state = world.state.get('actor', address)?.state;
    const who = chain.who(address);
    const { bonded } = chain.bondOf(address);
    chain.try({ kind: 'withdraw_stake', who, role });
    if (state === 'suspended' || this.#chance(0.08)) {
      // Some only take their money, and say nothing.
      if (this.#chance(0.7) && world.propose(aDeparture(world, name)).length === 0 && state === 'active')
        this.counts.departures++;
      chain.try({ kind: 'request_unbond', who, role, amount: bonded });
      return;
    }
    if (state === 'leaving') return;
    chain.try({ kind: 'stake', who, role, amount: economyOf(policyInForce(world)).stakes.enterprise - bonded });
    if (state === 'applied') this.#vote(anAdmission(world, name));
    else if (state === 'active') this.#offer(`${name}/shoppers`);
    else if (world.propose(anApplication(world, name, {}, `${name}-${world.height}`)).length === 0 && state)
      this.counts.returns++;
  }
  #offer(vault: string): void {
    const { world } = this;
    const known = world.state.get('vault', vault);
    if (known && known.removedAt === undefined) return;
    const actors = SUBMITTERS.map((name) => world.address(name));
    const journal = { sequence: world.sequence(vault), head: '0'.repeat(64) };
    world.propose(registerCommand(world, anOffer(vault, { actors, journal, revision: (known?.revision ?? 0) + 1 })));
  }

  #submitter(name: string): void {
    const { world, chain } = this;
    const escrow = world.state.get('escrow', world.address(name));
    const who = chain.who(world.address(name));
    if (!escrow) return void world.block(aRegistration(world, name));
    chain.try({ kind: 'withdraw', who });
    if (escrow.balance - escrow.withdrawing < parseSym('40'))
      chain.try({ kind: 'deposit', who, amount: parseSym('60') });
    const task = aTask()
      .asking()
      .named(`task-${this.policies.size}`)
      .by(name)
      .quorum(this.#one([1, 2]))
      .epsilon(this.#one(['0.1', '0.2', '0.4']));
    this.policies.set(task.uid, policyInForce(world));
    this.#open.add(world.submit(task.deadline(300).expiring(new Date(world.time + 600_000).toISOString())));
    if (this.#chance(0.05)) chain.try({ kind: 'request_withdrawal', who, amount: escrow.balance });
  }

  #serve({ uid, state, survivors, plan }: TaskRecord): void {
    const { world } = this;
    if (state === 'resolving') return world.answer(uid);
    if (state !== 'dispatched') return undefined;
    if (survivors) {
      world.aggregatorReady(uid);
      world.aggregate(uid);
      return world.followUp();
    }
    const vaults = world.vaultsIn(uid, 'reserved').filter(() => this.#chance(0.85));
    world.ready(uid, vaults);
    world.release(uid, vaults);
    const period = replenishments(world.state, 'marketing');
    const lost = (this.#lost.get(period) ?? 0n) + BigInt(vaults.length) * plan!.microRho;
    this.#lost.set(period, lost);
    return assert(lost <= world.genesis.policy.privacy.subjectLimitMicroRho.marketing, "a person's limit holds");
  }

  #object({ uid, survivors }: TaskRecord): void {
    const by = this.#one(SUBMITTERS);
    if (!survivors || !this.world.state.get('actor', this.world.address(by))) return;
    const target = this.#chance(0.7) ? ({ target: 'slice', vault: this.#one(survivors) } as const) : {};
    this.challenges.push(challenge(this.world, uid, target, by));
  }
  /** Three of the enterprises are not always honest. */
  #review({ uid, reviews = [] }: TaskRecord): void {
    for (const { step: vault, enterprise } of reviews.filter(isRunning)) {
      const cheats = ENTERPRISES.indexOf(vault.split('/')[0]!) % 3 === 0 && this.#chance(0.6);
      const answer = cheats ? this.#one(['ReplayDiffers', 'InputsWithheld', 'silence'] as const) : 'ReplayMatches';
      if (cheats) this.guilty.add(enterprise);
      if (answer === 'silence') this.#ignored.add(`${uid} ${vault}`);
      else if (!this.#ignored.has(`${uid} ${vault}`)) replay(this.world, uid, vault, answer);
    }
  }
}
