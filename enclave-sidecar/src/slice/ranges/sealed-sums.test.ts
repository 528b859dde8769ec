import { expect, test } from 'vitest';
import { signStatement } from '@scs/protocol/core';
import { decodeRangeSum, encodeRangeSum, type RangeSumStatement } from '@scs/protocol/task';
import { chipOf } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { anEnclave, EXECUTOR, LoneSlice, OTHER, teeOf, type AttestedEnclave } from '../../testing/lone-slice.ts';
import { rangesOf } from '../../testing/scripted-vault.ts';
import { isPeer, openRangeSum, sealRangeSum, signRangeSum } from './sealed-sums.ts';

const SUM = {
  range: 1,
  subjects: Uint32Array.of(10, 19),
  cells: [2n, -29n, 0n],
  audience: Buffer.of(2),
  features: Buffer.of(255, 0, 7),
  program: EXECUTOR,
};

interface Flaws {
  readonly helper?: AttestedEnclave;
  readonly signer?: AttestedEnclave;
  readonly recipient?: AttestedEnclave;
  readonly stated?: Partial<RangeSumStatement>;
}

/** Returns what the lead makes of a helper's sum. */
const passed = async (flaws: Flaws) => {
  const slice = await LoneSlice.start();
  slice.vault.ranges = rangesOf(2);
  const { snapshot } = slice.vault;
  const { helper = await anEnclave(), signer = helper, recipient = slice.enclave, stated } = flaws;
  let signed = signRangeSum(slice.link({ keys: signer.keys }), helper.proof, snapshot, SUM);
  if (stated) {
    const sum = { ...decodeRangeSum(signed).sum, ...stated };
    const signature = signer.keys.sign('slice.range-sum', slice.session.genesisDigest, sum);
    signed = encodeRangeSum({ sum, helper: helper.proof, signature });
  }
  const sealed = await sealRangeSum(slice.link(), recipient.keys.sealKey, signed);
  return openRangeSum(slice.link(), slice.enclave.proof.attestation, snapshot, sealed);
};

test.each([{}, { stated: {} }])("a helper's sum arrives whole: %j", async (flaws) =>
  expect(await passed(flaws)).toEqual(SUM),
);

test.each([{ envelope: OTHER }, { vault: 'alder/shoppers' }, { snapshotCommitment: OTHER }, { range: 2 }])(
  'A2: a sum that was signed for %o is not taken',
  async (stated) => expect(await passed({ stated })).toBeUndefined(),
);

test.each(['signer', 'recipient'])('A2: a sum with another %s is not taken', async (party) =>
  expect(await passed({ [party]: await anEnclave() })).toBeUndefined(),
);

test.each<[string, Parameters<typeof anEnclave>]>([
  ['task', [{ task: 'abc' }]],
  ['role', [{ role: 'review' }]],
  ['Vault', [{ subject: 'birch/others' }]],
  ['measurement', [{}, teeOf('cd'.repeat(48))]],
])('A1: the sum of a helper that attests with another %s is not taken', async (_, attested) =>
  expect(await passed({ helper: await anEnclave(...attested) })).toBeUndefined(),
);

test('A2: an enclave of another program is no peer, although the policy allows it', async () => {
  const { session, enclave } = await LoneSlice.start();
  const own = await anEnclave({}, teeOf('cd'.repeat(48)));
  expect(await isPeer(session, own.proof.attestation, enclave.proof)).toBe(false);
});

// A stopped enclave can't read the policy 2.
test.each([
  ['review', 1, true],
  ['review', 2, false],
  ['slice', 2, true],
] as const)(
  'H3: in a %s, where the review was judged by the policy %i, a peer is accepted: %s',
  async (role, policyVersion, accepted) => {
    const slice = await LoneSlice.start();
    const { proof } = await anEnclave({ role });
    slice.showReview({ judged: { policyVersion, time: slice.record.deadline } });
    slice.stop();
    expect(await isPeer({ ...slice.session, role }, proof.attestation, proof)).toBe(accepted);
  },
);

test.each([
  ['birch', true],
  ['spare', false],
])(
  'A1: where the enterprise lists only the chip %s, a helper on the chip birch is accepted: %s',
  async (chip, accepted) => {
    const slice = await LoneSlice.start();
    const list = { number: 1, chips: [chipOf(chip).chipId] };
    const signature = signStatement(actorKey('birch').seed, 'enterprise.chips', slice.session.genesisDigest, list);
    slice.showPart({ enclave: { ...slice.enclave.record, signedChips: { ...list, signature } } });
    expect(await isPeer(slice.session, slice.enclave.proof.attestation, (await anEnclave()).proof)).toBe(accepted);
  },
);
