import { expect, test } from 'vitest';
import { catalogue } from '@scs/planner/internal/testing/few-rows.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { messageOf } from '../errors.ts';
import { replan } from '../sql/replanning.ts';
import { recordedFile } from '../testing/recorded.ts';
import { anOffer } from '../testing/small-reports.ts';
import { containing, failureOf } from '../testing/stubs.ts';
import { aCluster, settingsWith } from '../testing/surroundings.ts';
import { planManifest, planOrOpen, type MissingBounds } from './plan-manifest.ts';
import type { PlanOptions } from './plan-options.ts';
import { rethrowIn } from '../sql/output/tools.ts';

const genesis = aGenesis({ catalogue });
const COUNT = 'SELECT count(*) FROM person';
const SUM = 'SELECT sum(n) FROM sale';
const JOIN =
  "SELECT count(DISTINCT email) FROM sale(vaults => 'a/a, b/b') WHERE email IN (SELECT email FROM contact(vaults => 'c/c'))";
const keys = recordedFile(7, 'keys');
const inputsOf = (
  spec: object,
  options: PlanOptions = {},
  missing: MissingBounds = 'refuse',
  settings = settingsWith({ genesis: 'offline', keys }),
): Parameters<typeof planManifest> => [
  settings,
  {
    spec: { ...aTask().usage('analytics').epsilon('0.1').spec(), query: undefined, ...spec },
    file: 'f',
    name: 'n',
    namespace: 'own',
    asksAll: false,
  },
  genesis,
  missing,
  { rules: async () => ({ ...genesis, isCurrent: true }), ...options },
];
const plan = (spec: object, options?: PlanOptions) => planManifest(...inputsOf(spec, options));

test.each<[object, PlanOptions, RegExp]>([
  [{ sql: SUM }, {}, /^BoundsUnknown: The bounds of sum\(n\) are.* --context and add --find-bounds.*"sum\(n\)=LIMIT"/],
  [{ sql: SUM }, { bounds: new Map([['sum(n)', 5]]) }, /^none/],
  [{ sql: 'SELECT avg(age) FROM person' }, {}, /^none/],
  [{ sql: `${SUM} GROUP BY code` }, {}, /free text.* to pay [\d.]+ SYM and/],
  [{ sql: `${COUNT} WHERE age > (SELECT avg(age) FROM person)` }, {}, /Preliminary.* pay up to/],
  [{}, { within: '5%' }, /size of the answer/],
  [{}, { within: 5 }, /^Usage/],
  [{ sql: 'SELECT 1' }, {}, /^ManifestInvalid.*no table/],
  [{ class: 'train' }, {}, /spec.fit/],
  [{ class: 'compute' }, {}, /spec.audience/],
  [{ privacy: { epsilon: '1.1' } }, {}, /^EpsilonAboveMaximum/],
  [{ sql: JOIN.replace("(vaults => 'c/c')", '') }, {}, /is a join/],
])('offline, %j under %j', async (spec, options, failure) =>
  expect(await failureOf(() => plan({ sql: COUNT, ...spec }, options))).toMatch(failure),
);

test.each([
  [`${COUNT}(vaults => 'a/a, b/b')`, { quorum: 2, vaults: { names: ['a/a', 'b/b'] } }],
  [JOIN, { quorum: 3 }],
])('%s is planned once, with its Vaults', async (sql, coordination) => {
  const { spec, presentation } = await plan({ sql, coordination: { quorum: coordination.quorum } });
  expect([spec.coordination, spec.privacy.epsilon]).toEqual([coordination, '0.1']);
  const again = await plan(spec);
  expect([again.spec, again.presentation, again.sql]).toEqual([spec, presentation, undefined]);
  await expect(plan(spec, { questions: 5 })).rejects.toThrow('split already');
  expect(await replan(spec, catalogue)).toEqual({ presentation });
});

test.each([
  { audience: { expiresSeconds: 60 }, sql: "SELECT subject FROM person(vaults => 'a/a') WHERE age > 5" },
  {
    fit: { kind: 'logistic', label: 'old' },
    sql: "SELECT subject, age, age > 60 AS old FROM person(vaults => 'a/a') WHERE age > 5",
  },
])('the plan of rows follows from no other text (%#)', async (given) => {
  const { spec } = await plan(given);
  const changes = [
    ['', ''],
    ['> 5', '> 6'],
    ['a/a', 'b/b'],
    ['person', 'nobody'],
  ] as const;
  const problems = await Promise.all(
    changes.map(async ([from, to]) => (await replan({ ...spec, sql: spec.sql!.replace(from, to) }, catalogue)).problem),
  );
  expect(problems).toEqual([
    undefined,
    expect.stringMatching(/other (rows|columns)/),
    containing('other Vaults'),
    containing("can't be planned"),
  ]);
});

test.each([
  ['refuse', '99', false, 'up to a fifth'],
  ['stand-in', '99', false, 'planned'],
  ['find', '1', false, 'spec.maxFee'],
  ['find', '1', true, 'open'],
  ['find', '99', false, 'open'],
] as const)(
  'in a cluster, %s with a fee of %s (begun: %s) leads to: %s',
  async (missing, maxFee, hasBegun, outcome) => {
    const { settings } = await aCluster(
      { sale: { body: { status: { places: [anOffer('a/a'), anOffer('b/b')] } } } },
      { keys },
    );
    const options: PlanOptions = { stepwise: { hasBegun, stored: async () => [] } };
    const got = await planOrOpen(...inputsOf({ sql: SUM, maxFee }, options, missing, settings))
      .catch(rethrowIn('submit'))
      .then((planned) => ('planLast' in planned ? 'open' : 'planned'), messageOf);
    expect(got).toContain(outcome);
  },
);

test("a formula's term vault stands for the Vaults that the cluster shows", async () => {
  const places = ['b/b', 'a/a'].map((vault) => anOffer(vault, { classes: ['query', 'train'] }));
  const { settings } = await aCluster({ person: { body: { status: { places } } } }, { keys });
  const fit = { kind: 'linear', formula: 'age ~ vault' };
  const asked = { class: 'train', sql: 'SELECT subject, age FROM person', fit };
  const { spec } = await planManifest(...inputsOf(asked, {}, 'refuse', settings));
  expect(spec.fit!.columns).toContainEqual(expect.objectContaining({ name: 'vault', values: ['a/a', 'b/b'] }));
});
