import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { encodeCanonical, fromHex, hex, type Digest } from '@scs/protocol/core';
import { cellsPerSubjectOf, measuresOf, noiseOutput } from '@scs/protocol/plan';
import {
  consentCommitment,
  decodeTaskResult,
  encodeSlicePayload,
  envelopeAad,
  releasedSum,
  resultBlobName,
  sliceBlobName,
  sliceOutputAad,
  verifyResultOpening,
  type SliceInput,
  type TaskResult,
} from '@scs/protocol/task';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { noiseCells } from '@scs/protocol/testing/privacy/noise.ts';
import { aCatalogueOfNumbers, chipOf, MEASUREMENT, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { MAX_SQL_OUTPUT_VALUES, readAnswers, unitsOf } from '@scs/protocol/sql';
import { column, planOf, scan, sum as sumOf } from '@scs/protocol/testing/sql/sql.ts';
import { open, packSealed, seal, unpackSealed } from '@scs/proto';
import { attestTdx } from '@scs/protocol/testing/enclaves/tdx.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';
import { simulatedTee } from './attestation/tee.ts';
import { TestGroup } from './testing/group.ts';
import { alder, birch, cedar, cellsOf, released, startSlices, withoutMasks } from './testing/three-slices.ts';

const resultOf = async (group: TestGroup): Promise<TaskResult> => {
  const { sealedResult, envelope } = group.world.task(group.uid);
  const blob = group.masters.blobs.get(resultBlobName(sealedResult as Digest<'blob'>))!;
  return decodeTaskResult(
    await open(group.resultKey.privateKey, 'task-result', unpackSealed(blob), envelopeAad(envelope!)),
  );
};
/** Returns the expected sum, with the noise that each Vault's seed gives. */
const expectedSums = (group: TestGroup, vaults: readonly string[] = vaultNames): bigint[] => {
  const { epsilon, cellsPerSubject } = ofKind('query', group.world.task(group.uid).plan);
  const outputs = vaults.map((v) =>
    noiseCells(fromHex(group.vaults.get(v)!.noiseSeed), cellsOf[v]!, cellsPerSubject, epsilon),
  );
  return [0, 1, 2].map((i) => outputs.reduce((sum, cells) => sum + cells[i]!, 0n));
};

describe('a query, enclave by enclave', () => {
  test('M1, M5, S5, B7: three slices, one aggregator, one sealed result that the rules accept', async () => {
    await using group = await TestGroup.start();
    const slices = await startSlices(group);
    const aggregator = await group.aggregator();
    expect(await aggregator.ended).toBe('TaskEnded');
    expect(await Promise.all(slices.map((s) => s.ended))).toEqual(['TaskEnded', 'TaskEnded', 'TaskEnded']);
    expect(await Promise.all(slices.map((s) => s.executor))).toEqual(['Released', 'Released', 'Released']);
    const record = group.world.task(group.uid);
    expect(record.state).toBe('awaiting_settlement');
    const result = await resultOf(group);
    const sums = expectedSums(group);
    // The minimum is 20, the overlap bound 3: cells below 60 are suppressed.
    expect(result.cells).toEqual([
      { label: 'under_45', count: sums[0] },
      { label: '45_and_over', count: sums[1] },
      { label: 'unknown' },
    ]);
    expect(result).toMatchObject({
      envelope: record.envelope,
      vaults: 3,
      epsilon: 500_000n,
      cellsPerSubject: cellsPerSubjectOf(record.plan!),
    });
  });

  test('B7, S5: counts, sums and histograms, noised by place in each slice, added up by the aggregator', async () => {
    const measures = [
      { kind: 'mean', attribute: 'spend' },
      { kind: 'quantile', attribute: 'spend', rank: '0.5' },
    ] as const;
    await using group = await TestGroup.start(
      (task) => task.asking({ measures: [...measures] }),
      (genesis) => ({ ...genesis, catalogue: aCatalogueOfNumbers() }),
    );
    const exact = [
      400n,
      100n,
      1n,
      900_000n,
      2_000n,
      7n,
      0n,
      0n,
      390n,
      10n,
      0n,
      5n,
      5n,
      0n,
      0n,
      90n,
      1n,
      0n,
      0n,
      0n,
      0n,
    ];
    for (const vault of vaultNames) await group.slice(vault, { cells: () => exact });
    await (
      await group.aggregator()
    ).ended;
    const { plan } = group.world.task(group.uid);
    const outputs = vaultNames.map((v) => noiseOutput(fromHex(group.vaults.get(v)!.noiseSeed), exact, plan!));
    expect([...group.vaults.values()].map((vault) => vault.stored!.output.cells)).toEqual(outputs);
    const sum = (place: number): bigint => outputs.reduce((all, cells) => all + cells[place]!, 0n);
    const result = await resultOf(group);
    expect(result).toMatchObject({ measures: measuresOf(plan) });
    expect(result.cells[0]).toEqual({ label: 'under_45', count: sum(0), values: [sum(3), 2_500n] });
    expect(result.cells[2]).toEqual({ label: 'unknown' });
  });

  if (LONG_RUN)
    test('B7, S5, M3: a report of the most numbers is noised in each slice, suppressed by cell, and proven', async () => {
      const cells = Array.from({ length: MAX_SQL_OUTPUT_VALUES / 2 }, (_, i) => String(i));
      const sql = planOf([scan('spend')], [{ value: column('spend'), cells }], [sumOf({ fn: 'count' })]);
      await using group = await TestGroup.start(
        (task) => task.sql(sql),
        (genesis) => ({ ...genesis, catalogue: aCatalogueOfNumbers() }),
      );
      const person = unitsOf('1').bound;
      const exact = [100n, 700n].flatMap((count) => cells.map((_, cell) => (cell === 5 ? count * person : 0n)));
      for (const vault of vaultNames) await group.slice(vault, { cells: () => [...exact, 0n] });
      await (
        await group.aggregator()
      ).ended;
      const record = group.world.task(group.uid);
      const result = await resultOf(group);
      expect(record.state).toBe('awaiting_settlement');
      expect(verifyResultOpening(result, record.plan!, releasedSum(record)!)).toBe(true);
      for (const [i, { values, deviation }] of readAnswers(sql, result)[0]!.sums.entries()) {
        expect(values.filter((value) => value !== null)).toHaveLength(1);
        expect(Math.abs(values[5]! - [300, 2100][i]!)).toBeLessThan(6 * deviation);
      }
    });

  test('T1: who is in an audience goes to their own Vault alone; the aggregate has the noisy size', async () => {
    await using group = await TestGroup.start((task) => task.asking({ audience: { expiresSeconds: 3600 } }));
    const audience = Uint8Array.of(0b1010_0101, 0b11);
    for (const vault of vaultNames) await group.slice(vault, { cells: () => cellsOf[vault]!, audience });
    await (
      await group.aggregator()
    ).ended;
    expect([...group.vaults.values()].map((vault) => vault.audience)).toEqual(['a503', 'a503', 'a503']);
    const { evidence } = group.vaults.get(alder)!.stored!.evidence;
    expect(evidence.audienceCommitment).toMatch(/^[0-9a-f]{64}$/);
    expect(group.vaults.get(birch)!.stored!.evidence.evidence.audienceCommitment).not.toBe(evidence.audienceCommitment);
    expect((await resultOf(group)).cells[0]).toEqual({ label: 'under_45', count: expectedSums(group)[0] });
    const passed = [...group.masters.blobs.values()].map((blob) => Buffer.from(blob).toString('latin1')).join('\n');
    expect(passed + group.logs.join('\n')).not.toContain('a503');
    expect(group.world.task(group.uid).state).toBe('awaiting_settlement');
  });

  test('M2, A3: nothing of any output is logged, nor lies open in what passes through the masters', async () => {
    await using group = await TestGroup.start();
    await startSlices(group);
    await (
      await group.aggregator()
    ).ended;
    const outputs = [...group.vaults.values()].map((vault) => vault.stored!.output);
    const secrets = [
      ...outputs.flatMap(({ cells, nonce }) => [nonce, cells.join(',')]),
      ...[...group.vaults.values()].map((vault) => vault.noiseSeed),
      'snapshot of',
    ];
    const logs = group.logs.join('\n');
    expect(group.logs.length).toBeGreaterThan(8);
    const passed = [...group.masters.blobs.values()].map((blob) => Buffer.from(blob).toString('latin1')).join('\n');
    for (const secret of secrets) {
      expect(logs).not.toContain(secret);
      expect(passed).not.toContain(secret);
    }
    expect(logs).not.toMatch(/"(cells|count|nonce|output)"/);
    expect(
      JSON.stringify(group.masters.decided, (_k, v: unknown) => (typeof v === 'bigint' ? `#${v}` : v)),
    ).not.toMatch(/"cells"/);
  });

  test('B6, X1: the same snapshot gives the same output, whichever enclave counts', async () => {
    const outputs = [];
    for (let i = 0; i < 2; i++) {
      await using group = await TestGroup.start((task) => task.named('repeated'));
      const slice = await group.slice(alder, { cells: () => cellsOf[alder]! });
      await released(group, alder);
      outputs.push(group.vaults.get(alder)!.stored!.output);
      await slice.stop();
    }
    expect(outputs[0]).toEqual(outputs[1]);
  });

  test('B3, B6: a slice restarted after its release sends what was stored, and computes nothing', async () => {
    await using group = await TestGroup.start();
    const first = await group.slice(alder, { cells: () => cellsOf[alder]! });
    await released(group, alder);
    await first.stop();
    const second = await group.slice(alder, {
      cells: () => {
        throw new Error('computed again');
      },
    });
    await startSlices(group, [birch, cedar]);
    await (
      await group.aggregator()
    ).ended;
    expect(await second.ended).toBe('TaskEnded');
    expect(await second.executor).toBe('AlreadyReleased');
    expect((await resultOf(group)).cells[0]).toEqual({ label: 'under_45', count: expectedSums(group)[0] });
  });

  test('M4, B6: outputs are sealed again to the enclave that replaces an aggregator', async () => {
    await using group = await withoutMasks();
    await startSlices(group, [alder, birch]);
    const first = await group.aggregator();
    await group.until(() =>
      [alder, birch].every((vault) => group.masters.put.includes(sliceBlobName(vault, first.keys.sealKey))),
    );
    await first.stop();
    const second = await group.aggregator();
    await startSlices(group, [cedar]);
    expect(await second.ended).toBe('TaskEnded');
    for (const vault of vaultNames) expect(group.masters.put).toContain(sliceBlobName(vault, second.keys.sealKey));
    expect((await resultOf(group)).cells[0]).toEqual({ label: 'under_45', count: expectedSums(group)[0] });
  });

  if (LONG_RUN)
    test('M4: an aggregator of another enterprise takes over; the one before ends', async () => {
      await using group = await TestGroup.start();
      const first = await group.aggregator();
      await group.until(() => first.phases.includes('waiting'));
      await startSlices(group);
      // The first aggregator is kept from finishing, so the rules replace its enterprise.
      group.masters.tamper = (_, blob) =>
        group.world.task(group.uid).aggregator === 0 ? new Promise(() => undefined) : Promise.resolve(blob);
      await group.until(() => group.world.task(group.uid).survivors !== undefined);
      group.world.advance(group.world.genesis.policy.windows.aggregatorReplaceMs + 1);
      group.masters.changed();
      expect(await first.ended).toBe('Replaced');
      const second = await group.aggregator();
      expect(await second.ended).toBe('TaskEnded');
      expect(group.world.task(group.uid).state).toBe('awaiting_settlement');
    });

  if (LONG_RUN)
    test('M4: an aggregator whose pod starts after its turn has passed still finishes the task', async () => {
      await using group = await TestGroup.start();
      const slow = group.world.aggregator(group.uid);
      await startSlices(group);
      await group.until(() => group.world.task(group.uid).survivors !== undefined);
      group.world.advance(group.world.genesis.policy.windows.aggregatorReplaceMs + 1);
      group.masters.changed();
      expect(group.world.aggregator(group.uid)).not.toEqual(slow);
      expect(await (await group.aggregator({}, slow)).ended).toBe('TaskEnded');
      expect(group.world.aggregator(group.uid)).toEqual(slow);
      expect((await resultOf(group)).cells[0]).toEqual({ label: 'under_45', count: expectedSums(group)[0] });
    });

  test('M4: at the deadline the survivors are those that released; the sum is over them', async () => {
    await using group = await TestGroup.start();
    await startSlices(group, [alder, birch]);
    const lazy = await group.slice(cedar, { idle: true });
    await released(group, alder);
    await released(group, birch);
    const aggregator = await group.aggregator();
    await group.until(() => aggregator.phases.includes('waiting'));
    group.world.advance(group.world.task(group.uid).deadline - group.world.time + 1);
    group.masters.changed();
    await aggregator.ended;
    expect(await lazy.ended).toBe('TaskEnded');
    expect(await resultOf(group)).toMatchObject({
      vaults: 2,
      cells: [{ count: expectedSums(group, [alder, birch])[0] }, {}, {}],
    });
  });
});

describe('what a Vault may do', () => {
  const noised = (group: TestGroup, exact: readonly bigint[]): readonly bigint[] =>
    noiseOutput(fromHex(group.vaults.get(alder)!.noiseSeed), exact, group.world.task(group.uid).plan!);

  test('C2, B6: each subject who revokes is subtracted, the noise is that of the final list, and only the last releases ask for a hold', async () => {
    await using group = await TestGroup.start();
    const vault = group.vaults.get(alder)!;
    vault.replies.push(...Array.from({ length: 4 }, () => ({ code: 'ConsentChanged' })));
    const revoked: string[] = [];
    const cells = (file: string) => (file.startsWith('records') ? (revoked.push(file), [1n, 2n, 0n]) : cellsOf[alder]!);
    const { scratch } = await group.slice(alder, { cells });
    await released(group, alder);
    expect(revoked).toEqual([10, 9, 8, 7].map((id) => `records of ${id}`));
    expect([vault.reads, vault.holds]).toEqual([1, [false, false, false, true, true]]);
    expect(vault.stored!.output.cells).toEqual(noised(group, [396n, 92n, 1n]));
    await group.until(() => !existsSync(join(scratch, 'records')));
  });

  test('B8: a Vault that was restored with another snapshot has it counted again', async () => {
    await using group = await TestGroup.start();
    const vault = group.vaults.get(alder)!;
    const cells = (file: string) => {
      vault.snapshot = 'fresh snapshot';
      return file.includes('fresh') ? cellsOf[alder]! : [999n, 999n, 999n];
    };
    await group.slice(alder, { cells });
    await released(group, alder);
    expect(vault.stored!.output.cells).toEqual(noised(group, cellsOf[alder]!));
  });

  test('B3: "released" from the Vault alone moves nothing; the masters’ certified word does', async () => {
    await using group = await withoutMasks();
    const vault = group.vaults.get(alder)!;
    vault.silent = true;
    const aggregator = await group.aggregator();
    const slice = await group.slice(alder, { cells: () => cellsOf[alder]! });
    await group.until(() => slice.phases.includes('waiting') && aggregator.phases.includes('waiting'));
    expect(group.masters.put).toEqual([]);
    vault.release(group.uid);
    await group.until(() => group.masters.put.length > 0);
    expect(group.masters.put).toEqual([sliceBlobName(alder, aggregator.keys.sealKey)]);
  });

  test('a Vault that is away, restarts or is busy is asked again; nothing is counted twice for it', async () => {
    await using group = await TestGroup.start();
    const vault = group.vaults.get(alder)!;
    vault.unavailable = 3;
    vault.replies.push({ code: 'SealInvalid' }, { code: 'JournalBehind' });
    let counted = 0;
    await group.slice(alder, { cells: () => (counted++, cellsOf[alder]!) });
    await released(group, alder);
    expect(counted).toBe(1);
    expect(vault.opened).toHaveLength(6);
  });

  const lies: readonly [what: string, alter: (input: SliceInput) => SliceInput, message: RegExp][] = [
    [
      'another plan',
      (i) => (i.kind === 'snapshot' ? { ...i, plan: { ...i.plan, epsilon: 999_999n } } : i),
      /another plan/,
    ],
    [
      'another snapshot commitment',
      (i) => (i.kind === 'snapshot' ? { ...i, snapshot: { ...i.snapshot, commitment: 'ab'.repeat(32) } } : i),
      /snapshot that does not open/,
    ],
    [
      'another consent receipt',
      (i) => (i.kind === 'snapshot' ? { ...i, consent: { ...i.consent, receipt: 'ef' } } : i),
      /receipt that does not open/,
    ],
    [
      'no ranges',
      (i) =>
        i.kind === 'snapshot' ? { ...i, snapshot: { commitment: i.snapshot.commitment, nonce: i.snapshot.nonce } } : i,
      /holds none/,
    ],
    [
      'ranges that leave somebody out',
      (i) =>
        i.kind === 'snapshot'
          ? { ...i, snapshot: { ...i.snapshot, ranges: i.snapshot.ranges!.map((range) => ({ ...range, from: 2 })) } }
          : i,
      /everybody exactly once/,
    ],
    [
      'another list than its receipt names',
      (i) => {
        if (i.kind !== 'snapshot') return i;
        const receipt = hex(encodeCanonical({ list: 'ab'.repeat(32) }));
        return { ...i, consent: { ...i.consent, receipt, commitment: consentCommitment(i.consent.nonce, receipt) } };
      },
      /other subjects/,
    ],
    ['another task', (i) => ({ ...i, envelope: 'ab'.repeat(32) }), /another task/],
    ['fewer bytes', (i) => (i.kind === 'snapshot' ? { ...i, fileBytes: i.fileBytes + 100_000 } : i), /fewer bytes/],
    ['more bytes', (i) => (i.kind === 'snapshot' ? { ...i, fileBytes: i.fileBytes - 1 } : i), /more bytes/],
  ];
  test.each(lies)('A3, S6: a Vault that sends %s is named', async (_what, alter, message) => {
    await using group = await TestGroup.start();
    group.vaults.get(alder)!.alter = alter;
    const slice = await group.slice(alder);
    await expect(slice.ended).rejects.toMatchObject({
      code: 'VaultFaulty',
      message: expect.stringMatching(message) as string,
    });
    expect(await slice.executor).toBe('refused: VaultFaulty');
  });

  test('A2, A3: a Vault that sends an altered segment is named, and the executor never sees it', async () => {
    await using group = await TestGroup.start();
    group.vaults.get(alder)!.alterSegment = (sealed) => sealed.with(9, sealed[9]! ^ 1);
    const slice = await group.slice(alder);
    await expect(slice.ended).rejects.toThrow(/a segment that does not open/);
    expect(slice.phases).not.toContain('running');
  });

  test('a refusal for good ends the slice with its code, at release and at opening', async () => {
    await using group = await TestGroup.start();
    group.vaults.get(alder)!.replies.push({ code: 'EvidenceInvalid', message: 'not this one' });
    const slice = await group.slice(alder);
    await expect(slice.ended).rejects.toMatchObject({
      code: 'EvidenceInvalid',
      message: `Vault ${alder}: not this one`,
    });
    expect(await slice.executor).toBe('EvidenceInvalid');
    group.vaults.get(birch)!.refusal = 'ManifestForbids: not this measurement';
    await expect((await group.slice(birch)).ended).rejects.toMatchObject({ code: 'ManifestForbids' });
  });

  test('a refusal unknown to us is borne some times, then said aloud', async () => {
    await using group = await TestGroup.start();
    const vault = group.vaults.get(alder)!;
    vault.replies.push(...Array.from({ length: 20 }, () => ({ code: 'DiskFull', message: 'no room' })));
    const slice = await group.slice(alder);
    await expect(slice.ended).rejects.toMatchObject({ code: 'DiskFull' });
    expect(vault.opened).toHaveLength(9);
  });
});

describe('refusals', () => {
  test('A5: an enclave that the policy does not know fails with AttestationInvalid', async () => {
    await using group = await TestGroup.start();
    const tee = simulatedTee(group.world.genesis, chipOf('alder'), MEASUREMENT.replace(/./g, '0'));
    const slice = await group.slice(alder, { tee });
    await expect(slice.ended).rejects.toMatchObject({ code: 'AttestationInvalid' });
    expect(await slice.executor).toBe('refused: AttestationInvalid');
    await expect((await group.aggregator({ tee })).ended).rejects.toMatchObject({ code: 'AttestationInvalid' });
  });

  test('A5: an enclave that is refused without its collateral names its machine, for the agent', async () => {
    await using group = await TestGroup.start();
    const bare = () => Promise.resolve({ ...attestTdx('00'), collateral: [] });
    const slice = await group.slice(alder, { tee: { kind: 'hardware', attest: bare, report: bare } });
    await expect(slice.ended).rejects.toThrow('scs-collateral lacks files for TDX/90c06f000000/platform');
  });

  test('M2, B3: a blob that does not open its released commitment names its Vault', async () => {
    await using group = await withoutMasks();
    await startSlices(group);
    const { envelope } = group.world.task(group.uid);
    let wrongKey = '';
    group.masters.tamper = async (name, blob) => {
      if (!name.startsWith(`slice/${birch}/`)) return blob;
      const { output, evidence } = group.vaults.get(birch)!.stored!;
      const payload = encodeSlicePayload({ output: { ...output, cells: output.cells.map((c) => c + 1n) }, evidence });
      return packSealed(await seal(wrongKey, 'slice-output', payload, sliceOutputAad(envelope!, birch)));
    };
    const aggregator = await group.aggregator();
    wrongKey = aggregator.keys.sealKey;
    await expect(aggregator.ended).rejects.toMatchObject({
      code: 'EvidenceInvalid',
      message: `Vault ${birch} delivered an output that does not open its released commitment.`,
    });
    expect(group.world.task(group.uid).state).toBe('dispatched');
  });

  test("M3: another Vault's sealed output does not open in this Vault's place", async () => {
    await using group = await withoutMasks();
    await startSlices(group);
    group.masters.tamper = async (name, blob) => {
      if (!name.startsWith(`slice/${birch}/`)) return blob;
      const other = sliceBlobName(cedar, name.split('/')[3]!);
      await group.until(() => group.masters.blobs.has(other));
      return group.masters.blobs.get(other)!;
    };
    const aggregator = await group.aggregator();
    await expect(aggregator.ended).rejects.toMatchObject({
      code: 'EvidenceInvalid',
      message: expect.stringContaining(birch) as string,
    });
  });

  test('T4: a cancelled task ends its enclaves, whatever they wait for', async () => {
    await using group = await TestGroup.start();
    const slice = await group.slice(alder, { idle: true });
    const aggregator = await group.aggregator();
    await group.until(() => slice.phases.includes('running') && aggregator.phases.includes('waiting'));
    expect(group.masters.decide({ type: 'task.cancel', uid: group.uid })).toBeUndefined();
    expect(await slice.ended).toBe('TaskEnded');
    expect(await aggregator.ended).toBe('TaskEnded');
  });

  test('N1: a master that says "decided" and drops the statement costs a moment, no enclave', async () => {
    await using group = await TestGroup.start();
    const dropped = new Set<string>();
    group.masters.swallows = ({ type }) => !dropped.has(type) && dropped.add(type).has(type);
    const slices = await startSlices(group);
    const aggregator = await group.aggregator();
    expect(await aggregator.ended).toBe('TaskEnded');
    expect(await Promise.all(slices.map((s) => s.ended))).toEqual(['TaskEnded', 'TaskEnded', 'TaskEnded']);
    expect([...dropped].toSorted()).toEqual(['aggregate.evidence', 'enclave.ready', 'set.report']);
  });

  test('N1: an enclave that another took the place of ends, and sends nothing', async () => {
    await using group = await TestGroup.start();
    const first = await group.slice(alder, { idle: true });
    await group.until(() => first.phases.includes('running'));
    const second = await group.slice(alder, { cells: () => cellsOf[alder]! });
    expect(await first.ended).toBe('Replaced');
    await released(group, alder);
    expect(second.phases).toContain('releasing');
    expect(first.phases).not.toContain('releasing');
  });
});
