import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import { expect, onTestFinished, test } from 'vitest';
import { wholeFileCommitment, type Segment } from '@scs/protocol/task';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { RangeChunkSchema } from '@scs/proto';
import { close, listen } from '@scs/runtime';
import { LoneSlice } from '../../testing/lone-slice.ts';
import { rangesOf, refusing, sealedSegments, segmentOf } from '../../testing/scripted-vault.ts';
import { RangeFetcher } from './fetch-range.ts';

const TEXTS = ['old records', 'new records'];
const SEGMENTS = TEXTS.map(segmentOf);
const textOf = ({ path }: { path: string }): string => readFileSync(path, 'utf8');

/** With `wholeFile`, the snapshot commits to that text as release 3 did. */
const aRange = async (segments: readonly Segment[] = SEGMENTS, wholeFile?: string) => {
  const slice = await LoneSlice.start();
  const { vault, session } = slice;
  vault.ranges = [{ ...rangesOf(1)[0]!, segments }];
  const { snapshot } = vault;
  const commitment = wholeFile
    ? wholeFileCommitment(snapshot.nonce, hash('sha3-256', wholeFile, 'buffer'))
    : snapshot.commitment;
  const fetcher = new RangeFetcher(slice.link(), { ...snapshot, commitment });
  const fetched = async (folder = session.scratch) => (await fetcher.fetch(0, folder, session.signal)).map(textOf);
  return { slice, vault, fetched };
};

const streaming = (...chunks: { bytes?: Uint8Array; urls?: string[] }[]) =>
  async function* () {
    for (const chunk of chunks) yield create(RangeChunkSchema, chunk);
  };

/** Returns the URL of each segment. */
const aBucket = async (answer: (response: ServerResponse, sealed: Uint8Array) => unknown): Promise<string[]> => {
  const server = createServer(
    ({ url }, response) => void answer(response, sealedSegments([SEGMENTS[Number(url!.slice(1))]!])),
  );
  const port = await listen(server, { host: '127.0.0.1', port: 0 });
  onTestFinished(() => close(server));
  return SEGMENTS.map((_, i) => `http://127.0.0.1:${port}/${i}`);
};

test('A2, B4: segments are cut from one stream, which is read to the end of its padding', async () => {
  const { slice, vault, fetched } = await aRange();
  expect(await fetched()).toEqual(TEXTS);
  expect(vault.drained).toBe(1);
  expect(vault.port.readRange).toHaveBeenCalledExactlyOnceWith(
    { task: slice.record.uid, snapshot: vault.snapshot.commitment, range: 0, takesUrls: true },
    { signal: expect.any(AbortSignal) },
  );
});

test('a stream is not read beyond its padding', async () => {
  const { vault, fetched } = await aRange();
  vault.port.readRange.mockImplementation(async function* () {
    yield* streaming({ bytes: sealedSegments(SEGMENTS) }, { bytes: Uint8Array.of(0) })();
    refusing('InputsGone: read too far')();
  });
  expect(await fetched()).toEqual(TEXTS);
});

test.each([
  ['empty', []],
  ['cut', [{ bytes: sealedSegments(SEGMENTS).subarray(0, 40) }]],
  ['in another order', [{ bytes: sealedSegments(SEGMENTS.toReversed()) }]],
])("A3: a stream that is %s is the Vault's fault, and is fetched again", async (_, chunks) => {
  const { slice, vault, fetched } = await aRange();
  vault.port.readRange.mockImplementationOnce(streaming(...chunks));
  expect(await fetched()).toEqual(TEXTS);
  expect(slice.warnings).toMatchObject([{ code: 'VaultFaulty' }]);
});

test("a file that can't be written is not the Vault's fault", async () => {
  const { slice, vault, fetched } = await aRange();
  vault.port.readRange.mockImplementationOnce(streaming()).mockImplementation(refusing('InputsGone: erased'));
  await expect(fetched(join(slice.session.scratch, 'missing'))).rejects.toMatchObject({ code: 'InputsGone' });
  expect(slice.warnings).toMatchObject([{ code: 'ENOENT' }]);
});

test('A3: a segment that decrypts to other records than were committed is refused', async () => {
  const { fetched } = await aRange([{ ...segmentOf('forged'), digest: segmentOf('honest').digest }]);
  await expect(fetched()).rejects.toThrow(/does not open its commitment/);
});

test('X4, A3: a whole file of release 3 must open the commitment of its snapshot', async () => {
  const { digest: _, ...file } = segmentOf('all records');
  expect(await (await aRange([file], 'all records')).fetched()).toEqual(['all records']);
  await expect((await aRange([file], 'others')).fetched()).rejects.toThrow(/does not open its commitment/);
});

test('A2: segments come from the bucket that the Vault names', async () => {
  const { vault, fetched } = await aRange();
  vault.port.readRange.mockImplementationOnce(
    streaming({ urls: await aBucket((response, sealed) => response.end(sealed)) }),
  );
  expect(await fetched()).toEqual(TEXTS);
  expect(vault.port.readRange).toHaveBeenCalledOnce();
});

test.each<[string, string, Parameters<typeof aBucket>[0]]>([
  ['has lost a segment', 'VaultFaulty', (response) => response.writeHead(404).end()],
  ['hangs up', 'ECONNRESET', (response) => response.destroy()],
])('A2: a bucket that %s is logged as %s, and never asked again', async (_, code, answer) => {
  const { slice, vault, fetched } = await aRange();
  vault.port.readRange.mockImplementation(streaming({ urls: await aBucket(answer), bytes: sealedSegments(SEGMENTS) }));
  expect([await fetched(), await fetched()]).toEqual([TEXTS, TEXTS]);
  expect(vault.port.readRange.mock.calls.map(([{ takesUrls }]) => takesUrls)).toEqual([true, false, false]);
  expect(vault.port.readRange.mock.calls[1]![1]?.signal?.aborted).toBe(true);
  expect(slice.warnings).toEqual([{ code }]);
});

test('a slice that is stopped ends its download, and blames no bucket', async () => {
  const { slice, vault, fetched } = await aRange();
  vault.port.readRange.mockImplementationOnce(streaming({ urls: await aBucket(() => slice.stop()) }));
  await expect(fetched()).rejects.toMatchObject({ name: 'AbortError' });
  expect(slice.warnings).toEqual([]);
});

test('A2: only the linked files that the plan reads are fetched', async () => {
  const sources = ['floor', 'wing'].map((field) => ({
    name: field,
    derivation: { kind: 'boolean' as const, from: field, values: ['1'] },
    linked: { steps: [{ table: 'wards', fields: ['ward'], key: ['id'] }], field },
  }));
  const slice = await LoneSlice.start({ kind: 'report', sql: { ...planOf([scan()], [], []), sources } });
  slice.vault.ranges = rangesOf(2);
  slice.vault.linked = ['floor', 'beds', 'wing'].map((field) => ({ name: `wards:${field}`, ...segmentOf(field) }));
  const files = await new RangeFetcher(slice.link(), slice.vault.snapshot).fetchLinked(slice.session.scratch);
  expect(files.map((file) => `${file.name} has ${textOf(file)}`)).toEqual([
    'wards:floor has floor',
    'wards:wing has wing',
  ]);
});
