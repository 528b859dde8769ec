import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import { changedPolicy, policyDifference } from '../../governance/policy-change.ts';
import { parameters, printedValue } from '../../governance/policy-parameters.ts';
import { explainPolicy } from '../../governance/explain-policy.ts';
import { batchKey, decodeBatch } from '../../economy/settlement-layout.ts';
import { aPolicy, enterprises, MEASUREMENT, vaultNames } from '../../testing/genesis.ts';
import { onHardware } from '../../testing/enclaves/hardware.ts';
import { masterKey } from '../../testing/keys.ts';
import { enact } from '../../testing/governance/proposals.ts';
import { sliceReadyCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { PPID, TDX_ROOT } from '../../testing/enclaves/tdx.ts';
import { World } from '../../testing/world.ts';
import { policyInForce } from '../common/context.ts';

const under = (part: string, values: Readonly<Record<string, string | number>>) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [`${part}.${name}`, value]));
const EVERYTHING = {
  'enclave.tdx.serviceTds': '5d'.repeat(48),
  ...under('semantics', { promotionEnterprises: 3 }),
  ...under('fees.query', { base: 2, perVault: '0.25', perSizeBand: '1,1,1,1', perEpsilon: 2 }),
  ...under('fees.compute', { perUnit: 3 }),
  ...under('fees.shares', { operators: 2000, executors: 2000, verifiers: 2000, dividends: 2000, treasury: 2000 }),
  ...under('privacy', {
    minimumResultCardinality: 50,
    maxEpsilonPerTask: '0.4',
    leastMicroRhoPerTask: 9,
    deltaExponent: 9,
    demo: 'true',
  }),
  ...under('privacy', {
    replenishEpochs: 12,
    actorShareBasisPoints: 9000,
    vaultsPerPerson: 3,
    colludingEnterprises: 1,
  }),
  ...under('privacy.subjectLimitMicroRho', { personal: 0, marketing: 1_200_000, analytics: 7, training: 8 }),
  ...under('windows', { answer: '20s', execution: '21s', verification: '22s', challenge: '23s', maxTask: '20m' }),
  ...under('windows', { clockBound: '1s', aggregatorReplace: '24s', grace: '25s' }),
  ...under('settlement', { maxTasks: 7, maxDelay: '1s', maxEscrowAge: '10m' }),
  ...under('challenges', { bondBasisPoints: 500, shareBasisPoints: 100 }),
  ...under('parse', { tasksPerEpoch: 5, digestKey: 'd'.repeat(64) }),
  ...under('epoch', { length: '2h', retention: '30d' }),
  ...under('economy.stakes', { master: 5, enterprise: 5, producer: 5 }),
  ...under('economy.nodeRewards', { masters: 5000, enterprises: 5000 }),
  ...under('economy', { 'dividends.claim': '30d', creditBasisPoints: 0, 'quality.pot': 9, 'quality.cap': 3 }),
  ...under('economy', { 'dividends.payout': '91d', 'quality.receiptsPerWeek': 10 }),
  ...under('economy.quality.weights', {
    parsability: 6000,
    completeness: 1000,
    freshness: 1000,
    nonDuplication: 1500,
    demand: 500,
  }),
  ...under('enclave', {
    minimumTurinTcb: '0x1',
    hostData: '0'.repeat(64),
    amdProcessors: '00a10f11:0x561b000000000000:0x2:0x20,00b00f21:0x51:0x1:0x0',
    amdRevoked: '20001',
    'azure.paravisors': '9a'.repeat(48),
    'azure.statelessTpm': 'true',
    'tdx.minimumEvaluation': 17,
    'tdx.tolerate': 'OutOfDate',
  }),
};
/** No enclave of the tests passes these. */
const STRICTER = { 'enclave.minimumTcb': '0xff', 'epoch.maxTasks': 1, 'privacy.replenishEpochs': 'none' };
const NEXT_IMAGE = { measurement: 'ab'.repeat(48), source: 'c'.repeat(40) };

const aWorld = (): World => {
  const world = World.ready();
  for (const name of enterprises)
    world.bond({ role: 'enterprise', holder: world.address(name), bonded: parseSym('5') });
  world.bond({ role: 'master', holder: masterKey(0).publicKey, bonded: parseSym('5') });
  world.observe();
  return world;
};
const outcome = (world: World, uid: string) => {
  const { state, policyVersion, charge, plan, batch, readyAt, finalDeadline, aggregators } = world.runTo(
    uid,
    'completed',
  );
  const { debits, credits, dividends } = decodeBatch(world.state.map.get(batchKey(batch!))!);
  const earned = enterprises.map((name) => world.state.get('credit', world.address(name)));
  return {
    state,
    policyVersion,
    charge,
    plan,
    readyAt,
    finalDeadline,
    aggregators,
    debits,
    credits,
    dividends,
    earned,
  };
};

test('G1: these tests change every parameter but the size bands and the yearly limit, and each reads back', () => {
  const world = aWorld();
  const name = enact(world, { kind: 'policy', set: EVERYTHING });
  expect(world.state.must('proposal', name).difference.filter((line) => /^[\w.]+: /.test(line))).toHaveLength(
    Object.keys(EVERYTHING).length,
  );
  enact(world, { kind: 'policy', set: STRICTER });
  const written = Object.entries({ ...EVERYTHING, ...STRICTER, 'economy.dividends.subjectBits': '10,14,17,20' });
  const read = parameters()
    .filter(({ name }) => !name.includes('yearlyLimit'))
    .map((parameter) => `${parameter.name}=${printedValue(policyInForce(world), parameter)}`);
  expect(read.toSorted()).toEqual(written.map((pair) => pair.join('=')).toSorted());
});

test.each(['resolving', 'dispatched', 'verifying', 'awaiting_settlement'] as const)(
  'G1: a task that is %s when every parameter changes ends as if none had',
  (state) => {
    const world = aWorld();
    const unchanged = aWorld();
    const task = aTask();
    const uid = world.submit(task);
    if (state !== 'resolving') world.runTo(uid, state);
    enact(world, { kind: 'policy', set: EVERYTHING });
    enact(world, { kind: 'policy', set: STRICTER, allow: [NEXT_IMAGE], retire: [MEASUREMENT] });
    expect(policyInForce(world).version).toBe(3);
    expect(outcome(world, uid)).toEqual({
      ...outcome(unchanged, unchanged.submit(task)),
      state: 'completed',
      policyVersion: 1,
    });
  },
);

test('G1: a task that is admitted afterwards is judged by the new version', () => {
  const world = aWorld();
  enact(world, { kind: 'policy', set: EVERYTHING });
  expect(world.task(world.submit(aTask().minimum(50))).rejection?.code).toMatch(/^Epsilon/);
  const start = world.time;
  expect(outcome(world, world.submit(aTask().epsilon('0.25').minimum(50)))).toMatchObject({
    policyVersion: 2,
    charge: parseSym('6.25'),
    dividends: parseSym('1.25'),
    readyAt: start + 23_000,
  });
  enact(world, { kind: 'policy', allow: [NEXT_IMAGE], retire: [MEASUREMENT] });
  const next = world.runTo(world.submit(aTask().epsilon('0.25').minimum(50)), 'dispatched');
  expect(world.faultOf(sliceReadyCommand(world, next, vaultNames[0]!))).toBe('AttestationInvalid');
});

test('G1: a policy says in words what it allows, by which programs, since when, and who voted', () => {
  const world = aWorld();
  enact(world, { kind: 'policy', set: EVERYTHING, allow: [NEXT_IMAGE] });
  const text = explainPolicy(world.state.must('policy', '2'), world.genesis)
    .flatMap(({ sentences }) => sentences)
    .join(' ');
  for (const words of [
    'fewer than 50 people',
    'at delta 10^-9 for marketing',
    'comes back every day',
    `commit ${NEXT_IMAGE.source}`,
    'Version 2 of the policy came into force at',
  ])
    expect(text).toContain(words);
  expect(text).toMatch(/a yes from master 0 \(key \w{8}\) and master 1 \(key \w{8}\)\./);
});

test('A2: on hardware a commit stands beside host data, and goes when that goes', () => {
  const first = { hostData: 'aa'.repeat(32), source: 'a'.repeat(40) };
  const next = { hostData: 'bb'.repeat(32), source: 'b'.repeat(40) };
  const world = World.ready(onHardware([TDX_ROOT], [PPID], { sources: { [first.hostData]: first.source } }));
  const name = enact(world, { kind: 'policy', allowHostData: [next] });
  expect(world.state.must('proposal', name).difference).toContain(
    `allows host data ${next.hostData}, built from commit ${next.source}`,
  );
  const words = explainPolicy(world.state.must('policy', '2'), world.genesis)[1]!.sentences.join('\n');
  for (const { hostData, source } of [first, next]) expect(words).toMatch(new RegExp(`${hostData}.*commit ${source}`));
  const after = (change: object) => changedPolicy(policyInForce(world), { kind: 'policy', ...change });
  const set = { 'enclave.hostData': next.hostData };
  for (const change of [{ retireHostData: [first.hostData] }, { set }])
    expect(after(change)).toHaveProperty('enclave.sources', { [next.hostData]: next.source });
  expect(after({ retireHostData: [first.hostData, next.hostData] })).toContain('no host data would be left');
  expect(after({ set, allowHostData: [first] })).toContain('one or the other');
  expect(() => enact(aWorld(), { kind: 'policy', allowHostData: [next] })).toThrow(
    'simulated enclaves have no host data',
  );
});

test("G1: AMD's processors can be listed, each once", () => {
  const genoa = '00A10F11:0x56:0x2:0x20';
  const listing = (text: string) => ({ kind: 'policy', set: { 'enclave.amdProcessors': text } }) as const;
  expect(changedPolicy(aPolicy(), listing(genoa))).toHaveProperty('enclave.amdProcessors', [
    { cpuid: '00a10f11', minimumTcb: 0x56n, mitigations: 2n, platformInfo: 0x20n },
  ]);
  expect(changedPolicy(aPolicy(), listing(`${genoa},${genoa}`))).toContain('listed twice');
  expect(changedPolicy(aPolicy(), listing('00a10f11:0x56'))).toContain('CPUID:TCB:MITIGATIONS');
});

test('any value of any parameter gives a sentence, or a policy that differs in it alone', async () => {
  const value = fc.oneof(
    fc.string(),
    fc.maxSafeInteger(),
    fc.stringMatching(/^(none|0x[0-9a-f]{0,17}|[0-9.,]{1,12}(ms|s|d)?)$/),
  );
  const property = fc.property(fc.constantFrom(...parameters()), value, ({ name }, text) => {
    const after = changedPolicy(aPolicy(), { kind: 'policy', set: { [name]: text } });
    const lines = typeof after === 'string' ? [] : policyDifference(aPolicy(), after);
    expect(lines.filter((line) => !line.startsWith(`${name}: `))).toEqual([]);
  });
  await fc.assert(property, { seed: 45, numRuns: 500 });
});
