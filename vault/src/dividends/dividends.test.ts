/**
 * Tests dividends from charged subjects to proofs, through crashes (K6). Only the producer learns
 * the amounts.
 */
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { hex, quoteLiteral, verifyStatement } from '@scs/protocol/core';
import {
  decodeDividendRoot,
  dividendKey,
  dividendLeaf,
  dividendProofsJson,
  parseDividendProofs,
  rootFromPath,
} from '@scs/protocol/economy';
import type { Command } from '@scs/protocol/log';
import { potName } from '@scs/protocol/rules';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { memoryLogger } from '@scs/runtime/testing/loggers.ts';
import { importConsents, importRecords } from '../import/import.ts';
import { firstBrokenSequence } from '../store/journaling/table.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, copiedIn, DOMAIN, openStore, parquetOf } from '../testing/a-store.ts';
import { manifestOf, OURS, mastersOf } from '../testing/a-group.ts';
import { Issuer, openRights, rightsManifest, send, signed } from '../testing/a-rights.ts';
import { Dividends } from './dividends.ts';
import { AMOUNTS_PER_PART } from '../store/dividends/amounts.ts';
import { savePart } from '../store/dividends/leaves.ts';
import { saveTaskShare } from '../store/dividends/tables.ts';
import { allContributions } from '../testing/contributions.ts';

const genesis = aGenesis();
const ANNA = `0x${'a1'.repeat(32)}`;
const BERT = `0x${'b2'.repeat(32)}`;
const LENGTH = aPolicy().epoch.lengthMs;
const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

/** With a copy of its journal. */
const opened = (folder: string, data = folder, onStep?: (step: string) => void): Promise<VaultStore> =>
  openStore(data, {
    vault: OURS,
    ...(onStep && { onStep }),
    ...copiedIn(folder, OURS),
  });
/** `subject -> producers`: one purchase by each of them, and a consent to marketing. */
type People = Readonly<Record<string, string | readonly string[]>>;
const storeWith = async (
  people: People,
  onStep?: (step: string) => void,
): Promise<{ readonly store: VaultStore; readonly folder: string }> => {
  const { folder, remove } = await aFolder();
  cleanups.push(remove);
  const store = await opened(folder, folder, onStep);
  cleanups.push(() => store.close());
  const rows = Object.entries(people).flatMap(([subject, by]) =>
    [by].flat().map((producer) => `(${quoteLiteral(subject)}, ${quoteLiteral(producer)})`),
  );
  const records = `SELECT subject, DATE '2017-11-01' AS "purchase.day", 'COFFEE' AS "purchase.commodity", '25-34' AS "household.age", producer
    FROM (VALUES ${rows.join(', ')}) t(subject, producer)`;
  await importRecords(store, DOMAIN, { path: await parquetOf(store, records), format: 'parquet' }, () => undefined);
  const consents = `SELECT subject, 'marketing' AS usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01T00:00:00Z' AS time
    FROM (VALUES ${rows.join(', ')}) t(subject, producer)`;
  await importConsents(
    store,
    { path: await parquetOf(store, consents), format: 'parquet' },
    Date.now(),
    () => undefined,
  );
  return { store, folder };
};
/**
 * One settled task that charged everybody in the store; the epoch of its batch is closed, unless it
 * is to stay `open`. A batch that `isLate` has not landed.
 */
const scenario = async (people: People, { open = false, isLate = false } = {}, onStep?: (step: string) => void) => {
  const { store, folder } = await storeWith(people, onStep);
  const world = World.ready(genesis);
  const uid = world.submit(aTask().named('drawn').signed(genesis));
  const plan = world.task(uid).plan!;
  const reserved = await store.reserve({
    task: uid,
    submitter: world.task(uid).spec.submitter,
    nonce: uid,
    domain: DOMAIN,
    usage: 'marketing',
    ask: plan.microRho,
    limit: 10n ** 9n,
  });
  expect(reserved.ok).toBe(true);
  await store.commit(uid, plan.microRho, 5n);
  world.runTo(uid, isLate ? 'awaiting_settlement' : 'completed');
  const { publicKey, noiseKeyCommitment } = anOffer(OURS);
  expect(publicKey).not.toBe(store.keys.publicKey);
  world.block(
    registerCommand(
      world,
      anOffer(OURS, {
        publicKey: store.keys.publicKey,
        noiseKeyCommitment,
        revision: 1,
        journal: { sequence: 99n, head: 'ab'.repeat(32) },
      }),
    ),
  );
  if (!open) world.advance(LENGTH);
  const masters = mastersOf(world);
  const log = memoryLogger();
  const options = { store, masters, genesis, genesisDigest: world.genesisDigest, manifest: manifestOf(), log };
  const dividends = new Dividends(options);
  const again = (other: VaultStore = store): Dividends => new Dividends({ ...options, store: other });
  return { store, folder, world, masters, dividends, uid, again, log };
};
const isPublished = (world: World): boolean => world.state.map.get(dividendKey(1n)) !== undefined;

describe('K6: over HTTPS', () => {
  test('a producer gets their own proofs by the key of their account, and nobody else anything', async () => {
    const producer = testKey('a producer');
    const { folder, remove } = await aFolder();
    cleanups.push(remove);
    const { store, dividends } = await scenario({ s1: producer.address, s2: BERT });
    await dividends.runOnce();
    const issuer = await Issuer.make();
    let now = Date.UTC(2026, 5, 1);
    const server = await openRights(folder, store, rightsManifest(issuer.jwks), { dividends, now: () => now });
    now += 60_000; // nonces from before its start are taken for used
    cleanups.push(() => server.close());
    let nonces = 0;
    const asked = (path: string, seed: string) => {
      const signing = { seed, vaultKey: store.keys.publicKey, nonce: `nonce-of-a-request-${++nonces}`, now };
      return send(server.port, { path, headers: signed({ path }, signing) });
    };
    const own = await asked('/v1/dividends', producer.seed);
    const { proofs, receipts } = own.json as { proofs: object; receipts: object[] };
    expect([own.status, receipts.length]).toEqual([200, 1]);
    expect(parseDividendProofs(proofs).claims[0]!.amount).toBe(26_250_000n / 2n ** 14n);
    expect((await asked('/v1/dividends', testKey('somebody').seed)).status).toBe(401);
    expect((await asked('/v1/held', producer.seed)).status).toBe(403);
    expect((await send(server.port, { path: '/v1/dividends' })).status).toBe(401);
    // Somebody else's registration, as programs took it without proof, does not stand between them.
    await store.addKey({ subject: 's2', publicKey: producer.publicKey, by: 'subject' });
    expect((await asked('/v1/dividends', producer.seed)).status).toBe(200);
  });
});

describe('K6: a Vault publishes its dividends', () => {
  test('once the epoch is closed: every charged subject earns the same; proofs fit the certified root; the Vault signs receipts', async () => {
    const { world, dividends, store } = await scenario({ s1: ANNA, s2: ANNA, s3: BERT });
    await dividends.runOnce();
    const root = decodeDividendRoot(world.state.map.get(dividendKey(1n))!);
    expect(root).toMatchObject({ total: 26_250_000n, count: 2n ** 21n });
    const anna = await dividends.earnedBy(ANNA);
    const bert = await dividends.earnedBy(BERT);
    const rate = 26_250_000n / 2n ** 14n; // size band 1
    expect([anna.claims[0]!.amount / 2n, bert.claims[0]!.amount]).toEqual([rate, rate]);
    for (const { account, claims, receipts } of [anna, bert]) {
      const { index, amount, path, number } = claims[0]!;
      expect(hex(rootFromPath(index, 2 ** 21, dividendLeaf({ account, amount }), path)!)).toBe(root.root);
      const receipt = { vault: OURS, epoch: 0, number, account, amount };
      expect(
        verifyStatement(
          store.keys.publicKey,
          'vault.dividend-receipt',
          world.genesisDigest,
          receipt,
          receipts[0]!.signature,
        ),
      ).toBe(true);
      expect(
        parseDividendProofs(JSON.parse(JSON.stringify(dividendProofsJson({ account, claims })))).claims[0]!.amount,
      ).toBe(amount);
    }
    expect((await dividends.earnedBy(`0x${'cc'.repeat(32)}`)).claims).toEqual([]);
  });

  test('not while the epoch is open, and not while a task of it is missing here', async () => {
    const { world, dividends } = await scenario({ s1: ANNA }, { open: true });
    await dividends.runOnce();
    expect(isPublished(world)).toBe(false);
    world.advance(LENGTH);
    const pot = world.state.must('pot', potName(0, OURS));
    world.state = world.state.put('pot', potName(0, OURS), { ...pot, amount: pot.amount + 1n });
    await dividends.runOnce();
    expect(isPublished(world)).toBe(false);
    world.state = world.state.put('pot', potName(0, OURS), pot);
    await dividends.runOnce();
    expect(isPublished(world)).toBe(true);
  });

  test('while a batch has not landed, earnings stay pending through an erasure and a restart', async () => {
    const { world, dividends, store, again, log } = await scenario({ s1: ANNA }, { isLate: true });
    await dividends.runOnce();
    const amount = 26_250_000n / 2n ** 14n;
    expect(await dividends.earnedBy(ANNA)).toMatchObject({ pending: amount, claims: [] });
    await store.erase('s1');
    world.observe();
    await again().runOnce();
    expect(await dividends.earnedBy(ANNA)).toMatchObject({ pending: 0n, claims: [{ amount }] });
    expect(log.lines.filter(({ level }) => level !== 'info')).toEqual([]);
  });

  if (LONG_RUN)
    test('after a lost reply, and in a new process: the same leaves, once', async () => {
      const { world, masters, dividends, again, store } = await scenario({ s1: ANNA, s2: BERT });
      masters.after = (command: Command) => {
        if (command.type === 'vault.dividends') throw new Error('the reply was lost');
      };
      await expect(dividends.runOnce()).rejects.toThrow('lost');
      masters.after = () => undefined;
      // The data changes in between, but the committed leaves do not.
      await store.erase('s2');
      const restarted = again();
      await restarted.runOnce();
      await restarted.runOnce();
      expect(masters.submitted.filter(({ type }) => type === 'vault.dividends')).toHaveLength(1);
      expect((await restarted.earnedBy(BERT)).claims).toHaveLength(1);
      expect(world.state.map.get(dividendKey(2n))).toBeUndefined();
    });

  if (LONG_RUN)
    test('B8: a Vault from an old backup has what was promised since, though who it was promised to is gone', async () => {
      const { store, folder, masters, dividends, again } = await scenario({ s1: ANNA, s2: BERT });
      await store.database.copyTo(join(folder, 'data', 'store', 'old.db'), 'ab'.repeat(32));
      await dividends.runOnce();
      const promised = await dividends.earnedBy(BERT);
      await store.erase('s2');
      await mkdir(join(folder, 'restored', 'data'), { recursive: true });
      await rename(join(folder, 'data', 'store', 'old.db'), join(folder, 'restored', 'data', 'vault.db'));
      const restored = await opened(folder, join(folder, 'restored'));
      cleanups.push(() => restored.close());
      const after = again(restored);
      await after.runOnce();
      expect(await after.earnedBy(BERT)).toEqual(promised);
      expect(masters.submitted.filter(({ type }) => type === 'vault.dividends')).toHaveLength(1);
      expect(await restored.database.read(firstBrokenSequence)).toBeUndefined();
    });

  if (LONG_RUN)
    test.each([
      ['accruals', 0],
      ['dividends', 1],
    ])(
      'B8: an attempt that ends between two parts of %s is replaced, also after a restore',
      async (kind, claimsOfErased) => {
        const accounts = Array.from({ length: AMOUNTS_PER_PART + 2 }, (_, i) => `0x${String(i + 1).padStart(64, '0')}`);
        let parts = 0;
        const failSecondPart = (step: string): void => {
          if (step === `${kind}:before` && ++parts === 2) throw new Error('the Vault was killed');
        };
        const people = Object.fromEntries(accounts.map((account, i) => [`s${i}`, account]));
        const { store, folder, world, dividends, again } = await scenario(people, {}, failSecondPart);
        await mkdir(join(folder, 'restored', 'data'), { recursive: true });
        await store.database.copyTo(join(folder, 'data', 'store', 'old.db'), 'ab'.repeat(32));
        await rename(join(folder, 'data', 'store', 'old.db'), join(folder, 'restored', 'data', 'vault.db'));
        await expect(dividends.runOnce()).rejects.toThrow('killed');
        expect([isPublished(world), (await dividends.earnedBy(accounts[0]!)).claims]).toEqual([false, []]);

        await store.erase('s0');
        await dividends.runOnce();
        const restored = await opened(folder, join(folder, 'restored'));
        cleanups.push(() => restored.close());
        const after = again(restored);
        await after.runOnce();
        const { root } = decodeDividendRoot(world.state.map.get(dividendKey(1n))!);
        for (const vault of [dividends, after]) {
          expect((await vault.earnedBy(accounts[0]!)).claims).toHaveLength(claimsOfErased);
          for (const account of [accounts[1]!, accounts.at(-1)!]) {
            const { index, amount, path } = (await vault.earnedBy(account)).claims[0]!;
            expect(hex(rootFromPath(index, 2 ** 21, dividendLeaf({ account, amount }), path)!)).toBe(root);
          }
        }
      },
    );

  if (LONG_RUN)
    test('leaves as release 3 stored them, without a tree, give the same proofs at the first request', async () => {
      const { store, dividends, again } = await scenario({ s1: ANNA, s2: BERT });
      await dividends.runOnce();
      const promised = await dividends.earnedBy(BERT);
      await store.database.write(async (sql) => {
        const [row] = await sql.rows('DELETE FROM dividend_roots RETURNING root');
        await sql.run('DELETE FROM dividend_pages');
        const leaves = [ANNA, BERT].map((account) => `${account} ${promised.claims[0]!.amount}`).join(',');
        await savePart(sql, { epoch: 0n, root: String(row!['root']), bits: 21n, leaves });
      });
      await store.database.write((sql) => sql.run('UPDATE dividend_roots SET number = 1'));
      const upgraded = again();
      expect(await Promise.all([upgraded.earnedBy(BERT), upgraded.earnedBy(BERT)])).toEqual([promised, promised]);
    });

  test("a subject counts with the share of each of the epoch's tasks that charged it", async () => {
    const { store } = await storeWith({ s1: ANNA, s2: [ANNA, BERT] });
    for (const [task, epoch, share] of [
      ['both', 0, 100n],
      ['later', 1, 10n],
      ['one', 0, 1n],
    ] as const) {
      if (task === 'one')
        await store.consent({ subject: 's2', usage: 'marketing', state: 'revoked', time: Date.now() });
      await store.reserve({
        task,
        submitter: 'x',
        nonce: task,
        domain: DOMAIN,
        usage: 'marketing',
        ask: 1n,
        limit: 9n,
      });
      await store.commit(task, 1n, 1n);
      await store.database.write((sql) => saveTaskShare(sql, { task, epoch, share }));
    }
    expect(await allContributions(store.database)).toEqual([
      { account: ANNA, brought: 2n, charged: 201n, again: 0n },
      { account: BERT, brought: 1n, charged: 100n, again: 0n },
    ]);
  });

  test('an erased subject earns nothing more, and the others as much as before', async () => {
    const { store, dividends } = await scenario({ s1: ANNA, s2: BERT });
    await store.erase('s2');
    await dividends.runOnce();
    expect((await dividends.earnedBy(BERT)).claims).toEqual([]);
    expect((await dividends.earnedBy(ANNA)).claims[0]!.amount).toBe(26_250_000n / 2n ** 14n);
  });
});

if (LONG_RUN)
  test('K6: a producer earns as much whether or not another knows its person, too', async () => {
    const earnedOf = async (people: People, producer: string): Promise<bigint> => {
      const { dividends } = await scenario(people);
      await dividends.runOnce();
      return (await dividends.earnedBy(producer)).claims[0]!.amount;
    };
    for (const producer of [ANNA, BERT])
      expect(await earnedOf({ s1: [ANNA, BERT] }, producer)).toBe(await earnedOf({ s1: producer }, producer));
  });

if (LONG_RUN)
  test('K1, K6: two Vaults whose contents differ in one subject show the same figures', async () => {
    const figuresOf = async (people: Readonly<Record<string, string>>) => {
      const { world, dividends, masters } = await scenario(people);
      await dividends.runOnce();
      const { root, ...figures } = decodeDividendRoot(world.state.map.get(dividendKey(1n))!);
      const { root: _, ...pot } = world.state.must('pot', potName(0, OURS));
      const { statement } = masters.submitted.find((c) => c.type === 'vault.dividends')!;
      const { path, index, ...claim } = (await dividends.earnedBy(ANNA)).claims[0]!;
      return {
        root,
        public: { figures, pot, told: Object.keys(statement), length: path.length, even: index % 2, claim },
      };
    };
    const one = await figuresOf({ s1: ANNA });
    const two = await figuresOf({ s1: ANNA, s2: BERT });
    expect(one.public).toEqual(two.public);
    expect(one.root).not.toBe(two.root);
  });
