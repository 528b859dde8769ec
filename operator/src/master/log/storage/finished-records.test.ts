/** Tests that finished tasks leave memory and still read back the same (T7, N6, B2, G3). */
import { describe, expect, test } from 'vitest';
import { hex, leafFault, partAt, signStatement, utf8 } from '@scs/protocol/core';
import { committeeOf, encodeBlock, taskOfLeaf, type Command } from '@scs/protocol/log';
import { digestOf, vaultKey } from '@scs/protocol/testing/keys.ts';
import { logOf } from '@scs/protocol/testing/log.ts';
import { releaseCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { aWideTask, aWorldOfEnterprises } from '@scs/protocol/testing/many-vaults.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { resultFiles } from '../../projection/results/result-files.ts';
import { rulesOf } from '../../rules.ts';
import type { Peer } from '../peers.ts';
import { Replica } from '../replica.ts';
import { openMasterFile } from './sqlite-disk.ts';

const VAULT = 'alder/shoppers';
const world = World.ready();
const admission = aTask().signed(world.genesis);
const uid = world.submit(admission);
const second = world.submit(aTask());
for (const task of [uid, second]) world.runTo(task, 'awaiting_settlement');
world.settle();
const refused = world.submit(aTask().maxFee('5000'));
const unpaid = world.submit(aTask());
world.answer(unpaid);
world.ready(unpaid);
world.release(unpaid, [VAULT]);
world.block({ type: 'task.cancel', uid: unpaid });
world.submit(aTask());
const FINISHED = [
  ...[uid, second, refused].map((task) => `task/${task}`),
  ...[uid, second, unpaid].map((task) => `envelope/${task}`),
  'batch/1',
  'settlement/1',
].toSorted();

const { genesis, genesisDigest } = world;
const rules = rulesOf(genesis, genesisDigest);
const committee = committeeOf(genesis);
const blocks = logOf(world).map(({ block, certificate }) => ({
  height: block.height,
  bytes: encodeBlock(block),
  certificate,
}));
const top = blocks.at(-1)!;

const aMaster = (decided = blocks.length) => {
  const { disk, file } = openMasterFile({ file: ':memory:', genesis: genesisDigest, master: 0 });
  const start = () =>
    new Replica({ disk, rules, genesis: genesisDigest, genesisTime: genesis.time, committee, logger: silent });
  const replica = start();
  for (const { bytes, certificate } of blocks.slice(0, decided)) replica.decide(bytes, certificate);
  return { replica, start, file };
};
const first = aMaster();
/** A peer that serves some parts and then becomes unreachable. */
const aPeer = (parts = Infinity): Pick<Peer, 'part'> => ({
  part: (_, prefix) => Promise.resolve(parts-- > 0 ? partAt(first.replica.state().map, prefix, 8_000) : undefined),
});
const leapt = async (decided: number): Promise<Replica> => {
  const { replica } = aMaster(decided);
  await replica.restoreFromSnapshot(top, aPeer());
  return replica;
};
const shelved = (replica: Replica): string[] =>
  [...replica.state().map.keys()].filter((key) => replica.state().map.isEvicted(key)).toSorted();
const tried = (replica: Replica, command: Command) =>
  rules.apply(replica.state(), command, { time: world.time, height: top.height + 1n });

describe.each([
  ['decided every block', first.replica],
  ['started again', first.start()],
  ['fetched the state onto an empty disk', await leapt(0)],
  ['fetched the state from far behind', await leapt(12)],
])('a master that %s', (_, replica) => {
  test('T7: holds only digests of what is finished, and all of what runs or has yet to be paid', () => {
    expect(shelved(replica)).toEqual(FINISHED);
    expect([...replica.state().map.entries()]).toEqual([...world.state.map.entries()]);
  });
  test('B2, N6: proves each under the newest certificate, to a Vault that was away', () => {
    for (const key of FINISHED) {
      expect(replica.leaf(key)?.certificate).toEqual(top.certificate);
      expect(leafFault(replica.leaf(key)!, genesisDigest, committee)).toBeUndefined();
    }
    expect(taskOfLeaf(replica.leaf(`task/${uid}`)!)).toEqual(world.task(uid));
  });
  test('N5: does not admit a Task again that is still there', () => {
    expect(tried(replica, admission)).toMatchObject({ fault: { code: 'AlreadyDecided' } });
  });
  test('G3: penalizes a second receipt', () => {
    const receipt = {
      ...releaseCommand(world, world.task(uid), VAULT, 99n).receipt,
      outputCommitment: digestOf('another'),
    };
    const signature = signStatement(vaultKey(VAULT).seed, 'slice.release', genesisDigest, receipt);
    const applied = tried(replica, { type: 'offence.report', proof: { kind: 'release', receipt, signature } });
    expect(applied.ok && applied.state.get('conduct', world.address('alder'))).toEqual({ offences: 1 });
  });
  test('P3: makes the files that verify, result and settlement read, whatever path it finds there', () => {
    const filesOf = (task: string, found?: ReturnType<typeof resultFiles>) =>
      resultFiles(world.task(task), utf8('sealed'), '', replica, found);
    const files = filesOf(uid);
    expect(Object.keys(files.data!)).toEqual(
      expect.arrayContaining(['task.leaf', 'envelope.leaf', 'batch.leaf', 'settlement.json']),
    );
    for (const found of [files, filesOf(second), { data: { 'settlement.json': '{' } }])
      expect(filesOf(uid, found)).toEqual(files);
  });
});

test.each([1, 8, 16])(
  'a fetch that ends after %i parts leaves the stored state whole, and the next one leaves no rest',
  async (parts) => {
    const { replica, start, file } = aMaster(12);
    const stored = file.all('SELECT * FROM entries');
    await expect(replica.restoreFromSnapshot(top, aPeer(parts))).rejects.toThrow('no longer there');
    expect(file.all('SELECT * FROM entries')).toEqual(stored);
    await start().restoreFromSnapshot(top, aPeer());
    expect(file.all('SELECT key FROM fetched')).toEqual([]);
    expect(shelved(start())).toEqual(FINISHED);
  },
);

test('nothing of a state is stored before its certificate holds', async () => {
  const { replica, file } = aMaster(0);
  const certificate = { ...top.certificate, votes: top.certificate.votes.slice(1) };
  await expect(replica.restoreFromSnapshot({ ...top, certificate }, aPeer())).rejects.toMatchObject({
    code: 'CertificateInvalid',
  });
  expect(file.all('SELECT key FROM fetched')).toEqual([]);
});

test.each([
  ['another record', world.state.map.get(`task/${second}`)!],
  ['no record', utf8('{')],
])('an entry that became %s on the disk is neither shown nor judged by, and a start fixes it', (_, value) => {
  const { replica, start, file } = aMaster();
  file.run('UPDATE entries SET value = ? WHERE key = ?', value, `task/${refused}`);
  const corrupt: unknown = expect.objectContaining({ code: 'DiskCorrupt' });
  expect(() => replica.leaf(`task/${refused}`)).toThrow(corrupt);
  expect(() => tried(replica, { type: 'task.cancel', uid: refused })).toThrow(corrupt);
  const repaired = start();
  expect(shelved(repaired)).toEqual(FINISHED);
  expect(repaired.leaf(`task/${refused}`)?.value).toBe(hex(world.state.map.get(`task/${refused}`)!));
});

test('T7: a finished wide task leaves the memory with its pieces, and a start finds every task whole', () => {
  const wide = aWorldOfEnterprises(9);
  const done = wide.runTo(wide.submit(aWideTask()), 'completed').uid;
  const running = wide.runTo(wide.submit(aWideTask()), 'dispatched').uid;
  const { disk } = openMasterFile({ file: ':memory:', genesis: wide.genesisDigest, master: 0 });
  const warnings: unknown[] = [];
  const start = () =>
    new Replica({
      disk,
      rules: rulesOf(wide.genesis, wide.genesisDigest),
      genesis: wide.genesisDigest,
      genesisTime: wide.genesis.time,
      committee,
      logger: { ...silent, warn: (_, message) => void warnings.push(message) },
    });
  const decided = start();
  for (const { block, certificate } of logOf(wide)) decided.decide(encodeBlock(block), certificate);
  expect(shelved(decided).filter((key) => key.startsWith('piece/'))).toEqual(wide.state.pieceKeys(done).toSorted());
  for (const replica of [decided, start()]) {
    for (const task of [done, running]) expect(replica.state().get('task', task)).toEqual(wide.task(task));
  }
  expect(warnings).toEqual([]);
});
