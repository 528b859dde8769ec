import { expect, test } from 'vitest';
import { catalogue } from '@scs/planner/internal/testing/few-rows.ts';
import { bandSubjects } from '@scs/protocol/rules';
import type { PublishedSlot } from '../../kube/objects.ts';
import { anOffer, quoteFor, reportOn } from '../../testing/small-reports.ts';
import { containing, failureOf, stub } from '../../testing/stubs.ts';
import { withAbsentSites } from './absent-sites.ts';
import { termsOf } from './budget-request.ts';
import { reportQuoteContext } from './join-quote-context.ts';
import { costOf, leftOutWarnings, peopleOf, spendingObstacle, type Terms } from './quote-context.ts';
import { checkVaults } from './quote.ts';

const COUNT = 'SELECT count(*) FROM person';
const JOIN = 'SELECT count(DISTINCT email) FROM sale WHERE email IN (SELECT email FROM contact)';
const { quoteContext: context, requests } = await quoteFor(COUNT, { budget: 2 });
type Offers = Record<string, PublishedSlot[]>;
const showing = (offers: Offers) => ({
  vaultSlots: async (name: string) => offers[name] ?? [],
  odometers: async () => [],
});
const contextOf = (text: string, offers: Offers, terms: Partial<Terms> = {}) =>
  reportQuoteContext(reportOn(text), context.policy, { ...termsOf({}, 'me'), ...terms }, showing(offers));

test.each([
  [{ leftRho: 0.2, terms: { maxFee: 5n } }, undefined, ''],
  [
    { leftRho: 0.1999, epochRho: 2 },
    'BudgetExhausted',
    "10% of this period's budget, and 9.9% is left. Ask with --budget 9.9%",
  ],
  [{ leftRho: 0.0009 }, 'BudgetExhausted', '0% is left. Wait'],
  [{ terms: { maxFee: 4n } }, 'FeeAboveMaximum', '5 SYM, and'],
  [{ terms: { maxFee: 4n }, quorum: 3, availability: undefined }, undefined, ''],
  [{ quorum: 3 }, 'QuorumUnreachable', '3 must. Lower the quorum to 2'],
  [
    { quorum: 3, availability: { unable: [{ vault: 'c/c', reason: 'NotOffered' }] } },
    'QuorumUnreachable',
    'Wait, or ask for a partial answer with a quorum of 2',
  ],
  [{ vaults: [] }, 'QuorumUnreachable', '--usage'],
  [{ vaults: [], terms: { class: 'train' } }, 'QuorumUnreachable', 'class train'],
  [
    { vaults: [], availability: { unable: [{ reason: 'NotOffered' }, { reason: 'ActorNotPermitted' }] } },
    'QuorumUnreachable',
    'spec.actors',
  ],
])('the obstacle to a cost (%#)', (change, code, text) => {
  const obstacle = spendingObstacle(stub({ rho: 0.2, price: 5n }), stub({ ...context, ...change }));
  expect([obstacle?.code, obstacle?.message ?? '']).toEqual([code, containing(text)]);
});

test.each([
  [10_000n, 0.04],
  [30_000n, 0.06],
])('with a least charge of %s, two Tasks of 0.02 cost %d', (leastMicroRhoPerTask, rho) =>
  expect(
    costOf([...requests, ...requests], {
      ...context,
      policy: { ...context.policy, privacy: { ...context.policy.privacy, leastMicroRhoPerTask } },
    }).rho,
  ).toBe(rho),
);

test.each([
  [1, 0.9],
  [2, 0.6],
  [3, 0],
])('a quorum of %i has %d left', async (quorum, leftRho) => {
  const odometers = async () =>
    Object.entries({ 'a/a': '400000', 'b/b': '100000' }).map(([vault, spent]) =>
      stub({ vault, spent, usage: 'analytics', limit: '1000000', actorShare: '1000000', reserved: '0' }),
    );
  expect(
    await reportQuoteContext(reportOn(COUNT), context.policy, termsOf({ quorum }), {
      ...showing({ person: [anOffer('a/a'), anOffer('b/b')] }),
      odometers,
    }),
  ).toMatchObject({ leftRho });
});

test('the Vaults give the period, the people and the warnings', async () => {
  const person = [
    anOffer('a/a', { sizeBand: 0, period: { first: '2021', last: '2024' } }),
    anOffer('b/b', { state: 'Away', period: { first: '2020', last: '2022' } }),
    anOffer('c/c', { actors: [] }),
    anOffer('d/d', { classes: [] }),
  ];
  const found = await withAbsentSites(
    await contextOf(COUNT, { person }),
    reportOn(COUNT).tables,
    catalogue,
    showing({ sale: [...person, anOffer('e/e'), { vault: 'f/f', state: 'Gone' }], contact: [anOffer('g/g')] }),
  );
  const [small = 0, large = 0] = [0, 1].map((band) => bandSubjects(context.policy, band));
  expect([found.periods?.get('person'), peopleOf(found)]).toEqual([
    { first: '2020', last: '2024' },
    { fewest: small, most: small + large },
  ]);
  expect(leftOutWarnings(found).map(({ code, about }) => [code, about.sites])).toEqual([
    ['vaults-not-asked', ['e/e']],
    ['vaults-lacking', ['c/c', 'd/d']],
    ['vaults-away', ['b/b']],
  ]);
  expect((await contextOf(COUNT, { person: [...person, anOffer('e/e')] })).periods?.get('person')).toBeUndefined();
});

test.each([
  ['a/a', 'none'],
  ['b/b', 'QuorumUnreachable'],
])('with sales in a/a and people in %s, reading both has the failure %s', async (vault, failure) =>
  expect(
    await failureOf(() =>
      checkVaults(
        reportOn(`${COUNT} JOIN sale USING (subject)`),
        context.policy,
        termsOf({}),
        stub(showing({ sale: [anOffer('a/a')], person: [anOffer(vault)] })),
      ),
    ),
  ).toContain(failure),
);
const partner = (vault: string, ...partners: string[]) =>
  anOffer(vault, { matching: stub({ identifiers: [reportOn(JOIN).join!.identifier.column], partners }) });
const AGREED = {
  sale: [partner('z/z', 'c/c'), partner('y/y', 'c/c'), partner('x/x'), anOffer('w/w')],
  contact: [partner('c/c', 'z/z', 'x/x')],
};

test('a join takes the Vaults that name each other, and warns of the others', async () => {
  const found = await contextOf(JOIN, AGREED, { quorum: 2 });
  expect(found).toMatchObject({
    terms: {
      joined: [
        { vault: 'c/c', domain: 'contact' },
        { vault: 'z/z', domain: 'sale' },
      ],
    },
    vaults: [{ vault: 'c/c' }, { vault: 'z/z' }],
    quorum: 2,
    setting: { draws: 2 },
    leftRho: 1,
  });
  expect(leftOutWarnings(found)).toMatchObject([{ about: { sites: ['y/y', 'x/x', 'w/w'] } }]);
  expect((await contextOf(JOIN, {})).terms.joined).toBeUndefined();
});

const named = (...sales: string[]) => ({
  joined: [{ vault: 'c/c', domain: 'contact' }, ...sales.map((vault) => ({ vault, domain: 'sale' }))],
});
const NO_CLUSTER = { sale: [], contact: [] };

test.each<[Offers, Partial<Terms>, RegExp]>([
  [{}, { vaults: { largest: 1 } }, /^Usage.*--vaults.* sale\(vaults/],
  [{}, { quorum: 1 }, /^Usage.*all 2 Vaults/],
  [{}, named(), /^Usage.*no Vault for sale/],
  [{}, named('z/z', 'y/y'), /^PartnerNotPermitted/],
  [{ contact: [] }, {}, /^QuorumUnreachable: No Vault serves contact/],
  [{ contact: [anOffer('c/c', { classes: [] })] }, {}, /^QuorumUnreachable: A join/],
  [{ sale: [AGREED.sale[0]!, anOffer('w/w', { classes: [] })] }, named('z/z', 'w/w'), /^QuorumUnreachable: A join/],
  [{ sale: [anOffer('w/w')] }, {}, /^MatchingNotOffered/],
  [{ sale: [anOffer('w/w'), partner('x/x')] }, {}, /^PartnerNotPermitted: x/],
  [NO_CLUSTER, named('c/c'), /^ChoiceFitsNoVault.*two tables/],
  [NO_CLUSTER, named(...'1234567'.split('')), /^none/],
  [NO_CLUSTER, named(...'12345678'.split('')), /has 9: 1, 2/],
])('a join that cannot run says why (%#)', async (offers, terms, failure) =>
  expect(await failureOf(() => contextOf(JOIN, { ...AGREED, ...offers }, terms))).toMatch(failure),
);
