/** Reports on the planner's four small tables, with offers and results that a test chooses. */
import { planReport, type Report } from '@scs/planner';
import { catalogue, postgres } from '@scs/planner/internal/testing/few-rows.ts';
import { remembered, rhoOfEpsilon } from '@scs/protocol/core';
import { noisedVectors } from '@scs/protocol/sql';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import type { AskOptions } from '../api/options.ts';
import type { PublishedSlot } from '../kube/objects.ts';
import { termsOf } from '../sql/asking/budget-request.ts';
import { reportQuoteContext } from '../sql/asking/join-quote-context.ts';
import { quoteOf } from '../sql/asking/quote.ts';
import type { ReleasedTask, StoredTask, TaskRequest } from '../sql/asking/runner.ts';
import { histogramsIn } from '../sql/asking/stored/reuse.ts';
import { plannedRequests } from '../sql/asking/tasks.ts';

export const reportOn = remembered((text: string): Report => planReport({ text, name: 'it' }, catalogue, postgres));

export const anOffer = (vault: string, more: Partial<PublishedSlot> = {}): PublishedSlot => ({
  vault,
  state: 'Serving',
  sizeBand: 1,
  classes: ['query'],
  ...more,
});

/** Two Vaults answer, so a sum's noise is its bound over the root of its rho. All budget is 1. */
export const quoteFor = async (text: string, options: AskOptions = {}, tasks: readonly StoredTask[] = []) => {
  const { privacy } = aPolicy();
  const policy = {
    ...aPolicy(),
    privacy: {
      ...privacy,
      vaultsPerPerson: 2,
      subjectLimitMicroRho: { ...privacy.subjectLimitMicroRho, analytics: 2_000_000n },
    },
  };
  const offers = { vaultSlots: async () => [anOffer('a/a'), anOffer('b/b')], odometers: async () => [] };
  const context = await reportQuoteContext(reportOn(text), policy, termsOf(options), offers);
  const quote = await quoteOf(reportOn(text), options, context, new Date(0), { stored: async () => tasks });
  return { ...quote, requests: plannedRequests(quote.preparation) };
};

/** `vectors` are in the order of the plan. Numbers that they leave out are zero. */
export const storedWith = (
  { plan, epsilon }: TaskRequest,
  vectors: readonly (readonly (number | null)[])[],
  more: Partial<ReleasedTask> = {},
): StoredTask => {
  const numbers = noisedVectors(plan, rhoOfEpsilon(epsilon)).flatMap(({ size, shift }, i) =>
    Array.from({ length: size }, (_, cell) => {
      const value = vectors[i]?.[cell];
      return value === null ? null : BigInt(Math.round((value ?? 0) * 2 ** shift));
    }),
  );
  const release = {
    task: 'earlier',
    createdAt: new Date(0),
    vaults: 2,
    threshold: 20,
    plan,
    epsilon,
    numbers,
    ...more,
  };
  return { plan, epsilon, open: async () => release };
};

export const storedAnswerTo = async (
  text: string,
  options: AskOptions,
  vectors: Parameters<typeof storedWith>[1],
  more?: Partial<ReleasedTask>,
): Promise<StoredTask> => storedWith((await quoteFor(text, options)).requests.at(-1)!, vectors, more);

const FIRST_BIN = 10;

/** A sum's preparation after its first Task, which has seen so many people with Pareto amounts of index 3. */
export const sizedSum = async (people: number, options: AskOptions) => {
  const { preparation } = await quoteFor('SELECT sum(n) FROM sale', options);
  const above = (bin: number): number => people * Math.min(1, Math.SQRT2 ** (-3 * (bin - FIRST_BIN)));
  const bins = Array.from({ length: 40 }, (_, bin) => above(bin) - above(bin + 1));
  const release = await storedWith(preparation.bounds!, [bins]).open();
  return { ...preparation, known: { ...preparation.known, histograms: histogramsIn(release!) } };
};
