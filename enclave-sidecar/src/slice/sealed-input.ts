/**
 * Decrypts and checks the input that a Vault sends to a slice (rules A2, A3, B6, C5). An input is a
 * header, followed by a padded file such as the bitmap of eligible subjects. It is accepted only if
 * it matches the Vault's own commitments and the plan that the masters certified.
 */
import { equalBytes, paddedFileSize, verifyStatement } from '@scs/protocol/core';
import { encodePlan, type Plan } from '@scs/protocol/plan';
import {
  consentCommitment,
  coversEverybodyOnce,
  decodeSliceInput,
  envelopeAad,
  isWholeFile,
  listOfReceipt,
  outputCommitment,
  snapshotCommitment,
  SubjectSet,
  type CountableInput,
  type LinkedSegment,
  type SliceInput,
  type SnapshotRange,
} from '@scs/protocol/task';
import { openContext, type OpenContext, type SealedChunk } from '@scs/proto';
import { EnclaveFault } from '../fault.ts';

/** The slice as the certified record describes it. */
export interface ExpectedSlice {
  readonly task: string;
  readonly vault: string;
  readonly envelope: string;
  readonly plan: Plan;
  readonly genesisDigest: string;
}
/**
 * The files that a task reads. Each range of subjects has its records in files called segments.
 * `linked` has the columns of tables without people.
 */
export interface Snapshot {
  readonly commitment: string;
  readonly nonce: string;
  readonly ranges: readonly SnapshotRange[];
  readonly linked: readonly LinkedSegment[];
}
export interface OpenedSnapshot<Input extends CountableInput = CountableInput> {
  readonly input: Input;
  readonly snapshot: Snapshot;
  readonly eligible: SubjectSet;
}
/** The output that the Vault has stored from an earlier run of this slice. */
export type StoredInput = Extract<SliceInput, { kind: 'stored' }>;

/** The Vault has refused a call, or has sent what it did not commit to. */
export class VaultFault extends EnclaveFault {}
export const vaultFault = (vault: string, problem: string): VaultFault =>
  new VaultFault('VaultFaulty', `Vault ${vault} sent ${problem}.`);

/**
 * Reads a header and the file that it announces. Throws VaultFaulty if they don't fit, SealError or
 * a decoding error if they are unreadable, and a gRPC error if nothing arrives.
 */
export const receiveInput = async (
  chunks: AsyncIterable<SealedChunk>,
  privateKey: string,
  { vault, envelope }: ExpectedSlice,
): Promise<{ readonly input: SliceInput; readonly file: Uint8Array }> => {
  let context: OpenContext | undefined;
  let input: SliceInput | undefined;
  let padded = new Uint8Array();
  let filled = 0;
  let fileBytes = 0;
  for await (const chunk of chunks) {
    context ??= await openContext(privateKey, 'slice-input', chunk.enc);
    const plain = await context.open(chunk.ciphertext, envelopeAad(envelope));
    if (!input) {
      // The first chunk is the header. A stored output has no file.
      input = decodeSliceInput(plain);
      if (input.kind !== 'stored') {
        fileBytes = input.fileBytes;
        padded = new Uint8Array(paddedFileSize(fileBytes));
      }
      continue;
    }
    if (filled + plain.length > padded.length) throw vaultFault(vault, 'more bytes than it announced');
    padded.set(plain, filled);
    filled += plain.length;
  }
  if (!input || filled < padded.length) throw vaultFault(vault, 'fewer bytes than it announced');
  // The padding must be all zeros. A `SubjectSet` drops trailing zeros.
  if (SubjectSet.fromBytes(padded).bytes.length > fileBytes) throw vaultFault(vault, 'more bytes than it announced');
  if (input.envelope !== envelope || input.vault !== vault) throw vaultFault(vault, 'a slice of another task');
  return { input, file: padded.subarray(0, fileBytes) };
};

const rangesProblem = ({ commitment, nonce, ranges, linked }: Snapshot): string | undefined => {
  if (!coversEverybodyOnce(ranges)) return 'ranges that do not cover everybody exactly once';
  if (ranges.some(({ segments }) => segments[0]!.removes)) return 'a range that begins without records';
  // A snapshot of one file without a digest is checked against the commitment when it is read.
  if (isWholeFile(ranges) && linked.length === 0) return undefined;
  if (snapshotCommitment(nonce, ranges, linked) !== commitment) return 'a snapshot that does not open its commitment';
  return undefined;
};

const inputProblem = (
  { plan, consent }: CountableInput,
  eligible: SubjectSet,
  expected: ExpectedSlice,
): string | undefined => {
  if (!equalBytes(encodePlan(plan), encodePlan(expected.plan))) return 'another plan than the certified one';
  if (consentCommitment(consent.nonce, consent.receipt) !== consent.commitment)
    return 'a consent receipt that does not open its commitment';
  const namedList = listOfReceipt(consent.receipt);
  if (namedList !== undefined && namedList !== eligible.digest())
    return 'other subjects than its consent receipt names';
  return undefined;
};

/** Returns the snapshot that the input names, or undefined if its ranges are unknown. */
const snapshotOf = (input: CountableInput, held: Snapshot | undefined): Snapshot | undefined => {
  const { commitment, nonce, ranges, linked = [] } = input.snapshot;
  if (held?.commitment === commitment) return held;
  return ranges ? { commitment, nonce, ranges, linked } : undefined;
};

/**
 * Checks an input against its commitments and the certified plan. Throws VaultFault. `held` is the
 * snapshot of an earlier input, whose ranges the Vault need not repeat.
 */
export const checkedSnapshot = <Input extends CountableInput>(
  input: Input,
  file: Uint8Array,
  expected: ExpectedSlice,
  held: Snapshot | undefined,
): OpenedSnapshot<Input> => {
  const snapshot = snapshotOf(input, held);
  if (!snapshot) throw vaultFault(expected.vault, 'no ranges, and this slice holds none');
  const eligible = SubjectSet.fromBytes(file);
  let problem = inputProblem(input, eligible, expected);
  // The ranges of a held snapshot were checked when they arrived.
  if (snapshot !== held) problem ??= rangesProblem(snapshot);
  if (problem) throw vaultFault(expected.vault, problem);
  return { input, snapshot, eligible };
};

export const checkedStored = (input: StoredInput, { vault, envelope, genesisDigest }: ExpectedSlice): StoredInput => {
  const { evidence, signature } = input.evidence;
  if (evidence.vault !== vault || evidence.envelope !== envelope)
    throw vaultFault(vault, 'stored evidence of another slice');
  if (!verifyStatement(evidence.signKey, 'slice.evidence', genesisDigest, evidence, signature))
    throw vaultFault(vault, 'stored evidence with a wrong signature');
  if (outputCommitment(input.output) !== evidence.outputCommitment)
    throw vaultFault(vault, 'a stored output that does not open its commitment');
  return input;
};
