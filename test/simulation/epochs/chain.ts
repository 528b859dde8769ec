/**
 * Uses the model of the contracts as a World's chain. It receives the rules' decisions, and the
 * rules read it.
 */
import assert from 'node:assert/strict';
import { batchKey, decodeBatch, decodeNodeRewards, decodeSlash, stakeRoles } from '@scs/protocol/economy';
import type { LeafKind } from '@scs/protocol/core';
import { actorsIn, economyIn, payersIn } from '@scs/protocol/rules';
import type { World } from '@scs/protocol/testing/world.ts';
import { chainOf } from '@scs/protocol/governance';
import {
  debts,
  totalSupply,
  genesisSupply,
  initialModel,
  type Bond,
  type ModelState,
} from '../../../contracts/testing/model-state.ts';
import { step } from '../../../contracts/testing/model.ts';
import type { ContractOperation } from '../../../contracts/testing/operation.ts';

const votes = { generation: 0, height: 1, masters: [0, 1] };
const secondsOf = (ms: number): bigint => BigInt(Math.floor(ms / 1000));

export class ModelChain {
  readonly model: ModelState;
  readonly #world: World;
  #version = 0n;

  /** All holders of the genesis have the same allocation. */
  constructor(world: World) {
    const {
      holders = [],
      treasuryReserve: reserve,
      escrowDelaySeconds: delay,
      escrowWindowSeconds: window,
    } = chainOf(world.genesis);
    const accounts = holders.map(({ address }) => address);
    const startedAt = secondsOf(world.time);
    this.model = initialModel({ accounts, allocation: holders[0]!.allocation, reserve, delay, window, startedAt });
    this.#world = world;
  }

  who(address: string): number {
    return this.model.terms.accounts.indexOf(address);
  }
  bondOf(address: string): Pick<Bond, 'bonded' | 'unbonding' | 'expelled'> {
    return (
      this.model.bonds.get(`${stakeRoles.enterprise}/${this.who(address)}`) ?? {
        bonded: 0n,
        unbonding: 0n,
        expelled: false,
      }
    );
  }
  /** The abort, if it ends in one. */
  try(operation: ContractOperation): string | undefined {
    this.model.now = secondsOf(this.#world.time);
    return step(this.model, operation);
  }
  must(operation: ContractOperation): void {
    assert.equal(this.try(operation), undefined, `the contracts refuse ${operation.kind}`);
  }

  /** Sends all decisions to the chain, and has the masters decide the new chain reading. */
  follow(): void {
    const { state, genesis, time } = this.#world;
    const { model } = this;
    const ledgerVersion = ++this.#version;
    const settled = this.#settle(ledgerVersion);
    for (const bytes of this.#waiting('slash')) this.#slash(bytes);
    for (const bytes of this.#waiting('node-rewards'))
      this.must({ kind: 'reward_nodes', votes, ...decodeNodeRewards(bytes) });
    this.try({ kind: 'mint_due', who: 0 });
    assert.equal(totalSupply(model), genesisSupply(model.terms) + model.minted, 'money is conserved');
    assert.equal(debts(model), 0n, 'nobody is charged more than was locked');

    const escrows = payersIn(state).map((account) => {
      const { balance, withdrawing } = model.escrows[this.who(account)]!;
      return { account, balance, withdrawing };
    });
    const bonds = actorsIn(state, genesis)
      .filter(({ role }) => role === 'enterprise')
      .map(({ address: holder }) => ({ role: 'enterprise' as const, holder, bonded: this.bondOf(holder).bonded }));
    const { next } = economyIn(state);
    const landed = {
      'node-rewards': next['node-rewards'] - 1n,
      dividends: 0n,
      slash: next.slash - 1n,
      governance: next.governance - 1n,
    };
    const economy = { minted: model.minted, unpromised: model.dividends, landed, bonds };
    this.#world.block({ type: 'chain.observed', ledgerVersion, time, escrows, settled, economy });
  }

  #settle(version: bigint) {
    const { state } = this.#world;
    const settled = [];
    while (this.model.nextBatch < state.must('meta').nextBatch) {
      const batch = decodeBatch(state.map.get(batchKey(this.model.nextBatch))!);
      this.must({ kind: 'settle', votes, batch });
      settled.push({ batch: batch.number, tasksRoot: batch.tasksRoot, transaction: `0x${batch.tasksRoot}`, version });
    }
    return settled;
  }
  #slash(bytes: Uint8Array): void {
    const slash = decodeSlash(bytes);
    const { bonded, unbonding, expelled } = this.bondOf(slash.offender);
    assert(expelled || bonded + unbonding > 0n, 'nobody takes a stake home before its penalty');
    this.must({ kind: 'slash', votes, slash });
  }
  *#waiting(kind: LeafKind): Generator<Uint8Array> {
    const { state } = this.#world;
    const { landed, next } = economyIn(state);
    for (let number = landed[kind] + 1n; number < next[kind]; number++) yield state.map.get(`${kind}/${number}`)!;
  }
}
