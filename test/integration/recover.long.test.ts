/**
 * N9: the runbook of a recovery by the plugin, against the real contracts: claim, two signatures
 * made apart, delay, the next genesis file.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { decideMessage, sign, type Certificate } from '@scs/protocol/core';
import { chainOf, encodeGenesis, genesisDigest } from '@scs/protocol/governance';
import { committeeOf, decodeGenesisFile, type Block } from '@scs/protocol/log';
import { encodeLogged } from '@scs/protocol/rules';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey, testKey } from '@scs/protocol/testing/keys.ts';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { accountOf } from '@scs/client/cluster';
import { symphony, type CliRun } from '../../cli/src/testing/cli.ts';
import { advanceTime, startDevnet, type TestDevnet } from '../../contracts/devnet/testing/devnet.ts';
import { setUp } from '../../contracts/set-up.ts';
import { contractGenesisOf, fundOnDevnet } from '../../contracts/initialize.ts';
import { publishReleased } from '../../contracts/testing/released-devnet.ts';

const recovery = [0, 1, 2].map((i) => testKey(`recovery of the test ${i}`));
const genesis = { ...aGenesis(), recoveryKeys: recovery.map((k) => k.publicKey) };
const group = genesisDigest(genesis);
const publisherKey = testKey('publisher').seed;

let devnet: TestDevnet;
/** A node with the first edition of the contracts, where no recovery is completed. */
let lagging: TestDevnet;
let folder: string;
const at = (name: string): string => join(folder, name);
const run = async (...args: string[]): Promise<CliRun> =>
  symphony(['masters', 'recover', ...args], {
    environment: { SCS_GENESIS: at('genesis.bin'), SCS_WALLET_KEY: publisherKey },
  });
const chain = (): readonly string[] => ['--chain-url', `${devnet.url}/v1`];
const done = async (...args: string[]): Promise<string> => {
  const { code, out, err } = await run(...args);
  expect([code, err]).toEqual([0, '']);
  return out;
};
const refused = async (...args: string[]): Promise<string> => {
  const { code, err } = await run(...args);
  expect(code).toBe(1);
  return err;
};
const logOf = (height: bigint, votes: readonly number[]): string => {
  const block: Block = { height, generation: 0n, parent: 'cd'.repeat(32), time: 1, proposer: 0, commands: [] };
  const head = { genesis: group, generation: 0n, height, stateRoot: 'ab'.repeat(32), block: 'ef'.repeat(32) };
  const certificate: Certificate = {
    head,
    votes: votes.map((i) => ({ master: i, signature: sign(masterKey(i).seed, decideMessage(head)) })),
  };
  return `${new TextDecoder().decode(encodeLogged({ block, certificate }))}\n`;
};

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-recover-'));
  writeFileSync(at('genesis.bin'), encodeGenesis(genesis));
  for (const [i, { seed, publicKey, address }] of recovery.entries())
    await writeKeyFolder(at(`recovery-${i}`), {
      public: { kind: 'recovery', name: `${i}`, publicKey, address },
      secrets: { 'recovery.key': seed },
    });
  await symphony(['keygen', 'master', '1', '--out', folder]);
  writeFileSync(at('log'), logOf(41n, [0, 2]));
  devnet = await startDevnet();
  lagging = await startDevnet();
  await setUp({ chainUrl: `${devnet.url}/v1`, genesis, publisherKey, devnet: true });
  await fundOnDevnet(lagging.aptos, genesis);
  await publishReleased({
    aptos: lagging.aptos,
    publisher: accountOf(publisherKey),
    genesis: contractGenesisOf(genesis),
  });
  const seat = await symphony([
    'masters',
    'replace',
    'propose',
    '--master',
    '1',
    '--keys',
    at('master-1'),
    '--genesis',
    at('genesis.bin'),
  ]);
  writeFileSync(at('seat-1.json'), seat.out);
});
afterAll(async () => {
  await devnet.stop();
  await lagging.stop();
  rmSync(folder, { recursive: true });
});

test('two recovery keys appoint the next generation, after the delay and no earlier; the genesis file goes on, its digest stays', async () => {
  const file = at('recovery.json');
  expect(
    await done('claim', '--log', at('log'), '--out', file, '--replace', `1=${at('seat-1.json')}`, ...chain()),
  ).toContain('above height 41');
  expect(await refused('sign', '-f', file, '--keys', at('recovery-2'))).toContain('Nothing is signed');
  expect(await done('sign', '-f', file, '--keys', at('recovery-2'), '--yes')).toMatch(
    /above height 41.*master 0 .*as before.*master 1 .*NEW.*nobody yet/s,
  );
  expect(await refused('open', '-f', file, ...chain())).toContain('Two of the three recovery keys');
  expect(await done('sign', '-f', file, '--keys', at('recovery-0'), '--yes')).toContain('keys 0 and 2');
  expect(await done('open', '-f', file, '--dry-run', ...chain())).toContain('a dry run changes nothing');
  await done('open', '-f', file, ...chain());
  expect(await done('status', ...chain())).toContain('to generation 1 above height 41');
  expect(await refused('complete', ...chain())).toContain('E_RECOVERY_NOT_RIPE');
  expect(await refused('finish', '-f', file, '--out', at('genesis-1.bin'), '--one-node', ...chain())).toContain(
    'not yet in this recovery',
  );
  expect((await run('finish', '-f', file, '--out', at('genesis-1.bin'), ...chain())).code).toBe(2);
  await advanceTime(devnet.url, 3 * Number(chainOf(genesis).escrowDelaySeconds));
  await done('complete', ...chain());
  await done(
    'finish',
    '-f',
    file,
    '--out',
    at('genesis-1.bin'),
    '--second-url',
    `${devnet.url.replace('127.0.0.1', 'localhost')}/v1`,
    ...chain(),
  );
  expect(
    await refused('finish', '-f', file, '--out', at('doubted.bin'), '--second-url', `${lagging.url}/v1`, ...chain()),
  ).toContain('One node is in generation 1 (claim 1), the other in 0 (claim 0)');

  const next = decodeGenesisFile(readFileSync(at('genesis-1.bin')));
  const own = JSON.parse(readFileSync(at('master-1/public.json'), 'utf8')) as {
    publicKey: string;
    tlsAuthority: string;
    gasAddress: string;
  };
  expect([genesisDigest(next), committeeOf(next).generation, committeeOf(next).base?.height]).toEqual([group, 1n, 41n]);
  expect(next.masters[1]).toEqual({
    publicKey: own.publicKey,
    tlsAuthority: own.tlsAuthority,
    rewardAddress: own.gasAddress,
  });
  // the next recovery starts from the file that this one made
  expect(await refused('claim', '--log', at('log'), '--out', at('again'), ...chain())).toContain(
    'the genesis file in 0',
  );
  writeFileSync(at('genesis.bin'), readFileSync(at('genesis-1.bin')));
  expect(await done('claim', '--log', at('log'), '--out', at('again'), ...chain())).toContain('generation 2');
});

const signedBy = async (file: string, ...keys: string[]): Promise<string[]> => {
  for (const key of keys) await done('sign', '-f', file, '--keys', at(key), '--yes');
  return ['-f', file];
};

test('in the first edition, only a block above the claimed height ends a recovery', async () => {
  writeFileSync(at('first.bin'), encodeGenesis(genesis));
  const first = ['--chain-url', `${lagging.url}/v1`, '--genesis', at('first.bin')];
  for (const height of [50n, 60n]) writeFileSync(at(`log-${height}`), logOf(height, [0, 2]));
  expect(await refused('cancel', '--log', at('log-60'), ...first)).toContain('nothing to end');
  await done('claim', '--log', at('log-50'), '--out', at('low.json'), '--replace', `1=${at('master-1')}`, ...first);
  await done('open', ...(await signedBy(at('low.json'), 'recovery-0', 'recovery-1')), ...first);
  expect(await refused('withdraw', '--out', at('x'), ...first)).toContain('masters recover cancel');
  expect(await refused('cancel', '--log', at('log-50'), ...first)).toContain('does not speak against it');
  await done('cancel', '--log', at('log-60'), ...first);
  expect(await done('status', ...first)).toContain('none under way');
});

test('successors of the recovery keys withdraw a claim, and complete their own', async () => {
  const [claim, rotation, withdrawal] = [at('claim.json'), at('rotate.json'), at('withdraw.json')];
  const open = async (...keys: string[]): Promise<void> => {
    await done('claim', '--log', at('log'), '--out', claim, ...chain());
    await done('open', ...(await signedBy(claim, ...keys)), ...chain());
  };
  await open('recovery-0', 'recovery-1');
  expect(await refused('cancel', '--log', at('log'), ...chain())).toContain('masters recover withdraw');

  for (const name of ['a', 'b']) await symphony(['keygen', 'recovery', name, '--out', folder]);
  const successors = ['a', 'b', '2'].flatMap((name) => ['--successor', at(`recovery-${name}/public.json`)]);
  expect(await refused('rotate', ...successors.slice(2), '--out', rotation, ...chain())).toContain('three different');
  expect(await done('rotate', ...successors, '--out', rotation, ...chain())).toMatch(/NEW.*NEW.*as before/s);
  expect(await refused('rotate', ...(await signedBy(rotation, 'recovery-0')), ...chain())).toContain('must sign');
  await done('rotate', ...(await signedBy(rotation, 'recovery-2')), ...chain());
  expect(await refused('rotate', '-f', rotation, ...chain())).toContain('keys have changed');

  await done('withdraw', '--out', withdrawal, ...chain());
  expect(await refused('sign', '-f', withdrawal, '--keys', at('recovery-0'), '--yes')).toContain(
    'none of the recovery keys',
  );
  await done('withdraw', ...(await signedBy(withdrawal, 'recovery-a', 'recovery-2')), ...chain());
  expect(await done('status', ...chain())).toContain('none under way');

  await open('recovery-a', 'recovery-b');
  await advanceTime(devnet.url, 3 * Number(chainOf(genesis).escrowDelaySeconds));
  await done('complete', ...chain());
  await done('finish', '-f', claim, '--out', at('genesis.bin'), '--one-node', ...chain());
  expect(committeeOf(decodeGenesisFile(readFileSync(at('genesis.bin')))).generation).toBe(2n);
  const depositWith = (file: string) =>
    symphony(['account', 'deposit', '1', ...chain()], {
      environment: { SCS_GENESIS: at(file), SCS_WALLET_KEY: actorKey('roastery').seed },
    });
  expect(await depositWith('first.bin')).toMatchObject({
    code: 1,
    err: expect.stringContaining('generation 2, which your genesis file does not know'),
  });
  expect(await depositWith('genesis.bin')).toMatchObject({ code: 0 });
});

test('a seat of another generation or master is refused before it costs the delay', async () => {
  const claim = ['claim', '--log', at('log'), '--out', at('x'), ...chain(), '--replace'];
  expect(await refused(...claim, `1=${at('seat-1.json')}`)).toContain('has not signed for generation 3');
  expect(await refused(...claim, `0=${at('seat-1.json')}`)).toContain('propose --master 0');
});

test('a log that two masters did not certify, another key, another file: each is refused before anything is sent', async () => {
  writeFileSync(at('one-vote'), logOf(50n, [1]));
  expect(await refused('claim', '--log', at('one-vote'), '--out', at('x'), ...chain())).toContain('is not certified');
  writeFileSync(at('rubbish'), 'no log\n');
  expect(await refused('claim', '--log', at('rubbish'), '--out', at('x'), ...chain())).toContain('no block of a log');
  expect(
    await refused('claim', '--log', at('log'), '--out', at('x'), '--replace', `1=${at('recovery-0')}`, ...chain()),
  ).toContain('not the key folder of a master');
  expect(await refused('sign', '-f', at('rubbish'), '--keys', at('recovery-0'))).toContain('is not a recovery file');
  await writeKeyFolder(at('stranger'), {
    public: { kind: 'recovery', name: 'x', publicKey: testKey('x').publicKey, address: testKey('x').address },
    secrets: { 'recovery.key': testKey('x').seed },
  });
  expect(await refused('sign', '-f', at('recovery.json'), '--keys', at('stranger'), '--yes')).toContain(
    'none of the recovery keys',
  );
});
