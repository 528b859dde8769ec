/** `enclave.test.ts` has the false inputs that a whole slice is shown to refuse. */
import { expect, test } from 'vitest';
import { encodeCanonical, hex } from '@scs/protocol/core';
import {
  consentCommitment,
  encodeSliceInput,
  SubjectSet,
  type SliceEvidence,
  type SnapshotInput,
} from '@scs/protocol/task';
import { LoneSlice, OTHER, VAULT } from '../testing/lone-slice.ts';
import { rangesOf, segmentOf } from '../testing/scripted-vault.ts';
import { produce } from './produce.ts';
import { checkedSnapshot, checkedStored, receiveInput, type Snapshot } from './sealed-input.ts';

const received = (slice: LoneSlice, chunks: readonly Uint8Array[]) =>
  receiveInput(slice.vault.seal(chunks), slice.enclave.keys.sealPrivateKey(), slice.link().expected);

test('a file is put together from its chunks, without its padding', async () => {
  const slice = await LoneSlice.start();
  const input = { ...slice.vault.input, fileBytes: 3 };
  const chunks = [encodeSliceInput(input), Uint8Array.of(7), Uint8Array.of(8, 9), new Uint8Array(65_533)];
  expect(await received(slice, chunks)).toEqual({ input, file: Uint8Array.of(7, 8, 9) });
});

test.each([
  ['one byte of padding too few', {}, 65_535, /fewer bytes/],
  ['one byte of padding too many', {}, 65_537, /more bytes/],
  ['another envelope', { envelope: OTHER }, 65_536, /another task/],
  ['another Vault', { vault: 'alder/shoppers' }, 65_536, /another task/],
])('A3: an input with %s is refused', async (_, changes, bytes, problem) => {
  const slice = await LoneSlice.start();
  const header = encodeSliceInput({ ...slice.vault.input, ...changes });
  await expect(received(slice, [header, new Uint8Array(1), new Uint8Array(bytes - 1)])).rejects.toThrow(problem);
});

test('A3: padding that is not zeros is refused', async () => {
  const slice = await LoneSlice.start();
  const header = encodeSliceInput({ ...slice.vault.input, fileBytes: 3 });
  await expect(received(slice, [header, new Uint8Array(65_536).with(3, 1)])).rejects.toThrow(/more bytes/);
});

test('A3: an empty stream is refused', async () =>
  await expect(received(await LoneSlice.start(), [])).rejects.toMatchObject({ code: 'VaultFaulty' }));

const checked = (slice: LoneSlice, changes: Partial<SnapshotInput>, held?: Snapshot) =>
  checkedSnapshot(
    { ...slice.vault.input, ...changes },
    SubjectSet.of(slice.vault.eligible).bytes,
    slice.link().expected,
    held,
  );

test.each<[string, (honest: SnapshotInput) => Partial<SnapshotInput>]>([
  ['another plan', ({ plan }) => ({ plan: { ...plan, domain: 'bank.account' } })],
  ['a consent receipt that does not open', ({ consent }) => ({ consent: { ...consent, commitment: OTHER } })],
  ['a snapshot that does not open', ({ snapshot }) => ({ snapshot: { ...snapshot, commitment: OTHER } })],
  ['ranges that do not cover', ({ snapshot }) => ({ snapshot: { ...snapshot, ranges: rangesOf(2).slice(1) } })],
])('A3: an input is refused for %s', async (problem, change) => {
  const slice = await LoneSlice.start();
  expect(() => checked(slice, change(slice.vault.input))).toThrow(problem);
});

test('C3: the subjects must be those of the consent receipt', async () => {
  const slice = await LoneSlice.start();
  const { consent } = slice.vault.input;
  slice.vault.eligible = [1, 2, 3];
  expect(() => checked(slice, { consent })).toThrow(/other subjects/);
});

test('A3: no range may begin with tombstones', async () => {
  const slice = await LoneSlice.start();
  const ranges = rangesOf(2);
  slice.vault.ranges = ranges.with(1, { ...ranges[1]!, segments: [{ ...segmentOf('gone'), removes: true }] });
  expect(() => checked(slice, {})).toThrow(/begins without records/);
});

test('X4, A3: a whole file of release 3 is checked when it is read, so it may bring no linked file', async () => {
  const slice = await LoneSlice.start();
  const ranges = [{ ...rangesOf(1)[0]!, segments: [{ bytes: 1, key: OTHER }] }];
  const snapshot = { commitment: OTHER, nonce: OTHER, ranges };
  expect(checked(slice, { snapshot }).snapshot).toEqual({ ...snapshot, linked: [] });
  const linked = [{ name: 'wards', ...segmentOf('wards') }];
  expect(() => checked(slice, { snapshot: { ...snapshot, linked } })).toThrow(/does not open/);
});

test('X4: a consent receipt of release 3 names no list', async () => {
  const receipt = hex(encodeCanonical({}));
  const consent = { nonce: OTHER, receipt, commitment: consentCommitment(OTHER, receipt) };
  expect([...checked(await LoneSlice.start(), { consent }).eligible.ids()]).toEqual([1, 2, 11, 12, 21]);
});

test('A3: the ranges that a slice holds stand only for their own commitment', async () => {
  const slice = await LoneSlice.start();
  const held = slice.vault.snapshot;
  const naming = (commitment: string) => ({ snapshot: { commitment, nonce: held.nonce } });
  expect(checked(slice, naming(held.commitment), held).snapshot).toBe(held);
  expect(() => checked(slice, naming(OTHER), held)).toThrow(/holds none/);
});

test.each<[Partial<SliceEvidence>, RegExp]>([
  [{ vault: 'alder/shoppers' }, /another slice/],
  [{ envelope: OTHER }, /another slice/],
  [{ signKey: OTHER }, /wrong signature/],
  [{ outputCommitment: OTHER }, /does not open/],
])('B3: a stored output whose evidence has %o is refused', async (changes, problem) => {
  const slice = await LoneSlice.start();
  const { expected } = slice.link();
  await produce(slice.link(), slice.enclave.proof.attestation);
  const { output, evidence: honest } = slice.vault.releases[0]!;
  const evidence = { ...honest.evidence, ...changes };
  const signature = slice.enclave.keys.sign('slice.evidence', expected.genesisDigest, evidence);
  const stored = { envelope: expected.envelope, vault: VAULT, output, evidence: { evidence, signature } };
  expect(() => checkedStored({ kind: 'stored', ...stored }, expected)).toThrow(problem);
});
