/** Tests the ways in which files or a chain node could mislead a user during a recovery (N9). */
import { expect, test } from 'vitest';
import { encodeCanonical, fromUtf8, hex, sign } from '@scs/protocol/core';
import { genesisDigest } from '@scs/protocol/governance';
import { recoveryMessage, type RecoveryLink } from '@scs/protocol/log';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { masterKey, testKey } from '@scs/protocol/testing/keys.ts';
import { logOf } from '@scs/protocol/testing/log.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { failureOf, stub } from '../testing/stubs.ts';
import {
  appendCompletedRecovery,
  appendRecovery,
  cancelCall,
  certificateOfLine,
  claimLines,
  newClaim,
  openCall,
  readLink,
  recoveryStatus,
  requireSameStatus,
  signLink,
  statusWithoutChain,
  writeLink,
} from './recovery.ts';

const recovery = [0, 1, 2].map((i) => testKey(`recovery of the test ${i}`));
const genesis = { ...aGenesis(), recoveryKeys: recovery.map((k) => k.publicKey) };
const keys = genesis.masters.map(({ publicKey }) => publicKey);
const linkOf = (round: bigint, height: bigint): RecoveryLink => {
  const claim = { genesis: genesisDigest(genesis), round, generation: 1n, height, stateRoot: 'ab'.repeat(32), keys };
  return {
    claim,
    signatures: [0, 1].map((key) => ({ key, signature: sign(recovery[key]!.seed, recoveryMessage(claim)) })),
    seats: [],
  };
};

test('N9: a claim that another one took the place of, or that was ended, is not the one that the chain completed', () => {
  const status = { round: 2n, generation: 1n, keys, highest: 60n };
  expect(appendCompletedRecovery(genesis, [], linkOf(2n, 60n), status)).toHaveLength(1);
  expect(() => appendCompletedRecovery(genesis, [], linkOf(1n, 40n), status)).toThrow(
    expect.objectContaining({ code: 'RecoveryInvalid' }),
  );
});

test('N9: who signs reads which masters are new, and whether it is their group', () => {
  const link = linkOf(1n, 40n);
  expect(claimLines(genesis, { ...link, signatures: [] })).toEqual([
    `genesis      ${genesisDigest(genesis)}, the one given`,
    'claim        number 1, to generation 1',
    'goes on      above height 40, state abababababababab...; what was decided above is lost',
    ...keys.map((key, i) => `master ${i}     ${key}, as before`),
    'signed by    nobody yet',
  ]);
  const other = claimLines(
    { ...genesis, name: 'other' },
    { ...link, claim: { ...link.claim, keys: keys.with(2, 'cd'.repeat(32)) } },
  );
  expect(other.join('\n')).toMatch(/NOT the one given[^]*cd, NEW; without a seat of its own[^]*recovery keys 0 and 1/);
});

test('N9: two nodes must tell the same of a recovery', () => {
  const status = { round: 2n, generation: 1n, keys, highest: 60n };
  expect(requireSameStatus(status, { ...status, highest: 0n })).toBe(status);
  for (const change of [{ round: 1n }, { generation: 0n }, { keys: keys.toReversed() }])
    expect(() => requireSameStatus(status, { ...status, ...change })).toThrow(
      expect.objectContaining({ code: 'NodesDisagree' }),
    );
});

test('N9: only a higher block of the present generation ends a recovery', () => {
  const head = {
    genesis: genesisDigest(genesis),
    generation: 0n,
    height: 50n,
    stateRoot: 'ab'.repeat(32),
    block: 'cd'.repeat(32),
  };
  const certificate = { head, votes: [] };
  const status = {
    round: 1n,
    generation: 0n,
    keys,
    highest: 40n,
    pending: { generation: 1n, height: 40n, ripensAt: 9n },
  };
  expect(cancelCall(certificate, status).name).toBe('recovery::cancel');
  const { pending: _, ...idle } = status;
  expect(() => cancelCall(certificate, idle)).toThrow('nothing to end');
  expect(() => cancelCall(certificate, { ...status, pending: { ...status.pending, height: 50n } })).toThrow(
    'does not speak against it',
  );
  expect(() => cancelCall(certificate, { ...status, generation: 1n })).toThrow('proves nothing there');
});

const STATUS = { round: 4n, generation: 0n, keys, highest: 40n };
const successor = testKey('successor');
const seat = { master: 1, seed: successor.seed, tlsAuthority: 'new', rewardAddress: successor.address };
const claimAt = (height: bigint, status = STATUS, replaced = [seat]) =>
  newClaim(genesis, status, stub({ height, stateRoot: 'ab'.repeat(32) }), replaced);
const signedBy = (...holders: number[]) =>
  holders.reduce((link, i) => signLink(genesis, link, recovery[i]!.seed), claimAt(40n));

test('a claim takes the next number and generation, and replaces only the named master', () => {
  expect(claimAt(40n)).toMatchObject({
    claim: { round: 5n, generation: 1n, height: 40n, keys: [keys[0], successor.publicKey, keys[2]] },
    signatures: [],
  });
  expect(claimLines(genesis, claimAt(40n))[4]).toContain(`NEW; its rewards go to ${successor.address}`);
  const { chain: _, ...pilot } = genesis;
  expect(claimLines(pilot, claimAt(40n))[4]).toMatch(/, NEW$/);
  for (const others of [keys.with(1, 'cd'.repeat(32)), keys.with(2, successor.publicKey)])
    expect(claimLines(pilot, { ...claimAt(40n), claim: { ...claimAt(40n).claim, keys: others } }).join()).toContain(
      'without a seat',
    );
});

test('each holder signs once, and the file that they pass around opens the recovery', () => {
  const link = readLink(` ${writeLink(signedBy(2, 0, 2, 0))}`, 'file');
  expect(link.signatures.map(({ key }) => key)).toEqual([0, 2]);
  const { name, args } = openCall(genesis, link);
  const [, holders, signatures] = (args as readonly { bcsToBytes: () => Uint8Array }[]).map((one) =>
    hex(one.bcsToBytes()),
  );
  expect([name, holders, signatures]).toEqual([
    'recovery::open',
    '020002',
    `02${link.signatures.map(({ signature }) => `40${signature}`).join('')}`,
  ]);
  expect(appendRecovery(genesis, [], link)).toEqual([link]);
});

const changed = () => ({ ...signedBy(0, 1), claim: claimAt(41n).claim });

test.each<[string, () => unknown]>([
  ['nobody may start below', () => claimAt(39n)],
  ['the genesis file in 0', () => claimAt(40n, { ...STATUS, generation: 1n })],
  ['one key', () => claimAt(40n, STATUS, [{ ...seat, seed: masterKey(0).seed }])],
  ['another genesis', () => signLink(aGenesis(), claimAt(40n), recovery[0]!.seed)],
  ['none of the recovery keys', () => signLink(genesis, claimAt(40n), successor.seed)],
  ['must sign', () => openCall(genesis, signedBy(1))],
  ['must sign', () => openCall(genesis, changed())],
  ['must sign', () => appendRecovery(genesis, [], signedBy(1))],
  ['sign', () => appendRecovery(genesis, [], changed())],
  ['not yet', () => appendCompletedRecovery(genesis, [], linkOf(4n, 40n), STATUS)],
  ['not yet', () => appendCompletedRecovery(genesis, [], signedBy(0, 1), { ...STATUS, generation: 1n })],
  ['holds no claim', () => readLink('', 'file')],
  ['not a recovery file', () => readLink('{', 'file')],
  ['no block', () => certificateOfLine('text', genesis)],
])('a wrong step is refused: %s (%#)', async (why, step) =>
  expect(await failureOf(step)).toMatch(new RegExp(`^RecoveryInvalid: .*${why}`)),
);

test("a log's last line counts only in its own group", () => {
  const last = logOf(World.ready(genesis)).at(-1)!;
  const line = fromUtf8(encodeCanonical(last));
  expect(certificateOfLine(line, genesis)).toEqual(last.certificate);
  expect(() => certificateOfLine(line, aGenesis())).toThrow('not certified');
});

test.each([
  [true, { generation: 3n, height: 70n, ripensAt: 900n }],
  [false, undefined],
])('the status on a chain where a claim is pending: %s', async (isPending, pending) => {
  const views: Record<string, unknown[]> = {
    'recovery::pending()': ['5', isPending, '3', '70', '900'],
    'committee::current()': ['2', ['0xab', '0xcd']],
    'committee::highest()': ['60'],
  };
  expect(await recoveryStatus({ view: async (name, args) => views[`${name}(${args.join()})`]! })).toEqual({
    round: 5n,
    generation: 2n,
    keys: ['ab', 'cd'],
    highest: 60n,
    pending,
  });
});

test('without a chain, the genesis gives the status', () =>
  expect(statusWithoutChain(genesis)).toEqual({ round: 0n, generation: 0n, keys, highest: 0n }));
