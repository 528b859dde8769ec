/**
 * A submitter with a budget and many people, for the tests and the benchmark of
 * "The target error" in docs/design/intervals.md.
 */
import { rhoFor } from '@scs/protocol/core';
import type { AskOptions } from '@scs/client';
import type { PublishedSlot } from '@scs/client/internal/kube/objects.ts';
import { termsOf } from '@scs/client/internal/sql/asking/budget-request.ts';
import { quoteContextOf, withCellLosses, type PublishedOffers } from '@scs/client/internal/sql/asking/quote-context.ts';
import { quoteOf } from '@scs/client/internal/sql/asking/quote.ts';
import type { StoredTask, TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import type { Report } from '@scs/planner/internal/model.ts';
import type { Policy } from '@scs/protocol/governance';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import type { LocalSnapshot, LocalVault } from '@scs/trial';

export type Records = NonNullable<LocalVault['snapshot']>;

/** Each person counts `times` times. People are bounded one by one, so all sums grow alike. */
export const multiplied = (snapshot: LocalSnapshot, times: number): Records => ({
  run: async (plan) => {
    const outcome = await snapshot.run(plan);
    if (!outcome.ok) return outcome;
    return { ...outcome, value: { ...outcome.value, cells: outcome.value.cells.map((cell) => cell * BigInt(times)) } };
  },
  unboundedSums: async (plan) => {
    const outcome = await snapshot.unboundedSums(plan);
    if (!outcome.ok) return outcome;
    const value = outcome.value.map((sums) => sums.map((cells) => cells.map((cell) => cell * times)));
    return { ...outcome, value };
  },
});

/** Quotes as a session does, and keeps the account that the masters would keep. */
export class Submitter {
  /** The rho that was charged in this epoch. */
  spent = 0;
  /** The first day of a period, on which no budget would lapse yet. */
  now = new Date(0);
  /** Each Vault's import count. Without one, no answer is known to be of the present data. */
  imports: number | undefined;
  /** Newest first. */
  readonly tasks: StoredTask[] = [];
  readonly #onlyOf = new Map<string | undefined, string | undefined>();
  readonly #policy: Policy;
  readonly #offers: PublishedOffers;

  /** Three Vaults of this size band state that they cover 2017. */
  constructor(policy: Policy, sizeBand: number) {
    const period = { first: '2017-01-01', last: '2017-12-31' };
    const slots = vaultNames.map((vault): PublishedSlot => ({
      vault,
      state: 'Serving',
      sizeBand,
      classes: ['query'],
      period,
    }));
    this.#policy = policy;
    this.#offers = {
      vaultSlots: async () => slots.map((slot) => ({ ...slot, imports: this.imports })),
      odometers: async () => [],
    };
  }

  /** The quote's `runner` passes its Tasks on to `vaults`, and charges them. */
  async quote(report: Report, options: AskOptions, vaults: Pick<TaskRunner, 'run'>) {
    const unspent = withCellLosses(await quoteContextOf(report.table!, this.#policy, termsOf(options), this.#offers));
    const quoteContext = { ...unspent, leftRho: Math.max(0, unspent.epochRho - this.spent) };
    const runner: TaskRunner = {
      stored: async (asked) => this.tasks.filter(({ name }) => this.#onlyOf.get(name) === asked?.only?.join()),
      run: async (request) => {
        const { imports } = this;
        const { addsTo, only = vaultNames } = request;
        const counted = {
          task: `task-${this.tasks.length}`,
          addsTo,
          importCounts: only.map((vault) => ({ vault, imports })),
        };
        const release = { ...(await vaults.run(request)), ...(imports !== undefined && counted) };
        this.spent += Math.max(rhoFor(request.epsilon), Number(this.#policy.privacy.leastMicroRhoPerTask ?? 0n) / 1e6);
        this.#onlyOf.set(release.task, request.only?.join());
        this.tasks.unshift({
          name: release.task,
          addsTo,
          plan: release.plan,
          epsilon: release.epsilon,
          open: async () => release,
        });
        return release;
      },
    };
    return { ...(await quoteOf(report, options, quoteContext, this.now, runner)), runner };
  }
}
