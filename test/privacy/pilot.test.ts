/**
 * A4: the promise of a pilot. Alder's Vault, sidecars and executor are real. The test plays all
 * others: it certifies any state with the masters' keys, signs as the submitter, and attests any
 * key under the simulated root.
 */
import { Readable } from 'node:stream';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { attest } from '@scs/protocol/attestation';
import { semanticVersion } from '@scs/protocol/catalogue';
import { encodeCanonical } from '@scs/protocol/core';
import { firstPolicy, type Genesis } from '@scs/protocol/governance';
import { identityOf } from '@scs/protocol/rules';
import { decodeSlicePayload, sliceOutputAad, type EnclaveRecord, type TaskRecord } from '@scs/protocol/task';
import { computing } from '@scs/protocol/testing/compute.ts';
import { aCatalogue, aGenesis, chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { actorKey, testKey } from '@scs/protocol/testing/keys.ts';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import { aTrainTask, roundCommand } from '@scs/protocol/testing/rounds.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import {
  authoritiesOf,
  createAuthority,
  enterpriseIdentity,
  generateSealKey,
  grpcClient,
  issueCertificate,
  open,
  PolicyCache,
  unpackSealed,
  VaultNode,
  type TlsFiles,
} from '@scs/proto';
import { trustingCredentials } from '@scs/proto/testing/parties.ts';
import { startEnclave } from '@scs/enclave-sidecar/testing/enclave.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { Dividends } from '@scs/vault/internal/dividends/dividends.ts';
import { openEpochs } from '@scs/vault/internal/store/dividends/tables.ts';
import { MAX_OPENINGS_A_YEAR } from '@scs/vault/internal/store/budget/own-year.ts';
import { Catalogues } from '@scs/vault/internal/masters/catalogues.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { openSlice } from '@scs/vault/internal/tasks/open-slice.ts';
import { pilotManifestProblem } from '@scs/vault/internal/permissions/pilot.ts';
import type { ReleaseContext } from '@scs/vault/internal/tasks/release.ts';
import { taskRefusal } from '@scs/vault/internal/permissions/task-checks.ts';
import { ENTERPRISE, manifestOf, OTHERS, OURS, withTerms } from '@scs/vault/testing/a-group.ts';
import { serveVault } from '@scs/vault/testing/a-server.ts';
import { SliceEnclave } from '@scs/vault/testing/a-slice.ts';
import { bought, granted } from '@scs/vault/testing/a-store.ts';
import { aFilledStore } from '@scs/vault/testing/store-for-test.ts';
import { aServingVault } from '../group/serving-vault.ts';

type Lie = (record: TaskRecord) => TaskRecord;

const PEOPLE = Array.from({ length: 500 }, (_, i) => `patient-${i}`);
/** Everybody is under 45, and has bought coffee. */
const TRUTH = [500, 0, 0];
const DAY_MS = 86_400_000;
const WITHOUT_PROFILE = aGenesis({ policy: aPilot().policy });

const asking = (epsilon: string): TaskBuilder => aTask().asking().query('coffee').epsilon(epsilon);

afterEach(() => vi.useRealTimers());

const aHostileGroup = async (genesis: Genesis = aPilot()) => {
  vi.setSystemTime(Date.UTC(2030, 11, 31));
  const { store } = await aFilledStore(
    PEOPLE.map((person) => ({ ...bought(person), commodity: 'COFFEE' })),
    PEOPLE.flatMap((person) => [granted(person), { ...granted(person), usage: 'training' as const }]),
    OURS,
  );
  const serving = await aServingVault(store, genesis);
  onTestFinished(() => serving[Symbol.asyncDispose]());
  const { world, context } = serving;
  const { masters } = context;
  const unspent = world.state;
  let replenished = 0;

  const certify = (uid: string, lie: Lie): void => {
    world.state = world.state.put('task', uid, lie(world.task(uid)));
  };
  /** The masters forget all earlier tasks, bring the budgets back, and claim another year. */
  const submit = (task: TaskBuilder): string => {
    world.state = unspent;
    const uid = world.submit(task);
    replenished++;
    certify(uid, (record) => ({ ...record, replenished, resumedAt: replenished * 366 * DAY_MS }));
    return uid;
  };
  /** Shows the Vault a record, and returns its last answer. */
  const show = async (record: TaskRecord, changes: Partial<ReleaseContext> = {}): Promise<string | undefined> => {
    await new TaskFollower({ ...context, ...changes, masters, log: silent }).reconcile(record);
    const answer = masters.submitted.findLast((command) => command.type === 'vault.answer')?.statement.answer;
    return answer?.kind === 'refused' ? answer.code : answer?.kind;
  };
  /** Returns a dispatched task whose certified slice has keys that the test holds. */
  const withForgedSlice = async (task: TaskBuilder) => {
    const uid = await serving.dispatch(submit(task));
    const enclave = await SliceEnclave.start(world.genesisDigest);
    world.block(enclave.ready(uid));
    return { uid, sealKey: enclave.sealKey };
  };
  return { ...serving, store, masters, certify, submit, show, withForgedSlice };
};
type HostileGroup = Awaited<ReturnType<typeof aHostileGroup>>;

/** Takes the masks away, seats a forged aggregator, and reads what the real slice sends it. */
const stolenOutput = async ({ group, world, masters, listening, certify }: HostileGroup, task: string) => {
  world.answer(task, OTHERS);
  const { publicKey: sealKey, privateKey } = await generateSealKey();
  const { address: subject, name } = world.aggregator(task);
  const keys: EnclaveRecord = { task, role: 'aggregator', subject, sealKey, signKey: testKey('forged').publicKey };
  const attestation = attest(chipOf(name), identityOf(keys, world.genesisDigest), MEASUREMENT);
  certify(task, ({ masked: _masked, ...record }) => ({ ...record, aggregatorEnclave: { ...keys, attestation } }));
  const before = masters.put.length;
  await using slice = await startEnclave(group, { task, role: 'slice', vault: listening, executor: realExecutor() });
  await Promise.race([group.until(() => masters.put.length > before), slice.failed]);
  const sealed = unpackSealed(masters.blobs.get(masters.put.at(-1)!)!);
  return decodeSlicePayload(
    await open(privateKey, 'slice-output', sealed, sliceOutputAad(world.task(task).envelope!, OURS)),
  );
};

test('A4: all others together get numbers with their whole noise, and only a year of them', async () => {
  const hostile = await aHostileGroup();
  const { world, store, masters, submit, show } = hostile;
  const stolen = [];
  const answers = [];
  for (let i = 0; i < 16; i++) {
    const uid = submit(asking('0.15').usage(i % 2 ? 'marketing' : 'training'));
    answers.push(await show(world.task(uid)));
    if (answers.at(-1) === 'reserved') stolen.push(await stolenOutput(hostile, uid));
  }
  // Epsilon 5 at delta 10^-6 is rho 0.463. A Vault has a third, and a task takes 0.15^2 / 2.
  expect(stolen).toHaveLength(13);
  expect(new Set(answers.slice(13))).toEqual(new Set(['YearExhausted']));

  // Laplace noise has a mean size of 1 / 0.15. Its 39 draws miss these bounds once in 10^9 runs.
  const errors = stolen.flatMap(({ output }) => output.cells.map((cell, i) => Math.abs(Number(cell) - TRUTH[i]!)));
  const meanError = errors.reduce((sum, error) => sum + error) / errors.length;
  expect(meanError).toBeGreaterThan(1.9);
  expect(meanError).toBeLessThan(17);

  const heard = Buffer.from(encodeCanonical([masters.submitted, stolen])).toString();
  const { noiseKey, signSeed, sealPrivateKey, journalKey } = store.keys;
  expect(heard).toContain(OURS);
  for (const secret of ['patient-', '2017-03-01', noiseKey, signSeed, sealPrivateKey, journalKey])
    expect(heard).not.toContain(secret);

  for (const [year, answer] of [
    [2029, 'YearExhausted'],
    [2031, 'reserved'],
  ] as const) {
    vi.setSystemTime(Date.UTC(year, 0, 1));
    expect(await show(world.task(submit(asking('0.15'))))).toBe(answer);
  }
});

test.each([
  ['a pilot', aPilot(), 'YearExhausted'],
  ['a group without the profile', WITHOUT_PROFILE, 'reserved'],
])('A4: masters refund tasks whose slices have read the records, in %s', async (_, genesis, third) => {
  const { world, context, submit, show, withForgedSlice } = await aHostileGroup(genesis);
  for (const isOpened of [false, true, false, true]) {
    const { uid, sealKey } = await withForgedSlice(asking('0.39'));
    if (isOpened) await openSlice(uid, sealKey, context);
    const parts = world.task(uid).parts.map(({ enclave: _enclave, ...part }) => part);
    await show({ ...world.task(uid), state: 'rejected', parts });
  }
  expect(await show(world.task(submit(asking('0.39'))))).toBe(third);
});

test('A4: no policy raises the yearly limit, and the owner may lower it', async () => {
  const { world, masters, context, submit, show } = await aHostileGroup();
  const first = firstPolicy(world.genesis);
  const subjectLimitMicroRho = { ...first.policy.privacy.subjectLimitMicroRho, marketing: 10n ** 12n };
  const policy = { ...first.policy, version: 2, privacy: { ...first.policy.privacy, subjectLimitMicroRho } };
  const ask = (limits: object[] = []) => {
    const record = { ...world.task(submit(asking('0.39'))), policyVersion: 2, vaultPart: 10n ** 12n };
    world.state = world.state.put('policy', '2', { ...first, policy });
    const manifest = manifestOf({ ...context.manifest, limits });
    return show(record, { manifest, policies: new PolicyCache(world.genesis, masters) });
  };
  expect(await ask()).toBe('reserved');
  expect(await ask([{ usage: 'training', microRho: '0' }])).toBe('YearExhausted');
  expect([await ask(), await ask()]).toEqual(['reserved', 'YearExhausted']);
});

test.each([
  ['a pilot', aPilot(), false],
  ['a group without the profile', WITHOUT_PROFILE, true],
])(
  "A4: forged slices call, and the founder has put its own authority under alder's name, in %s",
  async (_, plain, trustsFounder) => {
    const { group, context, withForgedSlice } = await aHostileGroup(plain);
    const { uid: task, sealKey } = await withForgedSlice(asking('0.1'));
    const identity = enterpriseIdentity(ENTERPRISE);
    const terms = [actorKey('founder').seed, identity, new Date(Date.UTC(2026, 0)), 50] as const;
    const authority = await createAuthority(...terms);
    const actors = group.genesis.actors.map((actor) =>
      actor.address === ENTERPRISE
        ? { ...actor, enterprise: { ...actor.enterprise!, tlsAuthority: authority.certificatePem } }
        : actor,
    );
    const parties = { ...context, genesis: { ...group.genesis, actors }, tlsOf: (name: string) => group.tlsOf(name) };
    await using vault = await serveVault(parties, context, { drainMs: 0 });
    const getsKeys = async (tls: TlsFiles): Promise<boolean> => {
      const client = grpcClient(VaultNode, vault.address, trustingCredentials(tls, authoritiesOf(group.genesis)));
      const chunks = await Readable.from(client.openSlice({ task, sealKey, readsRanges: true }))
        .toArray()
        .catch(() => []);
      client.close();
      return chunks.length > 0;
    };
    expect(await getsKeys(group.tlsOf('birch'))).toBe(false);
    expect(await getsKeys(await issueCertificate(authority, ...terms))).toBe(false);
    expect(await getsKeys(group.tlsOf('alder'))).toBe(!trustsFounder);
  },
);

test('A4: only the allow-list runs, whatever is certified and whatever the manifest offers', async () => {
  const { world, masters, context, submit, show } = await aHostileGroup();
  masters.swallows = () => true;
  const record = world.task(submit(asking('0.1')));
  const planned = (changes: object): TaskRecord => ({ ...record, plan: { ...record.plan!, ...changes } });
  const join = {
    identifier: 'email',
    vaults: [OURS, ...OTHERS].map((vault) => ({ vault, domain: 'retail.purchase' })),
  };
  const matching = { identifiers: ['email'], partners: OTHERS, hosts: ['birch'] };
  const manifest = manifestOf({ ...context.manifest, matching, sharedNoise: { minimumColluding: 0 } });
  const features = [{ name: 'visits', kind: 'count' as const, most: 9 }];
  const keeping = computing({ features, output: { features: { name: 'kept', expiresSeconds: 3600 } } }, asking('0.1'));
  const outside = [
    planned({ sharedNoise: { honest: 1000 } }),
    { ...planned({ join }), joinHosts: ['birch'] },
    planned({ audience: { expiresSeconds: 3600 } }),
    planned({ recordCap: undefined }),
    planned({ microRho: -1n }),
    planned({ later: true }),
    world.task(submit(keeping)),
  ];
  for (const forged of outside) expect(await show(forged, { manifest })).toBe('NotInPilot');
  expect(taskRefusal({ ...record, uid: 'no uid' }, context)?.code).toBe('SpecInvalid');
  const round = world.submit(roundCommand(world, submit(aTrainTask().epsilon('0.1'))));
  expect(await show(world.task(round))).toBe('reserved');

  expect(pilotManifestProblem(world.genesis, manifest)).toMatch(/matching and spec.sharedNoise and spec.programs$/);
  expect(pilotManifestProblem(world.genesis, manifestOf({ programs: { allow: 'none' } }))).toBeUndefined();
  expect(pilotManifestProblem(WITHOUT_PROFILE, manifest)).toBeUndefined();
});

test('A4: one charge buys no replay, and no endless restarts', async () => {
  const { store, context, certify, withForgedSlice } = await aHostileGroup();
  const { uid, sealKey } = await withForgedSlice(asking('0.1'));
  const opening = () => openSlice(uid, sealKey, context).then((slice) => slice.ok || slice.refusal.code);
  expect(await opening()).toBe(true);
  await store.database.write((sql) =>
    sql.run(`INSERT INTO access SELECT a.* FROM access a, range(${MAX_OPENINGS_A_YEAR - 2n}) WHERE what = 'opened'`),
  );
  expect([await opening(), await opening()]).toEqual([true, 'YearExhausted']);
  certify(uid, (record) => ({ ...record, state: 'challenged' }));
  expect(await opening()).toBe('NotInPilot');
});

test("A4: a changed table reaches neither a task nor the imports, until the Vault's owner names it", async () => {
  const { world, masters, context, show } = await aHostileGroup();
  const first = aCatalogue();
  const queryAttributes = first.queryAttributes.map((column) =>
    column.name === 'age_group'
      ? { ...column, derivation: { ...column.derivation, from: 'purchase.commodity' } }
      : column,
  );
  const redefined = { ...first, queryAttributes };
  const extended = { ...first, domains: [...first.domains, { ...first.domains.at(-1)!, name: 'study' }] };
  const afterVote = async (catalogue: Genesis['catalogue'], isAccepted: boolean) => {
    const version = semanticVersion(catalogue);
    const meta = { ...world.state.must('meta'), semanticVersion: version };
    world.state = world.state.put('catalogue', version, catalogue).put('meta', '', meta);
    const manifest = { ...context.manifest, ...(isAccepted && { semanticVersion: version }) };
    const learnt: string[] = [];
    const learn = async (one: Genesis['catalogue']) => void learnt.push(semanticVersion(one));
    const { terms } = await withTerms({ ...context, manifest });
    const catalogues = new Catalogues(world.genesis, masters, learn, terms);
    await catalogues.learnInForce();
    const record = world.task(world.submit(asking('0.05').asking({ where: [] })));
    const answer = await show(record, { manifest, catalogues, terms });
    expect(learnt.includes(version)).toBe(isAccepted);
    expect(catalogues.problemWith(['retail.purchase'])).toBeUndefined();
    expect(catalogues.problemWith(['study'])?.reason).toBe(isAccepted ? undefined : 'CatalogueNotAccepted');
    return answer;
  };
  expect(await afterVote(redefined, false)).toBe('CatalogueNotAccepted');
  expect(await afterVote(extended, false)).toBe('reserved');
  expect(await afterVote(redefined, true)).toBe('reserved');
});

test.each([
  ['a pilot', aPilot(), false],
  ['a group without the profile', WITHOUT_PROFILE, true],
])('A4, K6: masters certify a dividend, in %s', async (_, genesis, isTaken) => {
  const { store, context, certify, withForgedSlice } = await aHostileGroup(genesis);
  const { uid } = await withForgedSlice(asking('0.1'));
  await store.commit(uid, 1n, 1n);
  certify(uid, (record) => ({ ...record, dividend: { epoch: 0, share: 1000n } }));
  await new Dividends({ ...context, log: silent }).runOnce();
  expect(await store.database.read(openEpochs)).toEqual(isTaken ? [0] : []);
});
