/** A Vault's port without a network. A test reads its calls, and can replace any of its answers. */
import { createCipheriv } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { status } from '@grpc/grpc-js';
import { vi } from 'vitest';
import { decodeCanonical, encodeCanonical, fromHex, hex, paddedFileSize, sha256Hex, utf8 } from '@scs/protocol/core';
import {
  consentCommitment,
  decodeSliceRelease,
  encodeSliceInput,
  envelopeAad,
  SignedSliceEvidence,
  snapshotCommitment,
  SUBJECT_ID_LIMIT,
  SubjectSet,
  type LinkedSegment,
  type SliceInput,
  type SliceRelease,
  type SnapshotInput,
  type SnapshotRange,
} from '@scs/protocol/task';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import {
  open,
  RangeChunkSchema,
  sealContext,
  SealedChunkSchema,
  VaultNode,
  type RangeChunk,
  type SealedChunk,
  type SealKeyPair,
} from '@scs/proto';
import type { ExpectedSlice, Snapshot } from '../slice/sealed-input.ts';
import type { VaultPort } from '../slice/vault-link.ts';

/** The segment's key spells its text, which has at most 32 bytes. */
export const segmentOf = (text: string) => ({
  bytes: text.length,
  key: hex(utf8(text.padEnd(32))),
  digest: sha256Hex(utf8(text)),
});

const padded = (parts: readonly Uint8Array[]): Uint8Array =>
  Buffer.concat(parts, paddedFileSize(Buffer.concat(parts).length));

export const sealedSegments = (segments: SnapshotRange['segments']): Uint8Array =>
  padded(
    segments.flatMap(({ key, bytes }) => {
      const cipher = createCipheriv('aes-256-gcm', fromHex(key), new Uint8Array(12));
      return [cipher.update(fromHex(key).subarray(0, bytes)), cipher.final(), cipher.getAuthTag()];
    }),
  );

/** Each range has ten IDs, and the last has all the others too. */
export const rangesOf = (count: number): SnapshotRange[] =>
  Array.from({ length: count }, (_, i) => ({
    from: 10 * i,
    below: i === count - 1 ? SUBJECT_ID_LIMIT : 10 * (i + 1),
    segments: [segmentOf(`range ${i}`)],
  }));

/** Gives an answer that refuses a call, as a Vault does over gRPC. */
export const refusing = (details: string) => (): never => {
  throw Object.assign(new Error(details), { code: status.FAILED_PRECONDITION, details });
};

const { method } = VaultNode;

export class ScriptedVault {
  ranges: readonly SnapshotRange[] = rangesOf(1);
  linked: readonly LinkedSegment[] = [];
  eligible: readonly number[] = [1, 2, 11, 12, 21];
  /** Another attempt has another consent commitment. */
  attempt = 0;
  /** These fields replace those of the input. */
  changes: Partial<SnapshotInput> = {};
  /** The replies to the next claims. Later claims get nothing. */
  deals: { range?: number; sums?: Uint8Array[] }[] = [];
  /** Gives the code that answers a release, by its number from 1 on. */
  verdict: (release: number) => string = () => '';
  readonly releases: { readonly output: SliceRelease; readonly evidence: SignedSliceEvidence }[] = [];
  /** The streams of ranges that were read to their end. */
  drained = 0;
  readonly #slice: ExpectedSlice;
  readonly #sliceKey: string;
  readonly #keys: SealKeyPair;

  readonly port = {
    openSlice: vi.fn<VaultPort['openSlice']>(({ helper }) => {
      const { noiseSeed: _seed, vaultSealKey: _key, ...countable } = this.input;
      return this.send(helper ? { ...countable, kind: 'helper' } : this.input, SubjectSet.of(this.eligible).bytes);
    }),
    readRange: vi.fn<VaultPort['readRange']>(({ range = 0 }) => this.#stream(range)),
    readSubjects: vi.fn<VaultPort['readSubjects']>(() => {
      const { envelope, vault } = this.#slice;
      return this.send({ kind: 'records', envelope, vault, fileBytes: 7 }, utf8('records'));
    }),
    claimRange: vi.fn<VaultPort['claimRange']>(async () => create(method.claimRange.output, this.deals.shift())),
    handInSum: vi.fn<VaultPort['handInSum']>(async () => create(method.handInSum.output)),
    release: vi.fn<VaultPort['release']>(async (request) => {
      const { enc, sealedOutput: ciphertext, evidence } = create(method.release.input, request);
      const aad = envelopeAad(this.#slice.envelope);
      const output = decodeSliceRelease(await open(this.#keys.privateKey, 'slice-release', { enc, ciphertext }, aad));
      this.releases.push({ output, evidence: SignedSliceEvidence.parse(decodeCanonical(evidence)) });
      return create(method.release.output, { code: this.verdict(this.releases.length) });
    }),
    signRowUrls: vi.fn<VaultPort['signRowUrls']>(),
    bindJoin: vi.fn<VaultPort['bindJoin']>(),
    reportWork: vi.fn<VaultPort['reportWork']>(async () => create(method.reportWork.output)),
    reportIncident: vi.fn<VaultPort['reportIncident']>(async () => create(method.reportIncident.output)),
    close: vi.fn<VaultPort['close']>(),
  };

  constructor(slice: ExpectedSlice, sliceKey: string, keys: SealKeyPair) {
    this.#slice = slice;
    this.#sliceKey = sliceKey;
    this.#keys = keys;
  }

  get snapshot(): Snapshot {
    const { ranges, linked } = this;
    const nonce = digestOf('snapshot');
    return { commitment: snapshotCommitment(nonce, ranges, linked), nonce, ranges, linked };
  }

  get input(): SnapshotInput {
    const { envelope, vault, plan } = this.#slice;
    const { linked, ...snapshot } = this.snapshot;
    const eligible = SubjectSet.of(this.eligible);
    const receipt = hex(encodeCanonical({ list: eligible.digest() }));
    const nonce = digestOf(`attempt ${this.attempt}`);
    return {
      kind: 'snapshot',
      envelope,
      vault,
      plan,
      noiseSeed: digestOf('noise'),
      snapshot: { ...snapshot, ...(linked.length > 0 && { linked }) },
      consent: { commitment: consentCommitment(nonce, receipt), nonce, receipt },
      fileBytes: eligible.bytes.length,
      vaultSealKey: this.#keys.publicKey,
      ...this.changes,
    };
  }

  send(input: SliceInput, file?: Uint8Array): AsyncIterable<SealedChunk> {
    return this.seal([encodeSliceInput(input), ...(file ? [padded([file])] : [])]);
  }

  async *seal(chunks: readonly Uint8Array[]): AsyncIterable<SealedChunk> {
    const context = await sealContext(this.#sliceKey, 'slice-input');
    for (const chunk of chunks) {
      const ciphertext = await context.seal(chunk, envelopeAad(this.#slice.envelope));
      yield create(SealedChunkSchema, { enc: context.enc, ciphertext });
    }
  }

  /** The chunks end within the first segment, within the second, and just before the end. */
  async *#stream(range: number): AsyncIterable<RangeChunk> {
    const bytes = sealedSegments(this.ranges[range]?.segments ?? [this.linked[range - this.ranges.length]!]);
    const cuts = [0, 5, 30, bytes.length - 1];
    for (const [i, cut] of cuts.entries()) yield create(RangeChunkSchema, { bytes: bytes.subarray(cut, cuts[i + 1]) });
    this.drained++;
  }
}
