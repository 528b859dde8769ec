/**
 * A Vault's gRPC service for tests. It seals a fake snapshot, checks and stores a slice's output,
 * and submits the release to the masters.
 */
import { createCipheriv, randomBytes } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { Server, status, type handleServerStreamingCall, type handleUnaryCall } from '@grpc/grpc-js';
import {
  decodeCanonical,
  encodeCanonical,
  hex,
  paddedFileSize,
  sha256Hex,
  signStatement,
  utf8,
  verifyStatement,
} from '@scs/protocol/core';
import {
  audienceCommitment,
  consentCommitment,
  decodeSliceRelease,
  encodeSliceInput,
  envelopeAad,
  outputCommitment,
  runningReview,
  SignedSliceEvidence,
  sliceEvidenceDigest,
  snapshotCommitment,
  SUBJECT_ID_LIMIT,
  SubjectSet,
  type SliceInput,
  type SliceOutput,
  type SnapshotInput,
} from '@scs/protocol/task';
import { digestOf, vaultKey } from '@scs/protocol/testing/keys.ts';
import {
  BindJoinReplySchema,
  generateSealKey,
  open,
  RangeChunkSchema,
  ReleaseReplySchema,
  sealContext,
  SealedChunkSchema,
  serviceDefinition,
  SignRowUrlsReplySchema,
  VaultNode,
  type BindJoinReply,
  type BindJoinRequest,
  type OpenSliceRequest,
  type RangeChunk,
  type ReadRangeRequest,
  type ReadSubjectsRequest,
  type ReleaseRequest,
  type SealedChunk,
  type SealKeyPair,
  type SignRowUrlsReply,
  type SignRowUrlsRequest,
} from '@scs/proto';
import { listen, unary } from '@scs/proto/testing/group.ts';
import { enterpriseOf, type ListeningVault, type Parties } from '@scs/proto/testing/parties.ts';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';

const CHUNK = 7_000;
const chunksOf = (bytes: Uint8Array): Uint8Array[] => {
  const padded = Buffer.concat([bytes], paddedFileSize(bytes.length));
  return Array.from({ length: Math.ceil(padded.length / CHUNK) }, (_, i) =>
    padded.subarray(i * CHUNK, (i + 1) * CHUNK),
  );
};

export class FakeVault implements ListeningVault, Disposable {
  readonly vault: string;
  readonly masters: WorldMasters;
  address = '';
  /** The snapshot's content. Changing it gives a different snapshot, with different noise. */
  snapshot = 'first snapshot';
  /** A real segment to send in place of the fake text, and the subjects of its one range. */
  files: { readonly snapshot: Uint8Array; readonly eligible: readonly number[] } | undefined;
  /** The number of subjects who have revoked. They are the last of the list. */
  revoked = 0;
  /** Alters the sealed segment before it is sent. */
  alterSegment: (sealed: Uint8Array) => Uint8Array = (sealed) => sealed;
  /** Replies for the next releases, which then store nothing. ConsentChanged revokes a subject. */
  readonly replies: { code: string; message?: string }[] = [];
  /** The number of OpenSlice calls that first fail with UNAVAILABLE. */
  unavailable = 0;
  /** If set, every OpenSlice is refused with this "Code: sentence". */
  refusal: string | undefined;
  /** Alters the input before it is sent. */
  alter: (input: SliceInput) => SliceInput = (input) => input;
  /** If true, the Vault replies "released" without submitting the release to the masters. */
  silent = false;
  /** The audience of the last release, in hex. */
  audience: string | undefined;
  features: string | undefined;
  stored: { readonly output: SliceOutput; readonly evidence: SignedSliceEvidence } | undefined;
  joinerMeasurements: string[] | undefined;
  /** The first binding of a join, which is the only one that it accepts. */
  binding: string | undefined;
  readonly opened: string[] = [];
  /** For each OpenSlice, whether it asked for a hold. */
  readonly holds: boolean[] = [];
  /** Gives a join's part its URL in this Vault's bucket, if it has one. */
  signUrl: ((method: 'PUT' | 'GET', key: string) => string | Promise<string>) | undefined;
  /** The number of times that the range was read. */
  reads = 0;
  readonly #key = randomBytes(32);
  #seal: SealKeyPair | undefined;
  readonly #server = new Server();

  constructor(vault: string, masters: WorldMasters) {
    this.vault = vault;
    this.masters = masters;
  }

  get noiseSeed(): string {
    return digestOf(`noise ${this.vault} ${this.snapshot} ${this.revoked}`);
  }
  get #segment(): Uint8Array {
    return this.files?.snapshot ?? utf8(`snapshot of ${this.vault}: ${this.snapshot} `.repeat(500));
  }
  get #eligible(): SubjectSet {
    const all = this.files?.eligible ?? Array.from({ length: 10 }, (_, i) => i + 1);
    return SubjectSet.of(all.slice(0, all.length - this.revoked));
  }
  get #described(): Required<Omit<SnapshotInput['snapshot'], 'linked'>> {
    const segment = { bytes: this.#segment.length, key: hex(this.#key), digest: sha256Hex(this.#segment) };
    const ranges = [{ from: 0, below: SUBJECT_ID_LIMIT, segments: [segment] }];
    const nonce = digestOf(`nonce ${this.snapshot}`);
    return { commitment: snapshotCommitment(nonce, ranges), nonce, ranges };
  }

  async #input(task: string, held = ''): Promise<SliceInput> {
    const record = this.masters.world.task(task);
    const envelope = record.envelope!;
    if (this.stored && record.state !== 'challenged' && record.plan!.kind !== 'join')
      return { kind: 'stored', envelope, vault: this.vault, ...this.stored };
    this.#seal ??= await generateSealKey();
    const { commitment, nonce, ranges } = this.#described;
    const receipt = hex(encodeCanonical({ list: this.#eligible.digest() }));
    return {
      kind: 'snapshot',
      envelope,
      vault: this.vault,
      plan: record.plan!,
      noiseSeed: this.noiseSeed,
      snapshot: { commitment, nonce, ...(held !== commitment && { ranges }) },
      consent: { commitment: consentCommitment(nonce, receipt), nonce, receipt },
      fileBytes: this.#eligible.bytes.length,
      vaultSealKey: this.#seal.publicKey,
      ...(this.joinerMeasurements && { joinerMeasurements: this.joinerMeasurements }),
      ...(record.plan!.kind === 'join' && { bindsJoin: true }),
      ...(this.stored && { released: this.stored.evidence }),
    };
  }

  async #sealed(sealKey: string, input: SliceInput, file: Uint8Array): Promise<SealedChunk[]> {
    const context = await sealContext(sealKey, 'slice-input');
    const plain = [encodeSliceInput(this.alter(input)), ...(input.kind === 'stored' ? [] : chunksOf(file))];
    const chunks: SealedChunk[] = [];
    for (const [i, bytes] of plain.entries()) {
      const ciphertext = await context.seal(bytes, envelopeAad(input.envelope));
      chunks.push(create(SealedChunkSchema, { enc: context.enc, ciphertext, last: i === plain.length - 1 }));
    }
    return chunks;
  }

  readonly #openSlice: handleServerStreamingCall<OpenSliceRequest, SealedChunk> = (call) => {
    const { task, sealKey, held, hold } = call.request;
    this.opened.push(sealKey);
    this.holds.push(hold);
    if (this.unavailable-- > 0) return void call.emit('error', { code: status.UNAVAILABLE, details: 'starting' });
    const record = this.masters.world.task(task);
    const part = runningReview(record, this.vault) ?? record.parts.find(({ vault }) => vault === this.vault);
    const details = this.refusal ?? (part?.enclave?.sealKey === sealKey ? undefined : 'EnclaveMissing: not yet');
    if (details !== undefined) return void call.emit('error', { code: status.FAILED_PRECONDITION, details });
    const answer = async (): Promise<void> => {
      for (const chunk of await this.#sealed(sealKey, await this.#input(task, held), this.#eligible.bytes))
        call.write(chunk);
      call.end();
    };
    void answer();
  };

  readonly #readRange: handleServerStreamingCall<ReadRangeRequest, RangeChunk> = (call) => {
    if (call.request.snapshot !== this.#described.commitment)
      return void call.emit('error', { code: status.FAILED_PRECONDITION, details: 'SnapshotReplaced: restored' });
    this.reads++;
    const cipher = createCipheriv('aes-256-gcm', this.#key, new Uint8Array(12));
    const sealed = Buffer.concat([cipher.update(this.#segment), cipher.final(), cipher.getAuthTag()]);
    for (const bytes of chunksOf(this.alterSegment(sealed))) call.write(create(RangeChunkSchema, { bytes }));
    call.end();
  };

  readonly #readSubjects: handleServerStreamingCall<ReadSubjectsRequest, SealedChunk> = (call) => {
    const { task, sealKey, subjects } = call.request;
    const file = this.files?.snapshot ?? utf8(`records of ${subjects.join()}`);
    const header = { envelope: this.masters.world.task(task).envelope!, vault: this.vault, fileBytes: file.length };
    const answer = async (): Promise<void> => {
      for (const chunk of await this.#sealed(sealKey, { kind: 'records', ...header }, file)) call.write(chunk);
      call.end();
    };
    void answer();
  };

  readonly #signRowUrls: handleUnaryCall<SignRowUrlsRequest, SignRowUrlsReply> = ({ request }, reply) => {
    const { signUrl } = this;
    if (!signUrl) return reply({ code: status.FAILED_PRECONDITION, details: 'NoBucket: this Vault has none' });
    const keys = Array.from({ length: request.parts }, (_, part) => `${this.vault}/${request.mailbox}/${part}`);
    const signed = (method: 'PUT' | 'GET') => Promise.all(keys.map(async (key) => signUrl(method, key)));
    const answer = async (): Promise<void> =>
      reply(null, create(SignRowUrlsReplySchema, { putUrls: await signed('PUT'), getUrls: await signed('GET') }));
    void answer();
  };

  readonly #bindJoin: handleUnaryCall<BindJoinRequest, BindJoinReply> = ({ request }, reply) =>
    (this.binding ??= request.binding) === request.binding
      ? reply(null, create(BindJoinReplySchema))
      : reply({ code: status.FAILED_PRECONDITION, details: 'JoinChanged: these are other rows' });

  async #accept(request: ReleaseRequest): Promise<{ height?: bigint; code?: string; message?: string }> {
    const record = this.masters.world.task(request.task);
    const sealed = { enc: request.enc, ciphertext: request.sealedOutput };
    const opened = decodeSliceRelease(
      await open(this.#seal!.privateKey, 'slice-release', sealed, envelopeAad(record.envelope!)),
    );
    const { audience, ...output } = opened;
    const signed = SignedSliceEvidence.parse(decodeCanonical(request.evidence));
    const { evidence, signature } = signed;
    const { genesisDigest } = this.masters.world;
    if (!verifyStatement(evidence.signKey, 'slice.evidence', genesisDigest, evidence, signature))
      return { code: 'EvidenceInvalid' };
    if ((audience && audienceCommitment(audience)) !== evidence.audienceCommitment) return { code: 'EvidenceInvalid' };
    this.audience = audience?.bitmap;
    this.features = audience?.features;
    const input = (await this.#input(request.task)) as SnapshotInput;
    if (evidence.outputCommitment !== outputCommitment(output)) return { code: 'EvidenceInvalid' };
    if (evidence.snapshotCommitment !== input.snapshot.commitment) return { code: 'ConsentChanged' };
    const refusal = this.replies.shift();
    if (refusal) {
      if (refusal.code === 'ConsentChanged') this.revoked++;
      return refusal;
    }
    this.stored = { output, evidence: signed };
    if (!this.silent) this.release(request.task);
    return { height: this.masters.world.height };
  }

  /** Submits the release of the stored output to the masters. */
  release(task: string): void {
    const { evidence } = this.stored!;
    const record = this.masters.world.task(task);
    const sequence = this.masters.world.sequence(this.vault);
    const receipt = {
      envelope: record.envelope!,
      task,
      vault: this.vault,
      evidence: sliceEvidenceDigest(evidence),
      outputCommitment: evidence.evidence.outputCommitment,
      committedMicroRho: record.plan!.microRho,
      journal: { sequence, head: digestOf(`journal ${this.vault} ${sequence}`) },
    };
    const signature = signStatement(
      vaultKey(this.vault).seed,
      'slice.release',
      this.masters.world.genesisDigest,
      receipt,
    );
    const fault = this.masters.decide({ type: 'slice.release', receipt, signature, ...(record.wide && { evidence }) });
    if (fault) throw new Error(`${fault.code}: ${fault.message}`);
  }

  async serve(parties: Parties): Promise<this> {
    this.#server.addService(serviceDefinition(VaultNode), {
      openSlice: this.#openSlice,
      readRange: this.#readRange,
      readSubjects: this.#readSubjects,
      release: unary(async (request: ReleaseRequest) => create(ReleaseReplySchema, await this.#accept(request))),
      signRowUrls: this.#signRowUrls,
      bindJoin: this.#bindJoin,
    });
    this.address = await listen(this.#server, parties.tlsOf(enterpriseOf(this.vault)), parties.genesis);
    return this;
  }
  [Symbol.dispose](): void {
    this.#server.forceShutdown();
  }
}
