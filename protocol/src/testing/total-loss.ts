/**
 * Measures the maximum privacy loss of a person who is in every Vault (B1, B2). It runs generated
 * steps of the masters' rules, in which enterprises change their Vaults' offers and replenishment
 * periods.
 */
import * as fc from 'fast-check';
import { aCatalogue, aGenesis, aPolicy, submitters, vaultNames } from './genesis.ts';
import { anOffer, registerCommand } from './statements.ts';
import { aTask } from './task.ts';
import { World } from './world.ts';
import { replenishments } from '../rules/index.ts';

const DOMAINS = ['retail.purchase', 'retail.receipt'] as const;
export const LIMIT = aPolicy().privacy.subjectLimitMicroRho.marketing;
const MAX_OFTEN = 12;

const domain = fc.nat(DOMAINS.length - 1);
const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ what: fc.constant('ask' as const), domain, by: fc.nat(submitters.length - 1) }) },
  {
    weight: 3,
    arbitrary: fc.record({
      what: fc.constant('offer' as const),
      vault: fc.nat(vaultNames.length - 1),
      domain,
      replenishEvery: fc.integer({ min: 1, max: MAX_OFTEN }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ what: fc.constant('epoch' as const) }) },
);
export type BudgetStep = typeof step extends fc.Arbitrary<infer S> ? S : never;
export const steps: fc.Arbitrary<readonly BudgetStep[]> = fc.array(step, { minLength: 15, maxLength: 30, size: 'max' });

/** Returns the largest micro-rho of one usage over all Vaults between two replenishments. */
export const maxPrivacyLoss = (of: readonly BudgetStep[], protocolVersion: number): bigint => {
  const policy = aPolicy();
  const catalogue = aCatalogue();
  const receipts = { name: DOMAINS[1], parent: 'retail', overlapBound: 3, description: 'Receipts.' };
  const world = World.ready(
    aGenesis({
      protocolVersion,
      catalogue: { ...catalogue, domains: [...catalogue.domains, receipts] },
      policy: { ...policy, privacy: { ...policy.privacy, replenishEpochs: 1 } },
    }),
  );
  for (const name of submitters) world.fund(name, '100000');
  world.observe();
  let lost = 0n;
  let most = 0n;
  let since = 0;
  for (const next of of) {
    if (next.what === 'epoch') {
      world.advance(policy.epoch.lengthMs);
      world.observe();
    }
    if (next.what === 'offer') offer(world, next);
    if (next.what !== 'ask') continue;
    const now = replenishments(world.state, 'marketing');
    if (now !== since) [lost, since] = [0n, now];
    lost += released(world, next);
    if (lost > most) most = lost;
  }
  return most;
};

const offer = (world: World, { vault, domain: of, replenishEvery }: Extract<BudgetStep, { what: 'offer' }>): void => {
  const name = vaultNames[vault]!;
  const known = world.state.must('vault', name);
  const domains = [{ name: DOMAINS[of]!, usages: ['marketing' as const], classes: ['query' as const] }];
  const limits = [{ usage: 'marketing' as const, replenishEvery }];
  const actors = submitters.map((actor) => world.address(actor));
  const changes = { revision: known.revision + 1, journal: world.state.must('journal', name), domains, limits, actors };
  world.block(registerCommand(world, anOffer(name, changes)));
};
const released = (world: World, { domain: of, by }: Extract<BudgetStep, { what: 'ask' }>): bigint => {
  const uid = world.submit(
    aTask().by(submitters[by]!).asking({ domain: DOMAINS[of]!, where: [], groupBy: undefined }).quorum(1),
  );
  if (world.task(uid).state === 'resolving')
    for (const part of ['answer', 'ready', 'release'] as const) world[part](uid);
  return world.task(uid).parts.reduce((sum, { release }) => sum + (release?.microRho ?? 0n), 0n);
};
