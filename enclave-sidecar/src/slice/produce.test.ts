import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { aJoin, EXECUTOR, failing, LoneSlice, OTHER, VAULT } from '../testing/lone-slice.ts';
import { rangesOf, refusing } from '../testing/scripted-vault.ts';
import { produce } from './produce.ts';
import { sealRangeSum, signRangeSum } from './ranges/sealed-sums.ts';

const produced = (slice: LoneSlice) => produce(slice.link(), slice.enclave.proof.attestation);

test.each([
  ['', 'released'],
  ['AlreadyDecided', 'AlreadyDecided'],
])('B3: after the verdict "%s", the slice has what the Vault stored, and no records', async (code, verdict) => {
  const slice = await LoneSlice.start();
  slice.vault.verdict = () => code;
  expect([await produced(slice)]).toStrictEqual(slice.vault.releases);
  expect(slice.vault.releases[0]!.output).toMatchObject({ cells: [5n, 47n, 0n], additive: true });
  expect(slice.vault.port.release.mock.lastCall![1]).toEqual({ timeoutMs: 120_000, signal: slice.session.signal });
  expect(slice.phases).toEqual(['opening', 'running', 'releasing']);
  expect(slice.infos).toEqual([{ verdict, vault: VAULT }]);
  expect(readdirSync(slice.session.scratch)).toEqual([]);
});

test("I2, B6: the Vault's model key goes with a fresh output and with a stored one", async () => {
  const slice = await LoneSlice.start();
  const { vault } = slice;
  vault.changes = { modelKey: OTHER };
  const fresh = await produced(slice);
  const stored = { ...vault.releases[0]!, modelKey: OTHER };
  vault.port.openSlice.mockReturnValue(
    vault.send({ kind: 'stored', envelope: vault.input.envelope, vault: VAULT, ...stored }),
  );
  expect([fresh, await produced(slice)]).toEqual([stored, stored]);
  expect(slice.runs).toHaveLength(1);
});

test.each([
  ['AttestationInvalid', 1],
  ['EnvelopeMismatch', 1],
  ['EvidenceInvalid', 1],
  ['NotReserved', 1],
  ['SubmitterSuspended', 1],
  ['TaskChanged', 1],
  ['TaskExpired', 1],
  ['TaskStopped', 1],
  ['DiskFull', 9],
])('the refusal %s ends the slice at its release number %i', async (code, releases) => {
  const slice = await LoneSlice.start();
  slice.vault.verdict = (release) => (release < 12 ? code : '');
  await expect(produced(slice)).rejects.toMatchObject({ code });
  expect(slice.vault.releases).toHaveLength(releases);
});

test('a release that comes too late ends the slice without a fault', async () => {
  const slice = await LoneSlice.start();
  slice.vault.verdict = (release) => (release === 1 ? 'TooLate' : '');
  expect(await produced(slice)).toBe('TaskEnded');
});

test('B6: a Vault that does not answer gets the same output again and again, ever more slowly', async () => {
  const slice = await LoneSlice.start();
  slice.vault.verdict = (release) => (release < 10 ? refusing('away')() : '');
  const payload = await produced(slice);
  expect(slice.vault.releases).toEqual(Array.from({ length: 10 }, () => payload));
  expect(slice.runs).toHaveLength(1);
  expect(slice.sleeps.slice(0, 5)).toEqual([400, 800, 1_600, 3_200, 5_000]);
  expect(slice.warnings[0]).toEqual({ code: '9', vault: VAULT });
});

// A count of 100 ms is padded to 128.
test.each([
  [27, false],
  [28, true],
])('B4, C2: %i ms after its count, a slice that was overtaken thrice asks for a hold: %s', async (ms, hold) => {
  const slice = await LoneSlice.start();
  slice.execute = (honest) => {
    slice.now += 100;
    return honest;
  };
  slice.vault.verdict = (release) => {
    if (release === 1) slice.now += ms;
    return release <= 3 ? 'ConsentChanged' : '';
  };
  await produced(slice);
  expect(slice.vault.port.openSlice.mock.calls.map(([request]) => request.hold)).toEqual([false, false, false, hold]);
  expect(slice.sleeps).toEqual([]);
});

test('B4: each new attempt of the Vault takes one more run, even if the list is the same', async () => {
  const slice = await LoneSlice.start();
  slice.vault.verdict = (release) => {
    slice.vault.attempt = 1;
    return ['ConsentChanged', 'Busy'][release - 1] ?? '';
  };
  expect(await produced(slice)).toMatchObject({ output: { cells: [5n, 47n, 0n] } });
  expect(slice.runs.map(({ text }) => text)).toEqual(['range 0', 'records']);
});

test("C2: a slice whose helper knew of a revocation fetches the Vault's newer list", async () => {
  const slice = await LoneSlice.start();
  const { vault, enclave } = slice;
  vault.ranges = rangesOf(2);
  const none = new Uint8Array();
  const sum = {
    range: 1,
    subjects: Uint32Array.of(11),
    cells: [1n, 11n, 0n],
    audience: none,
    features: none,
    program: EXECUTOR,
  };
  const signed = signRangeSum(slice.link(), enclave.proof, vault.snapshot, sum);
  vault.deals = [{ range: 0, sums: [await sealRangeSum(slice.link(), enclave.keys.sealKey, signed)] }];
  slice.execute = (honest) => {
    vault.eligible = [2, 11];
    return honest;
  };
  expect(await produced(slice)).toMatchObject({ output: { cells: [2n, 13n, 0n] } });
  expect(vault.releases).toHaveLength(1);
});

test('B8: a snapshot that is replaced while it is read is opened again', async () => {
  const slice = await LoneSlice.start();
  const replaced = refusing('SnapshotReplaced: restored');
  slice.vault.port.readRange.mockImplementationOnce(replaced).mockImplementationOnce(replaced);
  expect(await produced(slice)).toMatchObject({ output: { cells: [5n, 47n, 0n] } });
  expect(slice.sleeps).toEqual([200, 400]);
});

test('A2: a failed count is not repeated, and leaves no records', async () => {
  const slice = await LoneSlice.start();
  slice.execute = (honest) => (slice.runs.length === 1 ? failing() : honest);
  await expect(produced(slice)).rejects.toMatchObject({ code: 'MemoryExceeded', message: 'too little' });
  expect(readdirSync(slice.session.scratch)).toEqual([]);
});

test('B6: a restarted side of a join goes on only with the rows that were released', async () => {
  const slice = await LoneSlice.start(aJoin());
  const { vault } = slice;
  expect(await produced(slice)).toMatchObject({ rows: { count: 5 }, input: vault.input });
  vault.changes = { released: vault.releases[0]!.evidence };
  expect(await produced(slice)).toMatchObject({ ...vault.releases[0], rows: { count: 5 } });
  slice.execute = (honest) => ({ ...honest, features: honest.features!.with(0, 1) });
  await expect(produced(slice)).rejects.toMatchObject({ code: 'VaultFaulty' });
  expect(vault.releases).toHaveLength(1);
});
