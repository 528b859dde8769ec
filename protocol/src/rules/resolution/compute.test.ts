import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import type { QueryAttribute } from '../../catalogue/catalogue.ts';
import type { VaultOffer } from '../../log/commands.ts';
import { utf8 } from '../../core/encoding/bytes.ts';
import { noiseOutput } from '../../plan/output-noise.ts';
import { noiseCells } from '../../testing/privacy/noise.ts';
import { Plan, type PlanOf } from '../../plan/plan.ts';
import { explain } from '../../core/rejection.ts';
import { computing, offerCompute, type Computing } from '../../testing/compute.ts';
import { aCatalogueOfNumbers, aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { logOf } from '../../testing/log.ts';
import { aTrainTask, roundCommand } from '../../testing/rounds.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import type { AdmitCommand, TaskBuilder } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { dayNumber } from '../../core/dates.ts';
import { moduleBytes, moduleDigest } from '../admission/modules.ts';
import { failedPrice, priceOf } from '../admission/pricing.ts';
import { resolveTerms } from '../classes/task-classes.ts';
import { encodeLogged, replayNext, replayStart } from '../replay.ts';
import { ofKind } from '../../testing/plans.ts';

const genesis = aGenesis({ catalogue: aCatalogueOfNumbers() });
const aWorld = (sizeBand?: number): World => offerCompute(World.ready(genesis), sizeBand);
const planOf = (task: TaskBuilder): PlanOf<'compute'> => {
  const world = aWorld();
  return ofKind('compute', Plan.parse(world.task(world.submit(task)).plan));
};
const refusalOf = (task: TaskBuilder | AdmitCommand, world = aWorld()): string => {
  const { rejection, charge } = world.task(world.submit(task));
  expect(charge).toBe(0n);
  return explain(rejection!);
};

/** The rules never look into a module. */
const code = utf8('abc');
const program = { code, inputs: ['product_group'], fuel: 6_000 };
const vector = { length: 3, bound: 10 };
const own: Computing = { program, output: { vector } };
const audience = { expiresSeconds: 60 };
const visits = { name: 'visits', kind: 'count', most: 3 } as const;
const features = [visits, { ...visits, name: 'more', most: 5 }];
const days = (until: string) => [{ attribute: 'purchase_day', from: '2017-01-02', until }];
const keep = { features: { name: 'habits', expiresSeconds: 60 } };

describe('T1: a compute task', () => {
  test.each<[string, Computing]>([
    ['exactly one of program', { output: { vector } }],
    ['exactly one of program', { ...own, features }],
    ['exactly one of vector', { program, output: { vector, audience } }],
    ['needs bound', { program, output: { vector: { length: 3 } } }],
    ['only of a program', { features, output: { vector } }],
    ['the name a twice', { program, output: { vector: { names: ['a', 'a'], bound: 1 } } }],
    ['needs names for a program', { program, output: keep }],
    ['feature A,b is kept', { features: [{ ...visits, name: 'A,b' }], output: keep }],
    ['selected by one number', { features, output: { audience } }],
    ['must be above 0', { program, output: { audience: { ...audience, best: '0.0' } } }],
    ['chance is for a score', { program, output: { audience: { ...audience, chance: '0.5' } } }],
    [
      'gives no chance',
      {
        score: { model: { kind: 'items', features, parameters: [0, 1] } },
        output: { audience: { ...audience, chance: '0.5' } },
      },
    ],
    ['needs atLeast or below', { features, rule: [{ feature: 'visits', atLeast: 2, below: 2 }], output: { audience } }],
    [
      "names visit, and the task's features are: visits, more",
      { features, rule: [{ feature: 'visit', below: 2 }], output: { audience } },
    ],
    ['more than its bound 3', { features, rule: [{ feature: 'visits', atLeast: 4 }], output: { audience } }],
    ['no query attribute purchase.commodity', { ...own, program: { ...program, inputs: ['purchase.commodity'] } }],
    ['a multiple of 7', { ...own, where: days('2017-01-10'), program: { ...program, inputs: ['purchase_day'] } }],
    [
      'constrained twice',
      { where: days('2017-02-01'), features: [{ ...visits, where: days('2017-03-01') }], output: { audience } },
    ],
    ['declare less fuel', { ...own, program: { ...program, fuel: 10_000_000 } }],
  ])('is refused at no cost: %s', (sentence, asked) => expect(refusalOf(computing(asked))).toContain(sentence));

  test('keeps an audience for marketing alone', () =>
    expect(refusalOf(computing({ program, output: { audience } }).usage('analytics'))).toContain(
      'for usage marketing',
    ));
  test('keeps no more features than a slice can hand back', () =>
    expect(
      refusalOf(computing({ features: [...features, { ...visits, name: 'c' }], output: keep }), aWorld(3)),
    ).toContain('2 features at most'));
  test('C1: is told when Vaults do not offer its class', () =>
    expect(refusalOf(computing(own), World.ready(genesis))).toContain('class compute'));

  test('S2: shows a module buckets, whole weeks and clipped numbers', () => {
    const inputs = ['product_group', 'purchase_day', 'spend'];
    expect(
      planOf(computing({ ...own, where: days('2017-01-16'), program: { ...program, inputs } })).compute.program,
    ).toMatchObject({
      inputs: [
        { kind: 'group', groups: [[{ values: ['COFFEE'] }], [{ values: ['DRY TEA', 'TEAS'] }], [{ op: 'notIn' }]] },
        { kind: 'day', origin: dayNumber('2017-01-02'), step: 7 },
        { kind: 'number', low: 0, high: 10_000 },
      ],
    });
  });
  test('S2: shows a module no bucket that a query may not ask for alone', () => {
    const queryAttributes = genesis.catalogue.queryAttributes.map((a) =>
      a.name === 'product_group' ? { ...a, granularity: { minimumBuckets: 2 } } : a,
    );
    const world = offerCompute(World.ready({ ...genesis, catalogue: { ...genesis.catalogue, queryAttributes } }));
    expect(refusalOf(computing(own), world)).toContain('the finest allowed is 2 buckets');
  });
  test('bounds a vector of features so that nobody is clipped', () =>
    expect(planOf(computing({ features, output: { vector: {} } })).compute.output).toMatchObject({
      names: ['visits', 'more'],
      bound: 6,
    }));
});

test('B7: the noise of count and vector is what the ledger charges for', () => {
  const length = 2_000;
  const plan = planOf(computing({ program, output: { vector: { length, bound: 10 } } }).epsilon('0.4'));
  const seed = new Uint8Array(32).fill(7);
  const [count, ...noise] = noiseOutput(
    seed,
    Array.from({ length: 1 + length }, () => 0n),
    plan,
  );
  // Epsilon 0.2 for each is rho 0.02 for each, so the variance is 10^2 / (2 * 0.02).
  expect(plan.microRho).toBe(40_000n);
  expect([count]).toEqual(noiseCells(seed, [0n], 1, 200_000n));
  const variance = noise.reduce((sum, n) => sum + Number(n) ** 2, 0) / length;
  expect(Math.abs(variance / 2_500 - 1)).toBeLessThan(0.1);
});

test('B7: the sampler takes the largest bound at the least epsilon', () => {
  const plan = planOf(
    computing({ program, output: { vector: { length: 1, bound: 1_000_000_000 } } }).epsilon('0.000002'),
  );
  expect(Math.abs(Number(noiseOutput(new Uint8Array(32), [0n, 0n], plan)[1]))).toBeGreaterThan(1_000_000_000);
});

test('N1: a task makes the masters hash the catalogue no more often for more inputs', () => {
  let read = 0;
  const hashed: QueryAttribute = {
    ...genesis.catalogue.queryAttributes.find(({ name }) => name === 'product_group')!,
    derivation: { kind: 'hash', from: 'purchase.commodity', groups: 100 },
    get description() {
      read++;
      return 'Only the hash reads this.';
    },
  };
  const readFor = (length: number): number => {
    read = 0;
    const task = computing({ ...own, program: { ...program, inputs: Array.from({ length }, () => hashed.name) } });
    expect(resolveTerms(task.spec(), { ...genesis.catalogue, queryAttributes: [hashed] }, genesis.policy, 0).ok).toBe(
      true,
    );
    return read;
  };
  expect(readFor(1)).toBeGreaterThan(0);
  expect(readFor(3)).toBe(readFor(1));
});

test('X1, X3: a log with a training and a compute task replays from its bytes to the same root', () => {
  const world = World.ready(genesis);
  const domains: VaultOffer['domains'] = [
    { name: 'retail.purchase', usages: ['marketing', 'training'], classes: ['compute', 'train'] },
  ];
  world.block(...vaultNames.map((vault) => registerCommand(world, anOffer(vault, { domains, revision: 1 }))));
  const parent = world.submit(aTrainTask());
  for (let round = 0; round < 4; round++) world.runTo(world.submit(roundCommand(world, parent)), 'completed');
  const { uid } = world.runTo(world.submit(computing(own)), 'completed');
  const { state } = logOf(world).reduce((at, line) => {
    const step = replayNext(at, encodeLogged(line), world);
    if (!step.ok) throw new Error(step.fault.message);
    return step.replayed;
  }, replayStart(genesis));
  expect(state.root()).toEqual(world.state.root());
  expect([parent, uid].map((task) => state.must('task', task).state)).toEqual(['completed', 'completed']);
});

test('K1, K10: compute units are the declared fuel of as many subjects as the size bands allow', () => {
  const policy = { ...aPolicy(), fees: { ...aPolicy().fees, compute: { perUnit: parseSym('1') } } };
  const world = offerCompute(World.ready({ ...genesis, policy }));
  const { plan, parts, charge } = world.runTo(world.submit(computing(own)), 'completed');
  const asQuery = { epsilon: plan!.epsilon };
  // 16,384 subjects a Vault, with 6,000 fuel and a page for 4,000.
  expect(charge! - priceOf(policy, parts, asQuery)).toBe(3n * parseSym('0.16384'));
  expect(failedPrice(policy, parts.slice(2), plan!) - failedPrice(policy, parts.slice(2), asQuery)).toBe(
    parseSym('0.16384'),
  );
});

describe('N5: a module', () => {
  test('is named by its SHA-256', () => expect(moduleDigest(code)).toMatch(/^ba7816bf8f01cfea/));
  test.each([
    [undefined, "lacks the program's code"],
    ['YWJk', 'has the digest'],
    ['YWJjZ', 'not base64'],
  ])('can not be replaced by %s after signing', (module, sentence) => {
    const signed = computing(own).signed(genesis);
    expect(refusalOf({ ...signed, spec: { ...signed.spec, module } })).toContain(sentence);
  });
  test('can not be replaced together with its digest', () => {
    const signed = computing(own).signed(genesis);
    const other = computing({ ...own, program: { ...program, code: utf8('abd') } });
    expect(refusalOf({ ...signed, spec: { ...other.spec(), authorization: signed.spec.authorization } })).toContain(
      'signature does not fit',
    );
  });
  test('is kept once, outside the records, until the last deadline of its tasks', () => {
    const world = aWorld();
    const tasks = [100, 300, 200].map((seconds) => computing(own).epsilon('0.1').deadline(seconds).signed(genesis));
    for (const task of tasks) expect(world.task(world.submit(task)).spec).not.toHaveProperty('module');
    expect(world.faultOf(tasks[0]!)).toBe('AlreadyDecided');
    world.advance(299_000);
    expect(moduleBytes(world.state.must('module', moduleDigest(code)).code)).toEqual(code);
    world.advance(2_000);
    expect(world.state.get('module', moduleDigest(code))).toBeUndefined();
  });
});
