/**
 * For tests: the slice's side, as its sidecar plays it; real keys, a real simulated attestation,
 * cells as given.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { attest } from '@scs/protocol/attestation';
import { encodeCanonical, fromHex, publicKeyOf, signStatement } from '@scs/protocol/core';
import type { Command } from '@scs/protocol/log';
import { noiseOfVault } from '@scs/protocol/plan';
import { identityOf } from '@scs/protocol/rules';
import {
  audienceCommitment,
  decodeSliceInput,
  encodeSliceRelease,
  envelopeAad,
  outputCommitment,
  outputNonce,
  SEGMENT_TAG_BYTES,
  SubjectSet,
  type KeptAudience,
  type SignedSliceEvidence,
  type SliceInput,
  type SliceOutput,
  type SnapshotInput,
} from '@scs/protocol/task';
import { chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { digestOf, testKey } from '@scs/protocol/testing/keys.ts';
import {
  generateSealKey,
  openContext,
  openSegment,
  seal,
  subjectsParquet,
  type OpenContext,
  type OpenedSegment,
  type SealKeyPair,
} from '@scs/proto';
import type { VaultStore } from '../store/vault-store.ts';
import { readRange } from '../tasks/ranges/read-range.ts';
import type { SealedPart } from '../tasks/open-slice.ts';
import type { SliceReleaseRequest } from '../tasks/release.ts';
import { OURS } from './a-group.ts';

export interface ReceivedSlice {
  readonly input: SliceInput;
  /** The file after the header, such as the set of eligible subjects. */
  readonly files: Uint8Array;
}

/** Writes what an executor gets for a snapshot of one range, as a sidecar would. */
export const executorFiles = async (
  store: VaultStore,
  task: string,
  { input, files }: ReceivedSlice,
  folder: string,
): Promise<{ snapshot: string; laterSegments: OpenedSegment[]; eligible: string }> => {
  const { commitment, ranges } = (input as SnapshotInput).snapshot;
  if (ranges?.length !== 1) throw new Error('not one range');
  const read = await readRange(store, { task, snapshot: commitment, range: 0 });
  if ('code' in read) throw new Error(read.code);
  let sealed = await buffer(Readable.from(read));
  const segments: OpenedSegment[] = [];
  for (const [i, segment] of ranges[0]!.segments.entries()) {
    const path = join(folder, `segment-${i}.parquet`);
    const length = segment.bytes + SEGMENT_TAG_BYTES;
    await writeFile(path, openSegment(Readable.from([sealed.subarray(0, length)]), segment));
    segments.push({ path, removes: segment.removes });
    sealed = sealed.subarray(length);
  }
  const eligible = join(folder, 'eligible.parquet');
  await writeFile(eligible, subjectsParquet(SubjectSet.fromBytes(files).ids()));
  return { snapshot: segments[0]!.path, laterSegments: segments.slice(1), eligible };
};

export class SliceEnclave {
  readonly #signSeed: string;
  readonly #seal: SealKeyPair;
  readonly #genesisDigest: string;
  readonly #measurement: string;
  private constructor(signSeed: string, keys: SealKeyPair, genesisDigest: string, measurement: string) {
    this.#signSeed = signSeed;
    this.#seal = keys;
    this.#genesisDigest = genesisDigest;
    this.#measurement = measurement;
  }
  static async start(genesisDigest: string, name = 'first', measurement = MEASUREMENT): Promise<SliceEnclave> {
    return new SliceEnclave(testKey(`slice enclave ${name}`).seed, await generateSealKey(), genesisDigest, measurement);
  }
  /** For an enclave whose masks the builders sign later. */
  static async signingAs(signSeed: string, genesisDigest: string): Promise<SliceEnclave> {
    return new SliceEnclave(signSeed, await generateSealKey(), genesisDigest, MEASUREMENT);
  }
  get sealKey(): string {
    return this.#seal.publicKey;
  }

  ready(task: string): Extract<Command, { type: 'enclave.ready' }> {
    const keys = {
      task,
      role: 'slice' as const,
      subject: OURS,
      signKey: publicKeyOf(this.#signSeed),
      sealKey: this.sealKey,
    };
    const attestation = attest(chipOf('alder'), identityOf(keys, this.#genesisDigest), this.#measurement);
    const statement = { ...keys, attestation };
    return {
      type: 'enclave.ready',
      statement,
      signature: signStatement(this.#signSeed, 'enclave.ready', this.#genesisDigest, statement),
    };
  }

  async decrypt(parts: AsyncIterable<SealedPart> | Iterable<SealedPart>, envelope: string): Promise<Uint8Array[]> {
    let context: OpenContext | undefined;
    const plain: Uint8Array[] = [];
    let ended = false;
    for await (const { enc, ciphertext, last } of parts) {
      if (ended) throw new Error('a chunk after the last');
      ended = last;
      context ??= await openContext(this.#seal.privateKey, 'slice-input', enc);
      plain.push(await context.open(ciphertext, envelopeAad(envelope)));
    }
    if (!ended) throw new Error('the stream was cut');
    return plain;
  }
  async receive(parts: AsyncIterable<SealedPart> | Iterable<SealedPart>, envelope: string): Promise<ReceivedSlice> {
    const plain = await this.decrypt(parts, envelope);
    const input = decodeSliceInput(plain[0]!);
    return {
      input,
      files: Uint8Array.from(Buffer.concat(plain.slice(1)).subarray(0, input.kind === 'stored' ? 0 : input.fileBytes)),
    };
  }

  /** Noises `cells` with the Vault's seed and signs the evidence. */
  async compute(
    task: string,
    input: SnapshotInput,
    cells: readonly bigint[],
    audience?: KeptAudience,
  ): Promise<SliceReleaseRequest & { readonly output: SliceOutput }> {
    const { plan, noiseSeed } = input;
    const output: SliceOutput = {
      cells: noiseOfVault(fromHex(noiseSeed), cells, plan, input.vault),
      nonce: outputNonce(noiseSeed),
      ...(plan.kind === 'join' ? { rows: digestOf('rows') } : { additive: true }),
    };
    const { attestation, signKey, sealKey } = this.ready(task).statement;
    const evidence = {
      envelope: input.envelope,
      vault: input.vault,
      round: 0,
      attestation,
      signKey,
      sealKey,
      program: digestOf('program'),
      snapshotCommitment: input.snapshot.commitment,
      consentCommitment: input.consent.commitment,
      outputCommitment: outputCommitment(output),
      ...(audience && { audienceCommitment: audienceCommitment(audience) }),
    };
    const signed: SignedSliceEvidence = {
      evidence,
      signature: signStatement(this.#signSeed, 'slice.evidence', this.#genesisDigest, evidence),
    };
    const sealed = await seal(
      input.vaultSealKey,
      'slice-release',
      encodeSliceRelease({ ...output, ...(audience && { audience }) }),
      envelopeAad(input.envelope),
    );
    return { task, evidence: encodeCanonical(signed), sealedOutput: sealed.ciphertext, enc: sealed.enc, output };
  }
}
