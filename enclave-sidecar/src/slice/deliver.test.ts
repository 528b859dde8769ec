import { expect, test, vi } from 'vitest';
import { decodeCanonical } from '@scs/protocol/core';
import { decodeSlicePayload, sliceOutputAad, type MaskSet, type TaskRecord } from '@scs/protocol/task';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { open, unpackSealed } from '@scs/proto';
import { anEnclave, aPlan, LoneSlice, OTHER, teeOf, VAULT } from '../testing/lone-slice.ts';
import { deliver } from './deliver.ts';
import { produce } from './produce.ts';

const PEER = 'cedar/shoppers';

/** The slice has released its output, and is in an open set with one peer. The quorum is 2. */
const aDelivery = async () => {
  const slice = await LoneSlice.start();
  await produce(slice.link(), slice.enclave.proof.attestation);
  const payload = slice.vault.releases[0]!;
  const { name, address } = slice.masters.world.aggregator(slice.record.uid);
  const aggregator = await anEnclave({ role: 'aggregator', subject: address }, teeOf(MEASUREMENT, name));
  const peer = await anEnclave({ subject: PEER }, teeOf(MEASUREMENT, 'cedar'));
  const members = [slice.enclave, peer].map(({ record: { subject, signKey, sealKey } }) => ({
    vault: subject,
    signKey,
    sealKey,
  }));
  slice.showPart({ enclave: peer.record }, PEER);
  slice.show({ aggregatorEnclave: aggregator.record, maskSet: { number: 4, stage: 'open', since: 0, members } });
  slice.infos.length = 0;
  /** Returns the message as the aggregator opens it. */
  const sent = async (record: TaskRecord): Promise<Uint8Array | undefined> => {
    await deliver(slice.session, record, 'box', payload);
    const blob = slice.masters.blobs.get(`slice/${VAULT}/box`);
    const aad = sliceOutputAad(slice.record.envelope!, VAULT);
    return blob && open(aggregator.keys.sealPrivateKey(), 'slice-output', unpackSealed(blob), aad);
  };
  return { slice, payload, address, sent };
};

type Change = (record: TaskRecord) => TaskRecord;
const withSet = (record: TaskRecord, changes: Partial<MaskSet>): TaskRecord => ({
  ...record,
  maskSet: { ...record.maskSet!, ...changes },
});
const keeping = (record: TaskRecord, member: number) =>
  withSet(record, { members: [record.maskSet!.members[member]!] });
const sharingNoise: Change = (record) => ({ ...record, plan: aPlan({ sharedNoise: { honest: 2 } }) });
const withoutEnclaves: Change = (record) => ({
  ...record,
  parts: record.parts.map(({ enclave: _enclave, ...part }) => part),
});

test.each<[string, Change]>([
  ['an open set', (record) => record],
  ['a set of the quorum that shares noise', sharingNoise],
  ['a smaller set that shares none', (record) => keeping(record, 0)],
])('M3: %s gets the output only under its masks', async (_, change) => {
  const { slice, payload, address, sent } = await aDelivery();
  expect(decodeCanonical((await sent(change(slice.record)))!)).toEqual({
    payload: { evidence: payload.evidence, masked: expect.anything() },
    signature: expect.any(String),
  });
  expect(slice.infos).toEqual([{ aggregator: address, set: 4 }]);
});

test("M3: a closed set gets the keys, even if its members' enclaves are gone", async () => {
  const { slice, sent } = await aDelivery();
  const message = await sent(withoutEnclaves(withSet(slice.record, { stage: 'closed' })));
  expect(decodeCanonical(message!)).toEqual([expect.any(String), expect.any(String)]);
});

test('X4: a task without masks gets the output itself', async () => {
  const { slice, payload, sent } = await aDelivery();
  const { masked: _masked, maskSet: _set, ...record } = slice.record;
  expect(decodeSlicePayload((await sent(record))!)).toEqual(payload);
});

test.each<[string, Change]>([
  ['before the dispatch', ({ envelope: _envelope, ...record }) => record],
  ['without an aggregator', ({ aggregatorEnclave: _aggregatorEnclave, ...record }) => record],
  ['without a set', ({ maskSet: _maskSet, ...record }) => record],
  ['into a set of others', (record) => keeping(record, 1)],
  ['with shared noise and no masks', ({ masked: _masked, ...record }) => sharingNoise(record)],
  ['with shared noise and no set', ({ maskSet: _maskSet, ...record }) => sharingNoise(record)],
  ['with shared noise below the quorum', (record) => sharingNoise(keeping(record, 0))],
])('M3, B9: nothing is sent %s', async (_, change) => {
  const { slice, sent } = await aDelivery();
  expect(await sent(change(slice.record))).toBeUndefined();
  expect(slice.warnings).toEqual([]);
});

test.each<['aggregator' | 'peer', string, Change]>([
  [
    'aggregator',
    'has another key',
    (record) => ({ ...record, aggregatorEnclave: { ...record.aggregatorEnclave!, sealKey: OTHER } }),
  ],
  ['aggregator', 'attests as a slice', (record) => ({ ...record, aggregatorEnclave: record.parts[2]!.enclave! })],
  ['peer', 'has no enclave', withoutEnclaves],
  [
    'peer',
    'has another key in the set',
    (record) =>
      withSet(record, { members: record.maskSet!.members.with(1, { vault: PEER, signKey: OTHER, sealKey: OTHER }) }),
  ],
])('A5: nothing is sent if the %s %s', async (who, _, change) => {
  const { slice, address, sent } = await aDelivery();
  expect(await sent(change(slice.record))).toBeUndefined();
  expect(slice.warnings).toEqual([{ code: 'AttestationInvalid', subject: who === 'peer' ? PEER : address }]);
});

test('a stopped slice does not claim to have delivered', async () => {
  const { slice, sent } = await aDelivery();
  slice.stop();
  expect(await sent(slice.record)).toBeUndefined();
  expect(slice.infos).toEqual([]);
});

test('M3: each enclave checks its own 32 members of a wide set, in whichever order they come', async () => {
  const { slice, payload } = await aDelivery();
  const members = Array.from({ length: 100 }, (_, i) => ({ vault: `alder/${i}`, signKey: OTHER, sealKey: OTHER }));
  const readingOf = async (given: MaskSet['members'], keys = slice.enclave.keys) => {
    const asked = new AbortController();
    using getLeaf = vi.spyOn(slice.masters, 'getLeaf').mockImplementation(async () => {
      asked.abort();
      return undefined;
    });
    const record = withSet({ ...slice.record, wide: true }, { members: given });
    await deliver({ ...slice.session, keys, signal: asked.signal }, record, 'box', payload);
    return getLeaf.mock.lastCall?.[1]?.reading;
  };
  const reading = await readingOf(members);
  expect(reading?.attestations).toBe(true);
  expect(new Set(reading?.vaults).size).toBe(32);
  expect(await readingOf(members.toReversed())).toEqual(reading);
  expect(await readingOf(members, (await anEnclave()).keys)).not.toEqual(reading);
  expect(slice.masters.put).toEqual([]);
  expect(await readingOf(slice.record.maskSet!.members.slice(0, 1))).toBeUndefined();
});
