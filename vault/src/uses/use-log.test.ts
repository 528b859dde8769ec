/** C5: the owners' log has every use, and the masters and the journal bear out its lines. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { useChecker, type ListedUse, type UseQuery } from '@scs/protocol/rules';
import { computing } from '@scs/protocol/testing/compute.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { withPlaces } from '@scs/protocol/testing/many-vaults.ts';
import { assembled } from '@scs/protocol/testing/modules.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { MastersUnavailable } from '@scs/proto';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { printLog } from '../admin/client.ts';
import { socketPath, startAdmin, type AdminServices } from '../admin/socket.ts';
import { EntrySeal } from '../journal/copy.ts';
import { FolderCopy } from '../journal/folder-copy.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { TaskFollower } from '../tasks/follower.ts';
import { aGroup, genesisFor, manifestOf, mastersOf, OURS, ROASTERY } from '../testing/a-group.ts';
import { aFolder, bought, DOMAIN, granted } from '../testing/a-store.ts';
import { EMAIL_STORE } from '../testing/releases/format-4.ts';
import { openBackup } from '../testing/releases/released-stores.ts';
import { aFilledStore, aStore } from '../testing/store-for-test.ts';
import { vaultSummary } from './summary.ts';
import { UseLog } from './use-log.ts';

const CLASSES = ['query', 'compute', 'train'] as const;
const IDLE = `(module (memory (export "memory") 1) (global (export "output") i32 (i32.const 0))
  (global (export "parameters") i32 (i32.const 200)) (global (export "input") i32 (i32.const 300))
  (func (export "run") (param i32)))`;
const program = { code: assembled(IDLE), inputs: ['product_group'], fuel: 1000, mostRecords: 1 };

/** The builders answer for all Vaults, so a task can run to its end without an enclave. */
const aLog = (store: VaultStore, vaults = 3) => {
  const world = new World(withPlaces(genesisFor(40), 9));
  const domains = [{ name: DOMAIN, usages: ['marketing' as const], classes: [...CLASSES] }];
  const names = [OURS, ...Array.from({ length: vaults - 1 }, (_, i) => `birch/more-${i}`)];
  world.block(...names.map((vault) => registerCommand(world, anOffer(vault, { domains }))));
  world.fund('roastery', '1000000');
  world.observe();
  const { genesis, genesisDigest } = world;
  const masters = mastersOf(world);
  const uses = new UseLog({ store, masters, genesis, genesisDigest, manifest: manifestOf({ domains }), log });
  const ask = async (task: TaskBuilder): Promise<string> => {
    world.advance(1000);
    const uid = world.submit(task.maxFee('500'));
    await uses.note(world.task(uid));
    return uid;
  };
  const lines = async (query: UseQuery = {}) => (await uses.read(query)).lines;
  const check = useChecker(OURS, genesis, [genesis.policy]);
  return {
    world,
    masters,
    uses,
    ask,
    lines,
    problemOf: (use: ListedUse) => use.journalProblem ?? check(use, use.proof ?? ''),
  };
};

test('a text with a line separator of Unicode stays in one printed line', async () => {
  const { store } = await aStore({ vault: OURS });
  const { ask, lines } = aLog(store);
  await ask(aTask().asking().query('coffee'));
  const sql = 'SELECT 1 -- a\u2028b\u2029c';
  const uses: Pick<UseLog, 'read'> = {
    read: async () => ({ lines: (await lines()).map((use) => ({ ...use, sql })), hasMore: false }),
  };
  const { folder, remove } = await aFolder();
  const admin = await startAdmin({ store, uses } as AdminServices, socketPath(folder), log);
  onTestFinished(() => admin.close().then(remove));
  const printed: unknown[] = [];
  await printLog(folder, {}, (line) => printed.push(JSON.parse(line)));
  expect(printed).toMatchObject([{ sql }]);
});

test('a line follows its task to the end, and any change of it fails the check', async () => {
  const { store } = await aStore({ vault: OURS });
  const { world, ask, lines, problemOf } = aLog(store);
  const uid = await ask(aTask().asking().query('coffee'));
  world.runTo(uid, 'verifying');
  const [open] = await lines();
  expect([open?.outcome, open?.isFinal, open?.earnings]).toEqual(['answered', false, undefined]);
  const { charge = 0n } = world.runTo(uid, 'completed');
  const use = (await lines({ verify: 'journal' }))[0]!;
  expect(use).toMatchObject({
    submitter: ROASTERY,
    tables: [DOMAIN],
    reads: [{ column: 'product_group' }, { column: 'age_group' }],
    microRho: '125000',
    isFinal: true,
  });
  // Three operators share 40 %, and four executors 25 %. An aggregator is an executor twice.
  const executors = world.aggregator(uid).name === 'alder' ? 2 : 1;
  expect(Number(use.earnings) / Number(charge)).toBeCloseTo(0.4 / 3 + (executors * 0.25) / 4, 6);
  expect(problemOf(use)).toBeUndefined();
  for (const change of [{ time: 1 }, { submitter: '0x1' }, { terms: '{}' }, { microRho: '1' }, { earnings: '1' }])
    expect(problemOf({ ...use, ...change })).toBe(`the masters certified another ${Object.keys(change)[0]}`);
  expect(problemOf({ ...use, proof: use.proof?.replace('coffee', 'cheese') })).toMatch(/PathMismatch/);
  expect(problemOf({ ...use, proof: 'nothing' })).toBe('the proof is damaged');

  const tamper = (statement: string) => store.database.write((sql) => sql.run(statement));
  await tamper("UPDATE uses SET line = replace(line, 'age_group', 'spend')");
  expect((await lines({ verify: 'lines' })).map(problemOf)).toEqual(['entry 2 of the journal has another line']);
  await tamper('DELETE FROM uses');
  await expect(lines({ verify: 'journal' })).rejects.toThrow(`the log lacks task ${uid}`);
});

test('refused, failed and wide tasks and programs are found by filters, and verify without the masters', async () => {
  const { store } = await aStore({ vault: OURS });
  const { world, masters, uses, ask, lines, problemOf } = aLog(store, 9);
  const wide = await ask(aTask().asking());
  world.runTo(wide, 'completed');
  const module = await ask(computing({ program, output: { vector: { length: 1, bound: 4 } } }));
  world.refuse(module, OURS, 'ProgramNotAllowed');
  const silent = await ask(aTask().asking().epsilon('0.1'));
  for (let i = 0; i < 10 && world.task(silent).state === 'resolving'; i++) world.advance(600_000);
  await uses.catchUp();
  masters.before = () => {
    throw new MastersUnavailable('all', undefined);
  };
  const all = await lines({ verify: 'journal' });
  expect(all.map((use) => [use.uid, use.class, use.outcome, use.microRho, problemOf(use)])).toEqual([
    [silent, 'query', 'failed', '0', undefined],
    [module, 'compute', 'refused', '0', undefined],
    [wide, 'query', 'answered', '125000', undefined],
  ]);
  expect(all[1]?.terms).not.toContain(program.code);
  const { time, task } = all[1]!;
  const filters: [UseQuery, string[]][] = [
    [{ outcome: 'refused' }, [module]],
    [{ since: time }, [silent, module]],
    [{ until: time, table: DOMAIN, column: 'age_group', submitter: ROASTERY }, [wide]],
    [{ task }, [module]],
    [{ until: time, table: 'Purchase', column: 'Age_Group' }, [wide]],
    [{ until: time, column: `${DOMAIN}.age_group` }, [wide]],
    [{ after: { time, uid: module } }, [wide]],
    [{ limit: 1 }, [silent]],
  ];
  for (const [query, uids] of filters) expect((await lines(query)).map(({ uid }) => uid)).toEqual(uids);
  await expect(lines({ table: 'retail' })).rejects.toThrow(`no table retail, and its log names none. It has ${DOMAIN}`);
  await expect(lines({ column: 'age_grup' })).rejects.toThrow('The nearest is age_group');
  await expect(lines({ column: 'retail.visit.age_group' })).rejects.toMatchObject({ code: 'FilterUnknown' });
});

test('B8: an empty volume gets the lines and their proofs back from the journal', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  await mkdir(join(folder, 'copy'));
  const journalCopy = () => new FolderCopy(join(folder, 'copy'), new EntrySeal('11'.repeat(32), OURS));
  const { world, ask, lines } = aLog((await aStore({ vault: OURS, journalCopy })).store);
  world.runTo(await ask(aTask().asking()), 'completed');
  const before = await lines({ verify: 'journal' });
  const restored = aLog((await aStore({ vault: OURS, journalCopy })).store);
  expect(before).toHaveLength(1);
  expect(await restored.lines({ verify: 'journal' })).toEqual(before);
});

test.each([3, 9])('tasks over %i Vaults that ended while this one was down get their lines', async (vaults) => {
  const { world, uses, lines, problemOf } = aLog((await aStore({ vault: OURS })).store, vaults);
  const miss = (quorum: number): string => {
    world.observe();
    const uid = world.submit(aTask().asking().quorum(quorum).maxFee('500'));
    world.answer(uid, world.vaultsIn(uid, 'asked').slice(1));
    world.advance(world.task(uid).deadline - world.time);
    return uid;
  };
  world.runTo(miss(2), 'completed');
  miss(vaults);
  // This round ends in the middle of the list, and another task is missed before the next.
  await uses.catchUp(undefined, 1);
  miss(vaults);
  await uses.catchUp();
  const all = await lines({ verify: 'journal' });
  expect(all.map((use) => problemOf(use) ?? use.outcome)).toEqual(['failed', 'failed', 'missed']);
});

test('the follower leaves a trace of what it refuses and of what it reserves', async () => {
  const { store } = await aFilledStore(['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted), OURS);
  const { masters, context } = aGroup(store);
  const uses = new UseLog({ ...context, log });
  for (const manifest of [context.manifest, manifestOf({ actors: [] })]) {
    masters.world.advance(1000);
    const record = masters.world.task(masters.world.submit(aTask().asking()));
    await new TaskFollower({ ...context, manifest, uses, log }).reconcile(record);
  }
  expect((await uses.read({})).lines).toMatchObject([
    { outcome: 'refused', code: 'ActorNotPermitted', microRho: '0', isFinal: true },
    { outcome: 'running', class: 'query', microRho: '125000', isFinal: false },
  ]);

  const day = (text: string) => Date.parse(text);
  await store.consent({ subject: 'ann', usage: 'marketing', state: 'revoked', time: day('2026-03-05') });
  await store.consent({ subject: 'bob', usage: 'marketing', state: 'granted', time: day('2026-03-06') });
  const { consents, uses: counted } = await vaultSummary(store, context.manifest, [], day('2026-06-01'));
  expect(consents).toEqual([
    { usage: 'marketing', month: '', granted: 2, revoked: 0 },
    { usage: 'marketing', month: '2026-03', granted: 0, revoked: 1 },
  ]);
  expect(counted.map(({ outcome, count }) => `${count} ${outcome}`)).toEqual(['1 refused', '1 running']);
});

if (LONG_RUN)
  test("the uses of release 4 appear with their ledger's entries, also if the masters lack them", async () => {
    const { folder, remove } = await aFolder();
    onTestFinished(remove);
    const store = await openBackup(EMAIL_STORE, folder);
    onTestFinished(() => store.close());
    const charged = await store.database.read((sql) => sql.rows("FROM reservations WHERE state = 'committed'"));
    const lines = await aLog(store).lines({ outcome: 'unknown', table: DOMAIN });
    expect(charged).not.toEqual([]);
    for (const { task, submitter, used } of charged)
      expect(lines.find(({ uid }) => uid === task)).toMatchObject({
        submitter,
        microRho: String(used),
        isFinal: false,
      });
  });
