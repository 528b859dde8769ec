/** The Vault's side of a join, against the masters' real rules (J2, J4, J5). */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { outputLength } from '@scs/protocol/plan';
import { joinSetOf } from '@scs/protocol/task';
import { aJoin, ALDER, BIRCH, CEDAR, joiningWorld, matchingOf, offer } from '@scs/protocol/testing/joins.ts';
import {
  attributionPlan,
  BRAND,
  EMAIL,
  joinCatalogue,
  liftPlan,
  overlapPlan,
} from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { importRecords } from '../import/import.ts';
import { encodeReadSet } from '../store/snapshots/read-set.ts';
import { readSubjectUses } from '../store/subjects/subject-view.ts';
import { manifestOf, mastersOf } from '../testing/a-group.ts';
import { SliceEnclave } from '../testing/a-slice.ts';
import { parquetOf, PRODUCER } from '../testing/a-store.ts';
import { aStore } from '../testing/store-for-test.ts';
import { TaskFollower } from './follower.ts';
import { openSlice } from './open-slice.ts';
import { rowsRefusal, signRowUrls } from './ranges/join-rows.ts';
import { openRange, scratchFolder } from './ranges/opened-ranges.ts';
import { SegmentBucket } from './ranges/segment-bucket.ts';
import { storeAndRelease } from './release.ts';
import { readingOf, taskRefusal } from '../permissions/task-checks.ts';

const manifestFor = (name: string, matching: object | undefined) =>
  manifestOf({ domains: [{ name, usages: ['marketing'], classes: ['query'] }], matching });

test.each([
  [ALDER, BRAND, matchingOf(), undefined],
  [BIRCH, DOMAIN, matchingOf(), undefined],
  [BIRCH, BRAND, matchingOf(), 'UsageNotOffered'],
  [ALDER, BRAND, undefined, 'MatchingNotOffered'],
  [ALDER, BRAND, matchingOf({ partners: [BIRCH] }), 'PartnerNotPermitted'],
  [ALDER, BRAND, matchingOf({ hosts: ['birch'] }), 'HostNotPermitted'],
  [ALDER, BRAND, matchingOf({ identifiersIn: 'global' }), 'UsageNotOffered'],
  ['elm/shoppers', BRAND, matchingOf(), 'PlanMismatch'],
])('J2, C5: whatever the masters certify, %s with %s and %j answers %s', (vault, domain, matching, code) => {
  const world = joiningWorld();
  const { genesis, genesisDigest } = world;
  const judge = { genesis, genesisDigest, manifest: manifestFor(domain, matching), store: { vault } };
  expect(taskRefusal(world.task(world.submit(aJoin())), judge)?.code).toBe(code);
});

test.each([
  ['an overlap', 2, false, undefined],
  ['an overlap', 3, false, 'NoBucket'],
  ['an overlap', 3, true, undefined],
  ['an attribution', 1, false, undefined],
  ['an attribution', 2, false, 'NoBucket'],
  ['a lift over 128 days', 3, true, 'JoinTooLarge'],
] as const)('J3, B4: for %s, size band %i and a bucket (%s) alone decide on %s', (what, sizeBand, hasBucket, code) => {
  const plans = {
    'an overlap': overlapPlan,
    'an attribution': attributionPlan,
    'a lift over 128 days': () => liftPlan(128),
  };
  const world = joiningWorld();
  const record = world.task(world.submit(aJoin(undefined, plans[what]())));
  const parts = record.parts.map((part) => (part.vault === BIRCH ? { ...part, sizeBand } : part));
  expect(rowsRefusal({ ...record, parts }, BIRCH, world.genesis.policy, hasBucket)?.code).toBe(code);
});

test('a list of customers lends its identifiers to their purchases, and a new address reaches the next join', async () => {
  const { store } = await aStore({ vault: BIRCH, catalogue: joinCatalogue(), domains: [DOMAIN, 'global'] });
  const load = async (domain: string, rows: string) => {
    const path = await parquetOf(
      store,
      `SELECT subject, '${PRODUCER}' AS producer, email AS "${EMAIL}" FROM (VALUES ${rows}) t(subject, email)`,
    );
    await importRecords(
      store,
      domain,
      { path, format: 'parquet' },
      () => undefined,
      domain === DOMAIN ? {} : { replaces: { period: 'all' } },
    );
  };
  const world = joiningWorld();
  const manifest = manifestFor(DOMAIN, matchingOf({ identifiersIn: 'global' }));
  const judge = { genesis: world.genesis, genesisDigest: world.genesisDigest, manifest, store };
  const domain = encodeReadSet(readingOf(world.task(world.submit(aJoin())).plan!, judge));
  const digests = async (task: string) => {
    await store.reserve({ task, submitter: 'x', nonce: task, domain, usage: 'marketing', ask: 1n, limit: 9n });
    const [range] = (await store.snapshot((await store.reservation(task))!.snapshot)).ranges;
    await using folder = await scratchFolder(store);
    const select = `SELECT replace("${EMAIL}"::VARCHAR, '-', '') AS digest FROM (${await openRange(store, range!, folder)}) ORDER BY 1`;
    return (await store.database.read((sql) => sql.rows(select))).map((row) => row['digest']);
  };
  const [before, after] = ['ann@x.org', 'ann@y.org'].map((email) => hash('sha256', email).slice(0, 32));
  await load(DOMAIN, "('ann', NULL), ('ann', 'old@x.org'), ('bea', 'bea@x.org')");
  await load('global', "('ann', 'ann@x.org'), ('cem', 'cem@x.org')");
  expect(await digests('first')).toEqual([before, before, null]);
  await load('global', "('ann', 'ann@y.org'), ('cem', 'cem@x.org')");
  expect(await digests('second')).toEqual([after, after, null]);
});

test('J4, J5, B6: all who consent pay, a restarted slice gets the same inputs, and rows leave only after the release', async () => {
  const { store } = await aStore({ vault: ALDER, catalogue: joinCatalogue(), domains: [BRAND] });
  const members = `SELECT subject, '${PRODUCER}' AS producer, 'sent' AS "contact.arm", email AS "${EMAIL}"
    FROM (VALUES ('ann', 'ann@x.org'), ('bea', NULL), ('cem', 'cem@x.org')) t(subject, email)`;
  await importRecords(store, BRAND, { path: await parquetOf(store, members), format: 'parquet' }, () => undefined);
  const decide = (subject: string, usage: 'marketing' | 'matching', state: 'granted' | 'revoked' = 'granted') =>
    store.consent({ subject, usage, state, time: Date.now() });
  for (const subject of ['ann', 'bea', 'cem']) await decide(subject, 'marketing');
  for (const subject of ['ann', 'bea']) await decide(subject, 'matching');

  const world = joiningWorld({}, [BIRCH, CEDAR]);
  const { publicKey, noiseKeyCommitment } = store.keys;
  offer(world, ALDER, { publicKey, noiseKeyCommitment, matching: matchingOf() });
  const { genesis, genesisDigest } = world;
  const context = {
    store,
    masters: mastersOf(world),
    genesis,
    genesisDigest,
    manifest: manifestFor(BRAND, matchingOf()),
  };
  const follower = new TaskFollower({ ...context, log: silent });
  const uid = world.submit(aJoin());
  await follower.reconcile(world.task(uid));
  world.answer(uid);
  const opened = async (name: string) => {
    const enclave = await SliceEnclave.start(genesisDigest, name);
    world.block(enclave.ready(uid));
    const slice = await openSlice(uid, enclave.sealKey, context);
    if (!slice.ok) throw new Error(slice.refusal.code);
    const { input, files } = await enclave.receive(slice.parts, world.task(uid).envelope!);
    if (input.kind !== 'snapshot') throw new Error(`the slice got ${input.kind}`);
    return { enclave, input, files };
  };
  const objects = new Set<string>();
  const bucket = new SegmentBucket(
    store,
    {
      signedPutUrl: (name) => Promise.resolve(objects.add(name) && `put ${name}`),
      signedUrl: (name) => Promise.resolve(`get ${name}`),
      put: () => expect.unreachable(),
      remove: (name) => Promise.resolve(void objects.delete(name)),
      async *list() {
        yield* await Promise.resolve(Array.from(objects, (name) => ({ name, bytes: 0, etag: '' })));
      },
    },
    silent,
  );
  const urls = (sealKey: string, mailbox = joinSetOf(world.task(uid))?.mailbox ?? '') =>
    signRowUrls({ task: uid, sealKey, mailbox, parts: 2 }, context, bucket);

  const first = await opened('first');
  expect(await urls(first.enclave.sealKey)).toMatchObject({ code: 'NotReady' });
  const zeros = Array.from({ length: outputLength(first.input.plan) }, () => 0n);
  expect(await storeAndRelease(await first.enclave.compute(uid, first.input, zeros), context)).toMatchObject({
    ok: true,
  });
  const joinsOf = async (subject: string) =>
    (await readSubjectUses(store, subject)).uses.map(({ join, state }) => [state, join]);
  const paid = [['committed', { identifier: EMAIL, partners: [BIRCH, CEDAR] }]];
  expect([await joinsOf('ann'), await joinsOf('bea'), await joinsOf('cem')]).toEqual([paid, paid, []]);

  await decide('ann', 'matching', 'revoked');
  const second = await opened('second');
  expect(second.files).toEqual(first.files);
  expect(second.input).toEqual({ ...first.input, released: expect.anything() as unknown });

  world.ready(uid);
  world.release(uid);
  world.aggregatorReady(uid);
  const { sealKey } = second.enclave;
  expect(await urls(first.enclave.sealKey)).toMatchObject({ code: 'EnclaveReplaced' });
  expect(await urls(sealKey, 'another')).toMatchObject({ code: 'NotReady' });
  expect(await urls(sealKey)).toMatchObject({ putUrls: { length: 2 }, getUrls: { length: 2 } });
  const withdrawn = { ...context, manifest: manifestFor(BRAND, matchingOf({ partners: [BIRCH] })) };
  expect(await openSlice(uid, sealKey, withdrawn)).toMatchObject({ refusal: { code: 'PartnerNotPermitted' } });

  await bucket.sweep();
  expect(objects.size).toBe(2);
  await store.end(uid);
  await bucket.sweep();
  expect(objects.size).toBe(0);
});
