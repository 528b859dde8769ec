import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { aCatalogueOfNumbers, aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { withBars } from '../testing/made-up-answers.ts';
import { failureOf, stub } from '../testing/stubs.ts';
import { resolvedJson, resolvedLines, resolveTask, withAvailability } from './resolve-task.ts';

const genesis = aGenesis({ catalogue: aCatalogueOfNumbers() });
const resolved = resolveTask(aTask().asking().spec(), genesis, undefined);
const linesWith = (change: object) => withBars(resolvedLines({ ...resolved, ...change }));
const under = (privacy: object) =>
  resolveTask(
    aTask().asking().spec(),
    { ...genesis, policy: { ...genesis.policy, privacy: { ...genesis.policy.privacy, ...privacy } } },
    [1, 2],
  );
const inPlan = (change: object) => ({ plan: { ...resolved.plan, ...change } });
const where = (...predicates: object[]) => inPlan({ where: [predicates.map((one) => ({ column: 'c', ...one }))] });

test.each<[TaskBuilder, number[] | undefined, string]>([
  [aTask().asking().epsilon('1').maxFee('99'), [3, 3], 'none'],
  [aTask().asking().epsilon('1.000001'), undefined, 'EpsilonAboveMaximum'],
  [aTask().asking().maxFee('1'), undefined, 'FeeAboveMaximum'],
  [aTask().asking(), [0, 4], 'SizeBandUnknown: Size band 4 has no price; the policy has bands 0 to 3'],
  [aTask().asking(), [0], 'QuorumUnreachable'],
  [aTask().asking({ groupBy: 'x' }), undefined, 'UnknownAttribute'],
])("the masters' refusal is foreseen (%#)", async (task, bands, failure) =>
  expect(await failureOf(() => resolveTask(task.spec(), genesis, bands))).toContain(failure),
);

test('a plain count has only these lines', () =>
  expect(
    linesWith({})
      .map((line) => line.split('|')[0])
      .join(),
  ).toBe(
    'plan,semantic version,policy version,domain,count,where,where,cell,cell,cell,epsilon,privacy loss,budget,your share,suppressed,expected error,quorum,price at most,price at most,maxFee,note',
  ));

test.each<[object, string[]]>([
  [
    {},
    [
      'domain|retail.purchase, for marketing\n',
      'epsilon|0.5 a Vault\n',
      'below 60 (20 times',
      'quorum|2 must',
      '2 Vaults of the smallest',
      '3 Vaults of the largest',
      'two masters approve',
      'unknown: any other household.age',
      'under_45: household.age in (19-24, 25-34, 35-44)',
      'from 2017-10-04 until before 2018-01-02',
    ],
  ],
  [
    where({ op: 'range', atLeast: 1, below: 5 }, { op: 'range' }, { op: 'hash', in: [1], groups: 4 }),
    ['c at least 1 and below 5 or c of any number or c in 1 of 4 hash'],
  ],
  [
    where({ op: 'in', values: [1, 2, 3, 4, 5, 6] }, { op: 'notIn', values: [1, 2, 3, 4, 5, 6, 7] }),
    ['c in (1, 2, 3, 4, 5, 6) or c missing or not in (1, 2, 3, 4, 5, 6 and 1 more)'],
  ],
  [
    inPlan({
      vault: 'a/a',
      crossed: [{ column: 'c', domain: 'd' }],
      audience: { expiresSeconds: 9 },
      cellsPerSubject: 2,
      group: { cells: [{ label: 'all' }] },
    }),
    ['vault|a/a alone', 'across|c, from', 'audience|kept by each Vault for 9 s', 'subject|2:', 'all: all subjects'],
  ],
  [
    inPlan({
      kind: 'join',
      sql: {},
      join: {
        identifier: 'mail',
        vaults: [
          { vault: 'a/a', domain: 'x' },
          { vault: 'b/b', domain: 'y' },
        ],
      },
    }),
    ['x and y, for', 'join|a/a, b/b, by mail\nepsilon'],
  ],
  [
    inPlan({ measures: [{ kind: 'sum', column: 'c', low: 0, high: 9 }] }),
    ['measure|', 'clipped to 0..9', '0.25 for the count'],
  ],
  [
    { expected: { ...resolved.expected, vaults: 9, mayShareNoise: true }, quorum: undefined },
    ['shared noise|if', 'for a person in 6', 'quorum|all'],
  ],
  [{ price: { amount: 1_000_000_000n, vaults: ['a/a'] } }, ['price|10 SYM if a/a deliver\nmaxFee|10 SYM\n']],
  [{ maxFee: resolved.quotes[0]!.amount }, ['too low']],
  [
    under({ replenishEpochs: 1, deltaExponent: 6 }),
    ['every epoch of 60 min', 'limit|epsilon', '2 Vaults of size bands 1, 2'],
  ],
  [
    under({ replenishEpochs: 3, actorShareBasisPoints: 1250 }),
    ['every 3 epochs', 'share|12.5 %', 'warning|The task will be rejected: it takes 200'],
  ],
  [{ policy: { ...genesis.policy, privacy: { yearlyLimit: {} } } }, ['each quarter']],
  [{ policy: { ...genesis.policy, privacy: { yearlyLimit: { schedule: 'carryOver' } } } }, ['1 January']],
])('each part of a plan is put in words (%#)', (change, parts) => {
  for (const part of parts) expect(linesWith(change).join('\n')).toContain(part);
});

test('a task may take the whole share', () =>
  expect(JSON.parse(resolvedJson(under({ actorShareBasisPoints: 2500 }), { tasks: 1 }))).toMatchObject({
    warnings: [],
    plan: { epsilon: '0.5', microRho: 125_000 },
    maxFee: '10',
    limit: { microRho: '1500000' },
    share: { microRho: '125000', basisPoints: 2500 },
    expected: { vaults: 2 },
    budget: { tasks: 1 },
  }));

test.each([
  [2, 2, { amount: under({}).quotes[0]!.amount, vaults: ['v1', 'v2'] }],
  [3, 4, undefined],
])('if two of four Vaults have budget, a quorum of %i expects %i', (quorum, vaults, price) => {
  const able = [1, 2, 3, 0].map((sizeBand) => ({ vault: `v${sizeBand}`, sizeBand }));
  const warnings = (['program-unknown', 'attribute-deprecated'] as const).map((code) => noteOf(code, ''));
  expect(
    withAvailability(
      { ...resolved, warnings },
      stub({ able, asked: able.slice(0, 2), unable: [], hindered: [], away: [] }),
      quorum,
    ),
  ).toMatchObject({ price, expected: { vaults }, warnings: [warnings[1]] });
});
