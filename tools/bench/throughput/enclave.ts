/**
 * A fake sidecar. It has keys, attestations and signed statements for the masters, but computes
 * nothing.
 */
import { randomBytes } from 'node:crypto';
import { attest, type Attestation, type SimulatedChip } from '@scs/protocol/attestation';
import type { Command } from '@scs/protocol/log';
import { cellLabels, cellsPerSubjectOf, type Plan } from '@scs/protocol/plan';
import {
  outputCommitment,
  sliceEvidenceDigest,
  type EnclaveReady,
  type SliceOutput,
  type SlicePayload,
  type TaskRecord,
} from '@scs/protocol/task';
import { noiseCells } from '@scs/protocol/testing/privacy/noise.ts';
import { identityOf } from '@scs/protocol/rules';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { generateKeys, type EnclaveKeys } from '../../../enclave-sidecar/src/keys.ts';

type CommandOf<T extends Command['type']> = Extract<Command, { type: T }>;

/** Cells as an executor would find them; large enough that none is suppressed. */
const exactCells = (plan: Plan): readonly bigint[] => cellLabels(plan).map((_, i) => BigInt(1_000 + 100 * i));

export class FakeEnclave {
  /** The digest of the group's genesis. */
  readonly #genesis: string;
  readonly keys: EnclaveKeys;
  readonly attestation: Attestation;
  readonly task: string;
  readonly role: 'slice' | 'aggregator';
  /** The party that the enclave works for: a slice's Vault, or an aggregator's enterprise. */
  readonly subject: string;
  readonly signKey: string;

  private constructor(
    genesis: string,
    task: string,
    role: 'slice' | 'aggregator',
    subject: string,
    keys: EnclaveKeys,
    chip: SimulatedChip,
  ) {
    this.#genesis = genesis;
    this.keys = keys;
    this.task = task;
    this.role = role;
    this.subject = subject;
    this.signKey = keys.signKey;
    this.attestation = attest(chip, identityOf(this.#keys(), genesis), MEASUREMENT);
  }

  static async start(
    genesis: string,
    task: string,
    role: 'slice' | 'aggregator',
    subject: string,
    chip: SimulatedChip,
  ): Promise<FakeEnclave> {
    return new FakeEnclave(genesis, task, role, subject, await generateKeys(), chip);
  }

  get sealKey(): string {
    return this.keys.sealKey;
  }
  #keys() {
    return { task: this.task, role: this.role, subject: this.subject, signKey: this.signKey, sealKey: this.sealKey };
  }

  ready(): CommandOf<'enclave.ready'> {
    const statement: EnclaveReady = { ...this.#keys(), attestation: this.attestation };
    return { type: 'enclave.ready', statement, signature: this.keys.sign('enclave.ready', this.#genesis, statement) };
  }

  /** A noised output with its evidence, as the plan asks. */
  output(record: TaskRecord): SlicePayload {
    const part = record.parts.find(({ vault }) => vault === this.subject)!;
    const plan = record.plan!;
    const cells = noiseCells(randomBytes(32), exactCells(plan), cellsPerSubjectOf(plan), plan.epsilon);
    const output: SliceOutput = { cells, nonce: randomBytes(32).toString('hex'), additive: true };
    const evidence = {
      envelope: record.envelope!,
      vault: this.subject,
      round: 0,
      attestation: this.attestation,
      signKey: this.signKey,
      sealKey: this.sealKey,
      program: digestOf('program'),
      snapshotCommitment: part.snapshotCommitment!,
      consentCommitment: part.consentCommitment!,
      outputCommitment: outputCommitment(output),
    };
    return { output, evidence: { evidence, signature: this.keys.sign('slice.evidence', this.#genesis, evidence) } };
  }
}

/**
 * Builds the receipt with which a Vault releases its slice's output. `sequence` and `head` are the
 * number and the hash of the latest entry in the Vault's journal.
 */
export const fakeReleaseStatement = (
  record: TaskRecord,
  { evidence }: SlicePayload,
  sequence: bigint,
  head: string,
) => ({
  envelope: record.envelope!,
  task: record.uid,
  vault: evidence.evidence.vault,
  evidence: sliceEvidenceDigest(evidence),
  outputCommitment: evidence.evidence.outputCommitment,
  committedMicroRho: record.plan!.microRho,
  journal: { sequence, head },
});
