/**
 * Compute tasks on one Vault: its real store, the real executor, and the masters' rules in memory.
 */
import { cp, mkdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { hex } from '@scs/protocol/core';
import { VaultSpec, type SubjectNaming } from '@scs/protocol/resources';
import { moduleDigest } from '@scs/protocol/rules';
import { COMPUTE_OFFER, computing, offerCompute, type Computing } from '@scs/protocol/testing/compute.ts';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { aModule } from '@scs/protocol/testing/modules.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import { withBestPart } from '@scs/enclave-sidecar/internal/slice/output.ts';
import { runPlan } from '@scs/executor/internal/run-plan.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { importSources } from '@scs/vault/testing/import-sources.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { taskRefusal } from '@scs/vault/internal/permissions/task-checks.ts';
import { openSlice } from '@scs/vault/internal/tasks/open-slice.ts';
import { storeAndRelease } from '@scs/vault/internal/tasks/release.ts';
import { openSubjectExport } from '@scs/vault/internal/store/subjects/subject-export.ts';
import { readSubjectFeatures, readSubjectUses } from '@scs/vault/internal/store/subjects/subject-view.ts';
import { aGroup, genesisFor, manifestOf, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';
import { executorFiles, SliceEnclave } from '@scs/vault/testing/a-slice.ts';
import { aFolder, bought, copiedIn, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';

const LIMITS = { memoryBytes: 256 * 1024 * 1024, threads: 1, timeoutMs: 60_000 };
const COFFEES = { ann: 1, bob: 2, cy: 3, di: 4 };
const coffee = [{ attribute: 'product_group', in: ['coffee'] }];
const audience = { expiresSeconds: 60 };
const habits = (most: number): Computing => ({
  where: coffee,
  features: [
    { name: 'any', kind: 'count', most: 1 },
    { name: 'coffees', kind: 'count', most },
  ],
  output: { features: { name: 'habits', expiresSeconds: 3600 } },
});
const byHabit = (range: object): Computing => ({
  kept: { name: 'habits', names: ['coffees'] },
  rule: [{ feature: 'kept/coffees', ...range }],
  output: { audience },
});

/** Creates a Vault with four coffee drinkers and Ed, who drinks tea, or an empty one. */
const aVault = async (subjects?: SubjectNaming) => {
  const { folder, remove } = await aFolder();
  const clock = { now: Date.now() };
  const open = (at: string) =>
    openStore(at, {
      vault: OURS,
      catalogue: aCatalogue(),
      now: () => clock.now,
      subjects,
      importFolder: join(folder, 'exports'),
      ...copiedIn(folder, OURS),
    });
  const first = await open(folder);
  const coffees = Object.entries(COFFEES).flatMap(([who, length]) =>
    Array.from({ length }, (_, i) => ({ ...bought(who), commodity: 'COFFEE', day: `2017-03-0${i + 1}` })),
  );
  if (!subjects)
    await fill(
      first,
      [...coffees, { ...bought('ed'), commodity: 'TEAS' }],
      [...Object.keys(COFFEES), 'ed'].map(granted),
    );
  const context = {
    ...aGroup(first, genesisFor(40), manifestOf({ domains: COMPUTE_OFFER, programs: { allow: 'all' } })).context,
  };
  onTestFinished(() => context.store.close().then(remove));
  const world = offerCompute(context.masters.world);

  const answer = async (task: TaskBuilder) => {
    const uid = world.submit(task);
    await new TaskFollower({ ...context, log: silent }).reconcile(world.task(uid));
    world.answer(uid, OTHERS);
    return { uid, refused: world.task(uid).parts.find(({ vault }) => vault === OURS)?.refusal?.code };
  };
  /** Up to the release; `meanwhile` happens before the slice opens. */
  const run = async (asked: Computing, meanwhile?: () => Promise<unknown>) => {
    const { uid, refused } = await answer(computing(asked));
    expect(refused).toBeUndefined();
    await meanwhile?.();
    const enclave = await SliceEnclave.start(world.genesisDigest, uid);
    world.block(enclave.ready(uid));
    const slice = await openSlice(uid, enclave.sealKey, context);
    if (!slice.ok) throw new Error(slice.refusal.message);
    const received = await enclave.receive(slice.parts, world.task(uid).envelope!);
    const { input } = received;
    if (input.kind !== 'snapshot') throw new Error('stored before it ran');
    const files = await executorFiles(context.store, uid, received, folder);
    const module = asked.program?.code ?? new Uint8Array();
    const found = await runPlan(input.plan, { ...files, module, bandSubjects: 16 }, LIMITS);
    if (!found.ok) throw new Error(JSON.stringify(found));
    const exact = { features: new Uint8Array(), ...found.value, program: '' };
    const { cells, audience: bitmap, features } = withBestPart(input, exact);
    const kept = {
      bitmap: hex(bitmap),
      nonce: 'cd'.repeat(32),
      ...(asked.output.features && { features: Buffer.from(features).toString('base64') }),
    };
    expect(
      await storeAndRelease(await enclave.compute(uid, input, cells, asked.output.vector ? undefined : kept), context),
    ).toMatchObject({
      ok: true,
    });
    const members = await column(
      `SELECT subject FROM audience_members JOIN subjects USING (id) WHERE task = '${uid}' AND sent IS NULL ORDER BY 1`,
    );
    return { uid, cells, members };
  };
  const column = async (select: string) =>
    (await context.store.database.read((sql) => sql.rows(select))).map((row) => Object.values(row)[0]);
  /** Copies the Vault's file, and gives what restores it. */
  const backUp = async () => {
    const copy = join(folder, 'data', 'store', 'copy.db');
    const volume = join(folder, 'restored');
    await context.store.database.copyTo(copy, 'ab'.repeat(32));
    await mkdir(join(volume, 'data'), { recursive: true });
    await rename(copy, join(volume, 'data', 'vault.db'));
    return async () => {
      await context.store.close();
      context.store = await open(volume);
    };
  };
  return { folder, world, context, clock, answer, run, column, backUp };
};

test('T1, C4: kept features serve later tasks of their submitter and usage, are seen and erased by the subject, and expire', async () => {
  const {
    world,
    context: { store },
    clock,
    answer,
    run,
    column,
  } = await aVault();
  expect((await answer(computing(byHabit({ atLeast: 3 })))).refused).toBe('FeaturesUnknown');
  expect((await run(habits(9))).cells).toEqual([4n]);
  const { uid, members } = await run(byHabit({ below: 3 }));
  expect(members).toEqual(['ann', 'bob']);

  const plan = ofKind('compute', world.task(uid).plan);
  const reading = (other: object) => ({
    ...plan,
    compute: { ...plan.compute, kept: { ...plan.compute.kept!, ...other } },
  });
  for (const other of [
    reading({ submitter: world.address('birch') }),
    { ...plan, usage: 'analytics' as const },
    { ...plan, domain: 'retail' },
  ])
    expect(await store.keptColumns(other)).toContain('keeps no features habits');
  expect(await store.keptColumns(reading({ names: ['teas'] }))).toContain('none named teas');

  const exported = await openSubjectExport(store, 'cy', []);
  await exported.close();
  expect(exported.features).toMatchObject([{ name: 'habits', usage: 'marketing', values: { any: 1, coffees: 3 } }]);
  expect(await readSubjectFeatures(store, 'ed')).toEqual([]);
  expect((await readSubjectUses(store, 'cy')).uses.map(({ domain }) => domain)).toEqual([
    'retail.purchase',
    'retail.purchase',
  ]);

  // A task that was answered in time still has them when its slice opens.
  const late = await run(byHabit({ atLeast: 3 }), async () => {
    clock.now += 3_600_000;
    await store.erase('cy');
    await store.cleanUp();
  });
  expect(late.members).toEqual(['di']);
  expect(await column('SELECT count(*) FROM feature_values')).toEqual([4n]);
  expect((await answer(computing(byHabit({ atLeast: 3 })))).refused).toBe('FeaturesUnknown');
  await store.cleanUp();
  expect(await column('SELECT count(*) FROM feature_values')).toEqual([0n]);
});

test('B8, C4: a restore brings back the features of its backup, without who was erased and what was replaced since', async () => {
  const { context, answer, run, column, backUp } = await aVault();
  await run(habits(9));
  await run({ ...habits(9), output: { features: { name: 'others', expiresSeconds: 3600 } } });
  const restore = await backUp();
  await run(habits(2));
  expect((await run(byHabit({ atLeast: 2, below: 3 }))).members).toEqual(['bob', 'cy', 'di']);
  await context.store.erase('di');
  await restore();
  expect((await answer(computing(byHabit({ atLeast: 3 })))).refused).toBe('FeaturesUnknown');
  expect((await run({ ...byHabit({ atLeast: 3 }), kept: { name: 'others', names: ['coffees'] } })).members).toEqual([
    'cy',
  ]);
  await context.store.cleanUp();
  expect(await column('SELECT count(*) FROM feature_values')).toEqual([4n]);
});

test("T1, C5: a module runs where the manifest allows it, and reads another module's features", async () => {
  const { world, context, run } = await aVault();
  const code = aModule('(i32.store (i32.const 0) (i32.mul (local.get $records) (i32.const -70000)))');
  const features = { name: 'debts', names: ['debt'], expiresSeconds: 60 };
  const { uid } = await run({ where: coffee, program: { code, inputs: ['product_group'] }, output: { features } });
  const echo = { code: aModule('(i32.store (i32.const 0) (i32.load (i32.const 4096)))'), inputs: ['kept/debt'] };
  const summed = await run({
    where: coffee,
    kept: features,
    program: echo,
    output: { vector: { length: 1, bound: 1_000_000 } },
  });
  expect(summed.cells).toEqual([4n, -700_000n]);

  const digests = [moduleDigest(code)];
  const refusal = (programs?: object) =>
    taskRefusal(world.task(uid), { ...context, manifest: manifestOf({ domains: COMPUTE_OFFER, programs }) })?.code;
  expect(refusal({ allow: 'listed', digests })).toBeUndefined();
  for (const programs of [
    undefined,
    { allow: 'none', digests },
    { allow: 'listed' },
    { allow: 'listed', digests: [moduleDigest(echo.code)] },
  ])
    expect(refusal(programs)).toBe('ProgramNotAllowed');
});

test("T1: a model's best part becomes an audience, and so do those with a chance", async () => {
  const { run } = await aVault();
  const feature = { name: 'coffees', kind: 'count', where: coffee, most: 5, scale: 'linear' } as const;
  const score = { model: { kind: 'logistic' as const, features: [feature], parameters: [0, 0, 4096] } };
  // Among five subjects the noised threshold may lie anywhere, and all above it are selected.
  const { members, cells } = await run({ score, output: { audience: { ...audience, best: '0.5' } } });
  expect(members).toEqual(['di', 'cy', 'bob', 'ann', 'ed'].slice(0, Number(cells[0])).toSorted());
  expect((await run({ score, output: { audience: { ...audience, chance: '0.5' } } })).members).toEqual(['cy', 'di']);
});

test("C4: the example's deliveries change whom a task selects, and so does taking one back", async () => {
  const examples = join(import.meta.dirname, '../../../examples');
  const manifest = parse(await readFile(join(examples, 'deliveries/vault.yaml'), 'utf8')) as { spec: unknown };
  const { subjects, sources } = VaultSpec.parse(manifest.spec);
  const { folder, context, run, column } = await aVault(subjects);
  const exports = join(folder, 'exports');
  const coffeeDrinkersAfter = async (files: readonly string[], takenBack: string[] = []) => {
    for (const file of files) await cp(join(examples, file), join(exports, file));
    const listed = sources.map((source) => (source.name === 'tills' ? { ...source, takenBack } : source));
    await importSources(
      context.store,
      listed,
      { folder: join(exports, 'deliveries'), bucket: () => expect.unreachable() },
      () => undefined,
    );
    const features = [{ name: 'coffees', kind: 'count', where: coffee, most: 1 } as const];
    return (await run({ features, rule: [{ feature: 'coffees', atLeast: 1 }], output: { audience } })).members;
  };
  const ann = 'ann@example.org';
  const pat = 'pat.lee@example.org';
  expect(
    await coffeeDrinkersAfter([
      'deliveries/tills/2026-03-02.csv',
      'deliveries/web/2026-03-02.csv',
      'deliveries/klaviyo/profiles.csv',
    ]),
  ).toEqual([ann, pat]);
  // Ann's coffee turns out to be tea. Cem buys coffee, but has unsubscribed.
  expect(await coffeeDrinkersAfter(['deliveries/tills/2026-03-03.csv', 'deliveries/web/2026-03-03.csv'])).toEqual([
    pat,
  ]);
  expect(await column('SELECT "purchase.commodity" FROM "records/retail.purchase" ORDER BY 1')).toEqual([
    'BREAD',
    'CHEESE',
    'COFFEE',
    'COFFEE',
    'TEAS',
  ]);
  expect(await coffeeDrinkersAfter([], ['tills/2026-03-03.csv'])).toEqual([ann, pat]);
});
