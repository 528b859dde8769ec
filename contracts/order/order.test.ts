/** Tests that the Move register accepts the first twice-signed block at each height (rule N2). */
import { Account, Ed25519PrivateKey } from '@aptos-labs/ts-sdk';
import { genesisDigest } from '@scs/protocol/governance';
import { anchorMessage, type AnchorKind, type AnchorStatement } from '@scs/protocol/log';
import { decideMessage, encodeHead, fromHex, hex, MerkleMap, sign, utf8 } from '@scs/protocol/core';
import { committeeKey, encodeCommittee } from '@scs/protocol/economy';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { digestOf, masterKey, testKey } from '@scs/protocol/testing/keys.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { call, fundedAccount, startDevnet, type TestDevnet } from '../devnet/testing/devnet.ts';
import { contractGenesisOf, publishCode } from '../initialize.ts';
import { PLACEHOLDER_ADDRESS } from '../packages.ts';
import { publishOnce, publishRegister, publishScs } from '../publish.ts';
import { setUp } from '../set-up.ts';
import released from '../testing/order-release-6.json' with { type: 'json' };

const genesis = aGenesis();
const digest = genesisDigest(genesis);
const publisher = Account.fromPrivateKey({
  privateKey: new Ed25519PrivateKey(`0x${testKey('publisher').seed}`, false),
});
const register: string = publisher.accountAddress.toStringLong();
let devnet: TestDevnet;
beforeAll(async () => {
  devnet = await startDevnet();
  await setUp({ chainUrl: `${devnet.url}/v1`, genesis, publisherKey: testKey('publisher').seed, devnet: true });
});
afterAll(() => devnet.stop());

const masters = [0, 1, 2].map(masterKey);
const block = (height: number, variant = ''): string =>
  height === 0 ? digest : digestOf(`block ${height} ${variant}`);
const chainSeconds = async (): Promise<bigint> =>
  BigInt((await devnet.aptos.getLedgerInfo()).ledger_timestamp) / 1_000_000n;
type Arguments = (number | bigint | Uint8Array | Uint8Array[])[];
const send = async (name: string, functionArguments: Arguments, at: string = register): Promise<string> => {
  const data = { function: `${at as `0x${string}`}::order::${name}` as const, functionArguments };
  const { success, vm_status: status } = await call(devnet.aptos, publisher, data);
  return success ? 'taken' : (/E_\w+/.exec(status)?.[0] ?? status);
};
interface Offer extends Partial<AnchorStatement> {
  readonly kind?: AnchorKind;
  readonly by?: readonly number[];
  readonly keys?: readonly { readonly seed: string }[];
}
/** Signs what is offered, or something else where `signed` says so. */
const offer = async (
  { kind = 'anchor', by = [0, 2], keys = masters, ...rest }: Offer,
  signed: Offer = {},
): Promise<string> => {
  const height = rest.height ?? 1n;
  const expires = (await chainSeconds()) + 30n;
  const parent = block(Number(height) - 1);
  const statement = {
    register,
    genesis: digest,
    generation: 0n,
    height,
    parent,
    block: block(Number(height)),
    expires,
    ...rest,
  };
  const message = anchorMessage(signed.kind ?? kind, { ...statement, ...signed });
  const signatures = by.map((i) => fromHex(sign(keys[i]!.seed, message)));
  const { parent: below, block: next } = statement;
  return kind === 'begin'
    ? send('begin', [height, fromHex(next), Uint8Array.from(by), signatures], statement.register)
    : send(
        'anchor',
        [height, fromHex(below), fromHex(next), statement.expires, Uint8Array.from(by), signatures],
        statement.register,
      );
};
const head = async (at = register): Promise<unknown> => {
  const payload = { function: `${at as `0x${string}`}::order::head` as const, functionArguments: [] };
  const [heads] = await devnet.aptos.view<[{ height: string; block: string }[]]>({ payload });
  return heads[0] && { height: heads[0].height, block: heads[0].block.slice(2) };
};

test('a new group begins at its genesis, once', async () => {
  expect(await head()).toEqual({ height: '0', block: digest });
  expect(await send('start', [])).toBe('E_BEGUN');
  expect(await offer({ kind: 'begin', height: 7n, parent: '', expires: 0n })).toBe('E_BEGUN');
});

test('a block that two masters signed is taken; what differs from it in one thing is not', async () => {
  const old = (await chainSeconds()) - 5n;
  const signedWith = (signatures: Uint8Array[]) =>
    send('anchor', [1n, fromHex(block(0)), fromHex(block(1)), old + 3600n, Uint8Array.of(0, 2), signatures]);
  expect({
    'one signature': await offer({ by: [1] }),
    'a fourth master': await offer({ by: [0, 3], keys: [...masters, masterKey(3)] }),
    'signers without signatures': await signedWith([]),
    'short signatures': await signedWith([new Uint8Array(63), new Uint8Array(63)]),
    'one master twice': await offer({ by: [1, 1] }),
    'in descending order': await offer({ by: [2, 0] }),
    'signed for another register': await offer({}, { register: testKey('other').address }),
    'signed for another genesis': await offer({}, { genesis: digestOf('another') }),
    'signed for another generation': await offer({}, { generation: 1n }),
    'signed for another block': await offer({}, { block: block(1, 'other') }),
    'signed to begin an order': await offer({}, { kind: 'begin' }),
    'too late': await offer({ expires: old }),
    'on another parent': await offer({ parent: digestOf('another') }),
    'one is missing below': await offer({ height: 2n }),
  }).toEqual({
    'one signature': 'E_TOO_FEW_SIGNATURES',
    'a fourth master': 'E_BAD_SIGNATURE',
    'signers without signatures': 'E_BAD_SIGNATURE',
    'short signatures': 'E_BAD_SIGNATURE',
    'one master twice': 'E_BAD_SIGNATURE',
    'in descending order': 'E_BAD_SIGNATURE',
    'signed for another register': 'E_BAD_SIGNATURE',
    'signed for another genesis': 'E_BAD_SIGNATURE',
    'signed for another generation': 'E_BAD_SIGNATURE',
    'signed for another block': 'E_BAD_SIGNATURE',
    'signed to begin an order': 'E_BAD_SIGNATURE',
    'too late': 'E_EXPIRED',
    'on another parent': 'E_OTHER_PARENT',
    'one is missing below': 'E_NOT_NEXT',
  });
  expect(await offer({})).toBe('taken');
  expect(await offer({ block: block(1, 'other'), by: [1, 2] })).toBe('E_NOT_NEXT');
  expect(await offer({ height: 2n, by: [0, 1, 2] })).toBe('taken');
  expect(await head()).toEqual({ height: '2', block: block(2) });
});

test('P5: after a replacement two of the new masters anchor the next block on the same head', async () => {
  const next = [masterKey(0), testKey('new master 1'), masterKey(2)];
  const leaf = encodeCommittee({ generation: 1n, keys: next.map((key) => key.publicKey) });
  const map = MerkleMap.empty.set(committeeKey(1n), leaf).set('task/x', utf8('x'));
  const last = { genesis: digest, generation: 0n, height: 2n, stateRoot: hex(map.root()), block: block(2) };
  const votes = [0, 2].map((i) => fromHex(sign(masterKey(i).seed, decideMessage(last))));
  const siblings = [...map.prove(committeeKey(1n))!.siblings];
  const advance = {
    function: `${register as `0x${string}`}::committee::advance` as const,
    functionArguments: [encodeHead(last), Uint8Array.of(0, 2), votes, leaf, siblings],
  };
  expect(await call(devnet.aptos, publisher, advance)).toMatchObject({ success: true });
  expect(await offer({ height: 3n, by: [0, 1] })).toBe('E_BAD_SIGNATURE');
  expect(await offer({ height: 3n, generation: 1n, by: [0, 1] })).toBe('E_BAD_SIGNATURE');
  expect(await offer({ height: 3n, generation: 1n, by: [0, 1], keys: next })).toBe('taken');
});

test('N9: a group that ran without a register begins at a certified block, by two signatures and once', async () => {
  const other = await fundedAccount(devnet.aptos);
  await publishRegister({ aptos: devnet.aptos, publisher: other, contract: register });
  const at = other.accountAddress.toStringLong();
  const keys = [masterKey(0), testKey('new master 1'), masterKey(2)];
  const begin = { kind: 'begin', register: at, generation: 1n, height: 2n, parent: '', expires: 0n, keys } as const;
  expect(await send('start', [], at)).toBe('E_NOT_NEW');
  expect(await offer({ ...begin, kind: 'anchor', height: 3n, parent: block(2) })).toBe('E_NOT_BEGUN');
  expect(await offer({ ...begin, by: [0] })).toBe('E_TOO_FEW_SIGNATURES');
  expect(await offer(begin)).toBe('taken');
  expect(await offer(begin)).toBe('E_BEGUN');
  expect(
    await offer({ ...begin, kind: 'anchor', height: 3n, parent: block(2), expires: (await chainSeconds()) + 30n }),
  ).toBe('taken');
});

test('only its publisher makes the register, and a second call keeps the head', async () => {
  const other = await fundedAccount(devnet.aptos);
  const at = other.accountAddress.toStringLong();
  await publishOnce({ aptos: devnet.aptos, publisher: other }, 'order', { scs: register, scs_order: at });
  expect(await head(at)).toBeUndefined();
  expect(await send('initialize', [], at)).toBe('E_NOT_PUBLISHER');
  expect(await offer({ register: at })).toBe('E_NOT_BEGUN');
  const before = await head();
  expect(await send('initialize', [])).toBe('taken');
  expect(await head()).toEqual(before);
});

test("release 6's register passes as our code, begins its order, and takes a block", async () => {
  const { aptos } = devnet;
  const owner = { aptos, publisher: await fundedAccount(aptos) };
  const at = owner.publisher.accountAddress.toStringLong();
  const placed = (text: string): string => text.replaceAll(PLACEHOLDER_ADDRESS.slice(2), at.slice(2));
  await publishOnce(owner, 'scs', { scs: at });
  await publishCode(aptos, owner.publisher, {
    metadataBytes: placed(released.metadata),
    moduleBytecode: [placed(released.bytecode)],
  });
  expect(await publishScs({ ...owner, genesis: contractGenesisOf(genesis) })).not.toHaveProperty('published');
  expect(await offer({ register: at })).toBe('taken');
  await expect(publishRegister({ ...owner, contract: register })).rejects.toThrow('of another build');
});
