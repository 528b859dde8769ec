/**
 * Simulated campaigns of any size, in a brand's Vault and a retailer's. A Task's exact numbers are a sum over people. So
 * the real executor and joiner add up one person of each kind, and a campaign multiplies that by its number of them.
 */
import type { AskOptions } from '@scs/client/internal/api/options.ts';
import { loadPostgres } from '@scs/client/postgres';
import { ask, quoteOf, withLifts, type ReportQuote, type TaskRunner } from '@scs/client/sql';
import { remembered } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { BRAND, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { LocalGroup, Trial, type LocalVault, type TrialRecords } from '@scs/trial';
import { exactKey, exactNumbers } from '@scs/trial/internal/exact.ts';
import type { LocalTask } from '@scs/trial/internal/resolve.ts';
import { vaultsOf } from './people.ts';

const catalogue = joinCatalogue();
const RETAILER = 'alder/main';
const CLUB = 'club/main';
const NOW = new Date('2030-01-01');

/** So many of the brand's members are alike. Without `spend`, the retailer does not know them. */
export interface Members {
  readonly people: number;
  readonly arm: 'sent' | 'held_out';
  readonly spend?: number;
}

/** The brand has up to 131,072 people by its size band, and the retailer 16,384. */
const records: TrialRecords = {
  catalogue,
  isDummy: false,
  unnamed: [],
  vaults: () => [
    { vault: RETAILER, tables: [DOMAIN], people: 10_000 },
    { vault: CLUB, tables: [BRAND], people: 100_000 },
  ],
  withSnapshots: (_, use) => use(new Map(), []),
  [Symbol.dispose]: () => undefined,
};

export class Campaigns {
  readonly #policy: Policy;
  readonly #vaultsOfOne: (kind: string) => Promise<LocalVault[]>;
  readonly #numbersOfOne = new Map<string, readonly bigint[]>();

  constructor(ending: AsyncDisposableStack, policy: Policy) {
    this.#policy = policy;
    this.#vaultsOfOne = remembered((kind: string) => {
      const [arm = '', spend] = kind.split(' ');
      const who = { subject: 'one', email: 'one@example.org' };
      const contact = { ...who, vault: CLUB, campaign: 'autumn', arm, contact_day: '2017-03-01' };
      const purchase = { ...who, vault: RETAILER, category: 'COFFEE', spend: Number(spend), day: '2017-03-02' };
      return vaultsOf(ending, spend ? [contact, purchase] : [contact]);
    });
  }

  /** The quote as `--explain` makes it, for a submitter who has the Tasks of `runner`. */
  async quote(text: string, options: AskOptions, runner?: TaskRunner): Promise<ReportQuote> {
    const quote = await new Trial(records, this.#policy, () => NOW).quote({ text, name: 'lift' }, options);
    if (!runner) return quote;
    const withStored = await quoteOf(quote.preparation.report, options, quote.quoteContext, NOW, runner);
    return withLifts(withStored, options.expect, runner);
  }

  runner(campaign: readonly Members[], seed: number): TaskRunner {
    const vaults = records.vaults().map(({ vault, tables }) => ({ vault, domain: tables[0]! }));
    const group = new LocalGroup({ catalogue, policy: this.#policy, vaults }, async (task) => {
      const totals: bigint[] = [];
      for (const members of campaign)
        for (const [i, number] of (await this.#numbersOf(members, task)).entries())
          totals[i] = (totals[i] ?? 0n) + BigInt(members.people) * number;
      return totals;
    });
    return group.runner({ seed, noise: 'normal' });
  }

  async #numbersOf({ arm, spend }: Members, task: LocalTask): Promise<readonly bigint[]> {
    const kind = [arm, spend].join(' ');
    const key = `${kind} ${exactKey(task)}`;
    const ofOne = await this.#vaultsOfOne(kind);
    const vaults = task.vaults.map(({ vault }) => ofOne.find((one) => one.vault === vault)!);
    const numbers = this.#numbersOfOne.get(key) ?? (await exactNumbers({ ...task, vaults }));
    this.#numbersOfOne.set(key, numbers);
    return numbers;
  }
}

export const answerTo = async ({ preparation }: ReportQuote, runner: TaskRunner) =>
  (await ask(preparation, runner, await loadPostgres())).statements[0]!.result;

export const liftsOf = ({ forecasts }: ReportQuote) => forecasts.flatMap(({ lifts = [] }) => lifts);

/** `select` reads the table `person`, which has one row for each member of the brand. */
export const overMembers = (select: string): string => `
  WITH member AS (SELECT email, bool_and(arm = 'held_out') AS held_out FROM contact GROUP BY 1),
  person AS (
    SELECT m.email, held_out, least(count(p.email), 1) AS bought, coalesce(sum(spend), 0) AS spent
    FROM member m LEFT JOIN purchase p ON p.email = m.email AND spend >= 0 GROUP BY 1, 2
  ) ${select}`;

/** `sent` and `held` are the arms' means of the value. */
export const liftOf = (value: string, lift = 'sent.mean - held.mean'): string =>
  overMembers(`, arms AS (SELECT held_out, sample_avg(${value}) AS mean FROM person GROUP BY 1)
    SELECT ${lift} AS lift FROM arms sent, arms held WHERE held.held_out AND NOT sent.held_out`);

export const FILTERED_LIFT = overMembers(`
  SELECT sample_avg(bought) FILTER (WHERE NOT held_out) - sample_avg(bought) FILTER (WHERE held_out) AS lift FROM person`);
