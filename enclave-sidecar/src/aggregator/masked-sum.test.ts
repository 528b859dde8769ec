/** Real enclaves over real gRPC and rules, with members that drop out, restart or lie. */
import { expect, test } from 'vitest';
import { decodeCanonical } from '@scs/protocol/core';
import {
  decodeTaskResult,
  envelopeAad,
  mailboxOf,
  MaskedOutputMessage,
  releasedSum,
  sliceBlobName,
  sliceOutputAad,
  verifyResultOpening,
} from '@scs/protocol/task';
import { maskingMs } from '@scs/protocol/rules';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { withPlaces } from '@scs/protocol/testing/many-vaults.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { open, packSealed, seal, unpackSealed } from '@scs/proto';
import { generateKeys, type EnclaveKeys } from '../keys.ts';
import { buildAggregatorMessage } from '../slice/aggregator-message.ts';
import type { TestEnclave } from '../testing/enclave.ts';
import { TestGroup } from '../testing/group.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const recordOf = (group: TestGroup) => group.world.task(group.uid);
const findings = (group: TestGroup) =>
  group.masters.decided.flatMap((c) => (c.type === 'set.report' ? [c.statement.finding] : []));
const dropped = (code: string) => ({ kind: 'drop', code, vaults: [birch] });
const never = new Promise<never>(() => undefined);

/** Waits until all three slices have released, and returns birch's. */
const released = async (group: TestGroup): Promise<TestEnclave> => {
  const slices = await Promise.all(vaultNames.map((vault) => group.slice(vault)));
  await group.until(() => recordOf(group).survivors !== undefined);
  return slices[1]!;
};
const expectSumOf = async (group: TestGroup, vaults: readonly string[]): Promise<void> => {
  await group.until(() => recordOf(group).state !== 'dispatched');
  const record = recordOf(group);
  expect(record).toMatchObject({ state: 'awaiting_settlement', survivors: vaults });
  const blob = unpackSealed(group.masters.blobs.get(`result/${record.sealedResult}`)!);
  const result = decodeTaskResult(
    await open(group.resultKey.privateKey, 'task-result', blob, envelopeAad(record.envelope!)),
  );
  expect(result.cells[0]!.count).toBe(
    vaults.reduce((sum, vault) => sum + group.vaults.get(vault)!.stored!.output.cells[0]!, 0n),
  );
  expect(verifyResultOpening(result, record.plan!, releasedSum(record)!)).toBe(true);
};
/** Replaces birch's message with one that these keys make from an output increased by `more`. */
const forge = (group: TestGroup, keys: EnclaveKeys, more: bigint): void => {
  const { output, evidence } = group.vaults.get(birch)!.stored!;
  const payload = { evidence, output: { ...output, cells: output.cells.map((n) => n + more) } };
  group.masters.tamper = async (name, blob) => {
    const record = recordOf(group);
    const letter =
      name.includes(birch) &&
      buildAggregatorMessage(record, payload, { keys, genesisDigest: group.world.genesisDigest });
    return letter
      ? packSealed(
          await seal(
            record.aggregatorEnclave!.sealKey,
            'slice-output',
            letter,
            sliceOutputAad(record.envelope!, birch),
          ),
        )
      : blob;
  };
};
const outOfPatience = async (group: TestGroup): Promise<TestEnclave> => {
  const aggregator = await group.aggregator();
  const hasSent = (vault: string): boolean =>
    group.masters.blobs.has(sliceBlobName(vault, mailboxOf(recordOf(group))!));
  await group.until(() => aggregator.phases.includes('collecting') && hasSent(alder) && hasSent(cedar));
  group.world.advance(maskingMs(group.world.genesis.policy));
  return aggregator;
};

test.each([
  { quorum: 2, reports: [{ kind: 'complete' }] },
  { quorum: 3, reports: [] },
])('M3: with a quorum of $quorum of 3, the proven sum costs the reports $reports', async ({ quorum, reports }) => {
  await using group = await TestGroup.start((task) => task.quorum(quorum));
  await released(group);
  await group.aggregator();
  await expectSumOf(group, vaultNames);
  expect(findings(group)).toEqual(reports);
});

test('M3: a slice that is gone after its release is dropped, and no key of its set is ever sent', async () => {
  await using group = await TestGroup.start();
  await (await released(group)).stop();
  const { keys } = await outOfPatience(group);
  await expectSumOf(group, [alder, cedar]);
  expect(findings(group)).toEqual([dropped('OutputMissing')]);
  const aad = sliceOutputAad(recordOf(group).envelope!, alder);
  const blobs = [...group.masters.blobs].filter(([name]) => name.includes(alder));
  const letters = await Promise.all(
    blobs.map(([, blob]) => open(keys.sealPrivateKey(), 'slice-output', unpackSealed(blob), aad)),
  );
  expect(letters.map((letter) => 'own' in MaskedOutputMessage.parse(decodeCanonical(letter)).payload.masked)).toEqual([
    true,
    false,
  ]);
});

if (LONG_RUN)
  test('M3, B6: a slice that restarts while the aggregator waits joins a new set with its stored output', async () => {
    await using group = await TestGroup.start();
    await (await released(group)).stop();
    await group.aggregator();
    await group.until(() => group.masters.blobs.size === 2);
    await group.slice(birch, { idle: true });
    await expectSumOf(group, vaultNames);
  });

test('M3: a slice that withholds its keys stays in the sum', async () => {
  await using group = await TestGroup.start();
  await released(group);
  group.masters.tamper = async (name, blob) => (name.includes(birch) && findings(group).length > 0 ? never : blob);
  await group.aggregator();
  await expectSumOf(group, vaultNames);
});

if (LONG_RUN)
  test('M3: an aggregator that is lost after the closing is followed by one that adds the same Vaults', async () => {
    await using group = await TestGroup.start();
    await released(group);
    group.masters.tamper = async (_, blob) => (recordOf(group).maskSet?.stage === 'closed' ? never : blob);
    const first = await group.aggregator();
    await group.until(() => findings(group).length > 0);
    await first.stop();
    await group.aggregator();
    await expectSumOf(group, vaultNames);
    expect(recordOf(group).maskSet?.stage).toBe('fixed');
  });

test('M3: a slice that sends other numbers is named, and the sum is made without it', async () => {
  await using group = await TestGroup.start();
  forge(group, (await released(group)).keys, 1n);
  await group.aggregator();
  await expectSumOf(group, [alder, cedar]);
  expect(findings(group)).toEqual([dropped('OutputMisfit')]);
});

test('M3: a slice that uses other masks is named in the next set', async () => {
  await using group = await TestGroup.start();
  forge(group, { ...(await released(group)).keys, secretWith: () => new Uint8Array(32) }, 0n);
  await group.aggregator();
  await expectSumOf(group, [alder, cedar]);
  expect(findings(group)).toEqual([{ kind: 'uneven' }, dropped('MasksDisputed')]);
});

test('M3, N1: a letter that a master has forged puts no blame on the slice', async () => {
  await using group = await TestGroup.start();
  const stranger = await generateKeys();
  forge(group, { ...stranger, sealKey: (await released(group)).keys.sealKey }, 1n);
  const lie = group.masters.tamper;
  let lies = 0;
  group.masters.tamper = async (name, blob) => (name.includes(birch) && lies++ < 8 ? lie(name, blob) : blob);
  await group.aggregator();
  await expectSumOf(group, vaultNames);
});

test('M3, A5: a slice masks with no key that lacks an attestation, though the masters certify it', async () => {
  await using group = await TestGroup.start();
  await (await released(group)).stop();
  const { world, uid, masters, logs } = group;
  const { sealKey } = await generateKeys();
  const parts = recordOf(group).parts.map((part) =>
    part.vault === birch ? { ...part, enclave: { ...part.enclave!, sealKey } } : part,
  );
  world.state = world.state.put('task', uid, { ...recordOf(group), parts });
  world.aggregatorReady(uid);
  masters.changed();
  await group.until(
    () => masters.put.length > 0 || logs.filter((line) => line.includes('AttestationInvalid')).length === 2,
  );
  expect(masters.put).toEqual([]);
});

test('M3: two enclaves agree on a secret that a third has not, and a key of small order stops nobody', async () => {
  const [a, b, c] = await Promise.all([generateKeys(), generateKeys(), generateKeys()]);
  expect(a.secretWith(b.sealKey)).toEqual(b.secretWith(a.sealKey));
  expect(c.secretWith(b.sealKey)).not.toEqual(a.secretWith(b.sealKey));
  expect(a.secretWith('00'.repeat(32))).toEqual(new Uint8Array(32));
});

if (LONG_RUN)
  test('M3, N1: the enclaves of a wide task add up their outputs, although a master withholds pieces', async () => {
    const more = [1, 2, 3, 4, 5, 6].map((i) => `alder/more-${i}`);
    await using group = await TestGroup.start(
      (task, world) => {
        world.block(...more.map((vault) => registerCommand(world, anOffer(vault))));
        return task.epsilon('0.2').maxFee('50');
      },
      (genesis) => withPlaces(genesis, 9),
    );
    let reads = 0;
    group.masters.tamperPieces = (pieces) => (reads++ % 5 === 0 ? pieces.slice(0, -1) : pieces);
    const vaults = [...group.vaults.keys()];
    await Promise.all([group.aggregator(), ...vaults.map((vault) => group.slice(vault))]);
    await expectSumOf(group, vaults);
    expect([recordOf(group).wide, findings(group)]).toEqual([true, [{ kind: 'complete' }]]);
  });
