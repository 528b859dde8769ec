/** C5: no vote takes from an owner what she has not accepted. */
import { afterEach, expect, test, vi } from 'vitest';
import { semanticVersion, type CatalogueChange } from '@scs/protocol/catalogue';
import type { Change, Genesis } from '@scs/protocol/governance';
import type { VaultSpec } from '@scs/protocol/resources';
import { aGenesis, aPolicy, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { enact } from '@scs/protocol/testing/governance/proposals.ts';
import { asPilotPolicy } from '@scs/protocol/testing/pilot.ts';
import { UseLog } from '../uses/use-log.ts';
import { tablesReport } from '../tasks/supply.ts';
import { genesisFor, OTHERS, withTerms } from '../testing/a-group.ts';
import { SliceEnclave } from '../testing/a-slice.ts';
import { DOMAIN } from '../testing/a-store.ts';
import { chargesOf } from '../testing/store-contents.ts';
import { asking, aVaultUnderLiars } from '../testing/under-liars.ts';
import { enclavesRefusal } from './images.ts';

const NEW_IMAGE = 'ab'.repeat(48);
const ALLOW: Change = { kind: 'policy', allow: [{ measurement: NEW_IMAGE }] };
const REPLACE: Change = { ...ALLOW, retire: [MEASUREMENT] };
const budget = (microRho: string): Change => ({
  kind: 'policy',
  set: { 'privacy.subjectLimitMicroRho.marketing': microRho },
});
const tables = (...changes: CatalogueChange[]): Change => ({ kind: 'catalogue', changes });
const retire = (name: string): CatalogueChange[] =>
  (['deprecated', 'retired'] as const).map((to) => ({ kind: 'move', layer: 'query', name, to }));
const NEW_COLUMN = tables(
  {
    kind: 'addQuery',
    attribute: {
      name: 'is_tea',
      domain: DOMAIN,
      state: 'proposed',
      derivation: { kind: 'boolean', from: 'purchase.commodity', values: ['TEA'] },
      granularity: {},
      groupable: true,
      description: '',
    },
  },
  ...(['registered', 'active'] as const).map((to) => ({ kind: 'move', layer: 'query', name: 'is_tea', to }) as const),
);
const NEW_TABLE = tables({
  kind: 'addDomain',
  domain: { name: 'retail.visit', parent: 'global', overlapBound: 3, description: '' },
});
const byTea = (epsilon?: string) => asking(epsilon).asking({ where: [], groupBy: 'is_tea' });

afterEach(() => vi.useRealTimers());

/** By default the policy pays for one task of epsilon 0.5. */
const aVault = async (genesis: Genesis = genesisFor(1)) => {
  const vault = await aVaultUnderLiars({}, genesis);
  const { context, world } = vault;
  const declared = context.manifest;
  const start = async (fields: Partial<VaultSpec> = {}, installedImage?: string) => {
    const started = await withTerms({ ...context, manifest: { ...declared, ...fields }, installedImage });
    await started.catalogues.learnInForce();
    return Object.assign(context, started);
  };
  return {
    ...vault,
    start,
    vote: (change: Change) => void enact(world, change),
    ask: async (task = asking()) => {
      const record = world.task(world.submit(task));
      expect(record.rejection).toBeUndefined();
      return vault.show(record);
    },
  };
};

test('a raised limit waits for the owner, also after a restart and a restore, and one field accepts it', async () => {
  const vault = await aVault();
  const restore = await vault.backUp();
  await vault.start();
  vault.vote(budget('3000000'));
  expect(await vault.ask(asking('0.5'))).toBe('reserved');
  expect(await vault.ask(asking('0.5'))).toBe('BudgetExhausted');

  await restore();
  const restored = await vault.start();
  expect(await vault.ask(asking('0.5'))).toBe('BudgetExhausted');
  expect((await tablesReport(restored)).policyChanges).toEqual([expect.stringMatching(/^raises .* for marketing/)]);

  await vault.start({ acceptedPolicy: restored.terms.waitingPolicy!.pin });
  expect(await vault.ask(asking('0.5'))).toBe('reserved');
  const withoutField = await vault.start();
  expect(withoutField.terms.waitingPolicy).toBeUndefined();
  expect(await vault.ask(asking('0.5'))).toBe('reserved');
});

test('masters can show no other policy under the version that the owner has named', async () => {
  const vault = await aVault();
  await vault.start();
  vault.vote(budget('3000000'));
  const { terms } = await vault.start({ acceptedPolicy: `2-${'0'.repeat(64)}` });
  expect(terms.policy.version).toBe(1);
  expect(terms.waitingPolicy?.changes.at(-1)).toContain('spec.acceptedPolicy');
});

test("the accepted yearly limit holds by the Vault's clock, however often budgets come back", async () => {
  vi.setSystemTime(Date.UTC(2030, 1, 1));
  const { privacy } = asPilotPolicy(aPolicy());
  const vault = await aVault(aGenesis({ policy: { ...aPolicy(), privacy } }));
  await vault.start();
  let replenished = 0;
  const spend = async () => {
    const record = { ...vault.afterRollback(asking('0.35')), replenished: ++replenished };
    const answer = await vault.show(record);
    if (answer !== 'reserved') return answer;
    await vault.run(await vault.dispatch(record.uid));
    await vault.show(vault.refunded(record.uid));
    return answer;
  };
  expect([await spend(), await spend(), await spend()]).toEqual(['reserved', 'reserved', 'YearExhausted']);
  vi.setSystemTime(Date.UTC(2031, 0, 1));
  expect(await spend()).toBe('reserved');
});

test('a Vault begins with the terms in force at its first start, as one of release 10 does at its upgrade', async () => {
  const vault = await aVault();
  for (const change of [budget('3000000'), ALLOW, NEW_COLUMN]) vault.vote(change);
  const started = await vault.start();
  expect(await tablesReport(started)).toEqual(expect.objectContaining({ isChangeWaiting: false }));
  expect(started.terms.waitingPolicy).toBeUndefined();
  expect(await vault.ask(byTea('0.9'))).toBe('reserved');
});

test('a Vault that waits for its first table takes the policy that comes with it', async () => {
  const vault = await aVault();
  Object.assign(vault.context.store, { domains: ['retail.visit'] });
  vi.spyOn(vault.context.store, 'storedColumns', 'get').mockReturnValue(new Map());
  const { terms, catalogues } = await vault.start();
  for (const change of [budget('3000000'), NEW_TABLE]) vault.vote(change);
  await catalogues.learnInForce();
  expect([terms.waitingPolicy, catalogues.waiting]).toEqual([undefined, undefined]);
  vault.vote(budget('4000000'));
  await catalogues.learnInForce();
  expect(terms.waitingPolicy).toBeDefined();
});

test.each([
  ['a lower limit', budget('300000')],
  ['a higher overlap bound', tables({ kind: 'raiseBound', domain: DOMAIN, overlapBound: 5 })],
  ['a retired column', tables(...retire('purchase_day'))],
  ["another Vault's table", NEW_TABLE],
])('%s needs no acceptance', async (_, change) => {
  const vault = await aVault();
  const started = await vault.start({ semanticVersion: semanticVersion(vault.world.genesis.catalogue) });
  vault.vote(change);
  expect(await vault.ask()).toBe('reserved');
  await started.catalogues.learnInForce();
  expect([started.terms.waitingPolicy, started.catalogues.waiting]).toEqual([undefined, undefined]);
});

test('a new column is refused for free, also after a restore, and other questions go on', async () => {
  const vault = await aVault();
  const restore = await vault.backUp();
  await vault.start();
  vault.vote(NEW_COLUMN);
  await restore();
  const { catalogues, store } = await vault.start();
  expect(await vault.ask(byTea())).toBe('CatalogueNotAccepted');
  expect(await chargesOf(store)).toEqual([]);
  expect(await vault.ask()).toBe('reserved');
  const accepted = await vault.start({ semanticVersion: catalogues.waiting! });
  expect(await vault.ask(byTea())).toBe('reserved');
  const uses = new UseLog(accepted);
  await uses.catchUp();
  expect(uses.differences).toBe(0);
});

test('an image that a vote allows gets no records, until the owner installs it', async () => {
  const vault = await aVault();
  const { world } = vault;
  await vault.start({}, MEASUREMENT);
  vault.vote(ALLOW);
  const uid = world.submit(asking());
  await vault.show(world.task(uid));
  world.answer(uid, OTHERS);
  const enclave = await SliceEnclave.start(world.genesisDigest, 'voted', NEW_IMAGE);
  world.block(enclave.ready(uid));
  expect(await vault.open(uid, enclave)).toBe('AttestationInvalid');

  const { terms } = await vault.start({}, NEW_IMAGE);
  expect(terms.waitingPolicy).toBeUndefined();
  // The agent runs this release until a vote allows the next.
  await vault.start({}, 'cd'.repeat(48));
  expect(await vault.open(uid, enclave)).toBe('opened');
});

test.each([
  ['a new Kata', 'cd'.repeat(32)],
  ['an image that the chart does not name', undefined],
])('a task that could run in %s is refused for free, until the owner accepts that', async (_, installed) => {
  const vault = await aVault();
  const { terms, catalogues, store } = await vault.start({}, installed);
  vault.vote(ALLOW);
  expect(await vault.ask()).toBe('PolicyNotAccepted');
  expect(await chargesOf(store)).toEqual([]);
  await catalogues.learnInForce();
  await vault.start({ measurements: [MEASUREMENT] }, installed);
  expect(await vault.ask()).toBe('reserved');
  await vault.start({ acceptedPolicy: terms.waitingPolicy!.pin }, installed);
  expect(await vault.ask()).toBe('reserved');
});

test('a task that has no accepted image is refused for free', async () => {
  const vault = await aVault();
  const { terms, catalogues, store } = await vault.start();
  vault.vote(REPLACE);
  expect(await vault.ask()).toBe('PolicyNotAccepted');
  expect(await chargesOf(store)).toEqual([]);
  await catalogues.learnInForce();
  await vault.start({ acceptedPolicy: terms.waitingPolicy!.pin });
  expect(await vault.ask()).toBe('reserved');
});

test("a share of the noise needs every allowed image accepted, because it relies on other members' enclaves", async () => {
  const started = await (await aVault()).start({}, MEASUREMENT);
  const { policy } = started.genesis;
  const voted = { ...policy, enclave: { ...policy.enclave, measurements: [MEASUREMENT, NEW_IMAGE] } };
  const plans = [{}, { sharedNoise: {} }, { kind: 'join' }] as Parameters<typeof enclavesRefusal>[0][];
  const codes = (under: typeof policy) => plans.map((plan) => enclavesRefusal(plan, under, started)?.code);
  expect(codes(policy)).toEqual([undefined, undefined, undefined]);
  expect(codes(voted)).toEqual([undefined, 'PolicyNotAccepted', 'PolicyNotAccepted']);
});
