/**
 * Fuzzes every parser of peer messages and archive files with garbage and with mutated valid input
 * (rules N1, N7, E2, X1). Each must return a value or throw an error that its callers expect.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { fromBinary, ScalarType, toBinary, create, type DescMessage } from '@bufbuild/protobuf';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import * as z from 'zod';
import {
  certificateFault,
  decideMessage,
  decodeEntries,
  encodeEntries,
  fromHex,
  hex,
  isPartOf,
  sign,
  utf8,
  type Certificate,
} from '@scs/protocol/core';
import {
  blockDigest,
  committeeOf,
  decodeBlock,
  decodeCommand,
  encodeBlock,
  encodeCommand,
  encodeSuccession,
  headOf,
  type Block,
} from '@scs/protocol/log';
import { blobDigest, mailboxOf } from '@scs/protocol/task';
import {
  certificateFromWire,
  CertificateSchema,
  certificateToWire,
  longerSuccession,
  PartReplySchema,
  Peers,
  SignRequestSchema,
} from '@scs/proto';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { digestOf, masterKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { Blobs } from './api/blobs.ts';
import { deletedTasksOf, isPrefix, partFromWire, proposalFromWire } from './api/peers.ts';
import { CallError } from './api/call-error.ts';
import { ArchiveError, packFile, unpackFile } from './log/archive/archive-file.ts';
import { openDisk } from './log/storage/sqlite-disk.ts';
import { SimulatedMasters } from './log/testing/simulated-masters.ts';
import { registerAddress } from './log/testing/simulated-register.ts';
import { TaskIndex } from './task-index.ts';

const genesis = aGenesis();
const group = World.ready().genesisDigest;
const committee = committeeOf(genesis);
const block: Block = { height: 1n, generation: 0n, parent: group, time: 1, proposer: 0, commands: [] };
const certificate = ((): Certificate => {
  const head = headOf(block, group, digestOf('state'));
  return {
    head,
    votes: [0, 2].map((master) => ({ master, signature: sign(masterKey(master).seed, decideMessage(head)) })),
  };
})();
const task = aTask().named('bent');
const dispatched = ((): World => {
  const world = World.ready();
  world.submit(task.signed(world.genesis));
  world.answer(task.uid);
  world.ready(task.uid);
  world.release(task.uid);
  world.aggregatorReady(task.uid);
  return world;
})();
const blobs = (): Blobs => {
  const disk = openDisk({ file: ':memory:', genesis: group, master: 0 });
  return new Blobs(disk, new TaskIndex({ state: () => dispatched.state, onDecided: () => () => {} }), [], silent);
};
const mailbox = mailboxOf(dispatched.task(task.uid));
const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
const wireCertificate = toBinary(CertificateSchema, create(CertificateSchema, certificateToWire(certificate)));
const packed = await packFile(group, [{ height: 1n, bytes: encodeBlock(block), certificate }]);
const SEALED = utf8('sealed');
const masters = new SimulatedMasters(1);
masters.start(0);
afterAll(() => masters.close());
const master = () => masters.log(0)!;

interface Reader {
  readonly name: string;
  /** The fields of the service Peers that it reads. It is empty for nested bytes and files. */
  readonly fields: readonly string[];
  /** A valid input, with as many parts as `read` takes. */
  readonly right: readonly Uint8Array[];
  readonly read: (...parts: readonly Uint8Array[]) => unknown;
  /** The errors that its callers expect. If this is empty, it must never throw. */
  readonly refusals: readonly (abstract new (...args: never[]) => unknown)[];
}
const none = new Uint8Array();
const CANONICAL = [RangeError, SyntaxError, z.ZodError] as const;
const readers: readonly Reader[] = [
  {
    name: 'a block to be signed',
    fields: ['SignRequest.parent', 'SignRequest.digest', 'SignRequest.signature', 'SignRequest.block'],
    right: [fromHex(group), fromHex(blockDigest(block)), new Uint8Array(64), encodeBlock(block)],
    read: (parent = none, digest = none, signature = none, bytes = none) => {
      const request = create(SignRequestSchema, { height: 1n, parent, digest, expires: 30n, signature, block: bytes });
      return master().sign(1, proposalFromWire(request, { register: registerAddress, genesis: group }));
    },
    refusals: [],
  },
  {
    name: 'commands that wait elsewhere',
    fields: ['BringRequest.commands'],
    right: [encodeCommand(task.signed(genesis))],
    read: (bytes = none) => master().bring(1, [bytes]),
    refusals: [],
  },
  {
    name: 'a part of a state',
    fields: ['PartReply.left', 'PartReply.right', 'PartReply.entries'],
    right: [none, none, encodeEntries([['task/one', SEALED]])],
    read: (left = none, right = none, entries = none) => {
      const part = partFromWire(create(PartReplySchema, { left, right, entries }));
      return isPartOf(group, '', part);
    },
    refusals: [Error],
  },
  {
    name: 'what a master is asked for by name',
    fields: ['BodyRequest.digest', 'PartRequest.prefix'],
    right: [fromHex(group), utf8('01')],
    read: (digest = none, prefix = none) => [master().body(hex(digest)), isPrefix(latin1(prefix))],
    refusals: [],
  },
  {
    name: 'a block',
    fields: ['HistoryBlock.block', 'BodyReply.block'],
    right: [encodeBlock(block)],
    read: (bytes = none) => blockDigest(decodeBlock(bytes)),
    refusals: CANONICAL,
  },
  {
    name: 'a command',
    fields: [],
    right: [encodeCommand(task.signed(genesis))],
    read: (bytes = none) => decodeCommand(bytes),
    refusals: CANONICAL,
  },
  {
    name: 'entries of the state',
    fields: [],
    right: [encodeEntries([['task/one', SEALED]])],
    read: (bytes = none) => decodeEntries(bytes),
    refusals: [Error],
  },
  {
    name: 'the parts of a certificate',
    fields: ['Head.genesis', 'Head.state_root', 'Head.block', 'Vote.signature'],
    right: [group, certificate.head.stateRoot, certificate.head.block, certificate.votes[0]!.signature].map((digits) =>
      Buffer.from(digits, 'hex'),
    ),
    read: (genesisDigest = none, stateRoot = none, digest = none, signature = none) => {
      const { generation, height } = certificate.head;
      const head = { genesis: genesisDigest, generation, height, stateRoot, block: digest };
      const votes = [
        { master: 0, signature },
        { master: 2, signature },
      ];
      const told = certificateFromWire(create(CertificateSchema, { head, votes }));
      return told && certificateFault(told, group, committee);
    },
    refusals: [],
  },
  {
    name: 'a certificate as a whole',
    fields: [],
    right: [wireCertificate],
    read: (bytes = none) => {
      const told = certificateFromWire(fromBinary(CertificateSchema, bytes));
      return told && certificateFault(told, group, committee);
    },
    refusals: [Error], // protobuf's own, which gRPC answers
  },
  {
    name: 'a blob to be kept, and one that was asked for',
    fields: ['PutBlobRequest.task', 'PutBlobRequest.name', 'PutBlobRequest.blob', 'GetBlobReply.blob'],
    right: [utf8(task.uid), utf8(`slice/${vaultNames[0]}/${mailbox}`), SEALED],
    read: (uid = none, name = none, blob = none) => blobs().take(latin1(uid), latin1(name), blob),
    refusals: [CallError],
  },
  {
    name: 'the name of a blob that a peer wants',
    fields: ['GetBlobRequest.task', 'GetBlobRequest.name'],
    right: [utf8(task.uid), utf8(`result/${blobDigest(SEALED)}`)],
    read: (uid = none, name = none) => blobs().local(latin1(uid), latin1(name)),
    refusals: [],
  },
  {
    name: 'the name of a Task that may be deleted',
    fields: ['TaskName.name'],
    right: [utf8('bent')],
    read: (name = none) => {
      const tasks = [{ name: latin1(name), namespace: 'roastery', uid: task.uid }];
      return deletedTasksOf(() => Promise.resolve([]))({ tasks }, 1);
    },
    refusals: [CallError],
  },
  {
    name: 'the links of a succession',
    fields: [],
    right: [encodeSuccession([])],
    read: (bytes = none) => longerSuccession(genesis, bytes),
    refusals: [],
  },
  {
    name: 'a file of the archive',
    fields: [],
    right: [packed.content],
    read: (bytes = none) => unpackFile(group, packed.range.name, bytes),
    refusals: [ArchiveError],
  },
  {
    name: 'a file of the archive, packed by somebody who can pack',
    fields: [],
    right: [gunzipSync(packed.content)],
    read: (bytes = none) => unpackFile(group, packed.range.name, gzipSync(bytes)),
    refusals: [ArchiveError],
  },
];
/** Fields that are only measured, compared or logged. */
const UNREAD = [
  'DeletedTasksReply.uids',
  'TaskName.namespace',
  'TaskName.uid',
  'LastReply.condition',
  'PeerLink.state',
  'PutBlobReply.digest',
  'SignReply.signature',
  'SignReply.code',
  'SignReply.message',
];
/** `forgetting/forgetting.test.ts` bends these, because it takes a group that has forgotten. */
const BENT_ELSEWHERE = ['FoldReply.part'];

const fieldsOf = (message: DescMessage): readonly string[] =>
  message.fields.flatMap((field) => {
    if (field.message) return fieldsOf(field.message);
    return field.scalar === ScalarType.BYTES || field.scalar === ScalarType.STRING
      ? [`${message.name}.${field.name}`]
      : [];
  });
test('the table holds each field of bytes or text that a peer sends', () => {
  const sent = Peers.methods.flatMap(({ input, output }) => [input, output]);
  const fields = new Set(sent.flatMap(fieldsOf));
  expect([...readers.flatMap((reader) => reader.fields), ...UNREAD, ...BENT_ELSEWHERE].toSorted()).toEqual(
    [...fields].toSorted(),
  );
});

/** Mutates bytes by changing, cutting, adding, repeating or replacing them. */
const bent = (right: Uint8Array): fc.Arbitrary<Uint8Array> => {
  const place = fc.nat({ max: Math.max(0, right.length - 1) });
  const some = fc.uint8Array({ maxLength: 40 });
  return fc.oneof(
    fc.tuple(place, fc.integer({ min: 0, max: 255 })).map(([at, byte]) => right.map((b, i) => (i === at ? byte : b))),
    place.map((at) => right.slice(0, at)),
    fc.tuple(place, some).map(([at, more]) => Buffer.concat([right.subarray(0, at), more, right.subarray(at)])),
    fc
      .tuple(place, place)
      .map(([a, b]) => Buffer.concat([right.subarray(0, Math.max(a, b)), right.subarray(Math.min(a, b))])),
    fc.uint8Array({ maxLength: 400 }),
    fc.constantFrom(utf8('['.repeat(200_000)), utf8('{"a":'.repeat(50_000)), new Uint8Array(1_000_000)),
  );
};
const kept = (right: readonly Uint8Array[]): fc.Arbitrary<readonly Uint8Array[]> =>
  fc.tuple(
    ...right.map((part) => fc.oneof({ weight: 1, arbitrary: fc.constant(part) }, { weight: 2, arbitrary: bent(part) })),
  );

test.each(readers)('$name: read where it is right', async ({ right, read }) => {
  await expect((async () => read(...right))()).resolves.not.toThrow();
});
if (LONG_RUN)
  test.each(readers)(
    '$name: bent, it is refused as its callers expect, or is something else that is right',
    ({ right, read, refusals }) =>
      fc.assert(
        fc.property(kept(right), async (parts) => {
          try {
            await read(...parts);
          } catch (error) {
            if (!refusals.some((kind) => error instanceof kind)) throw error;
          }
        }),
        { numRuns: 300, seed: 4 },
      ),
  );
