import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { zstdDecompressSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { archiveEntries, blobFile, compressImage, storeImage, storeLayer } from './oci.ts';
import { withParentFolders, type TarEntry, tarOf } from './tar.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oci-'));
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});

const long = `app/${'deep/'.repeat(24)}file.txt`;
const entries = (): TarEntry[] => [
  { path: 'usr/bin/tool', mode: 0o755, file: join(folder, 'tool') },
  { path: long, mode: 0o644, bytes: Buffer.from('far down') },
  { path: 'lib', mode: 0o777, link: 'usr/lib' },
  { path: 'data', mode: 0o700, owner: 65532, folder: true },
];

const imageOf = async (content: string, mode: number, entrypoint: string): Promise<string> =>
  storeImage('example/tool:1', { entrypoint: [entrypoint] }, [
    await storeLayer([{ path: 'x', mode, bytes: Buffer.from(content) }]),
  ]).digest;

test('an archive is what tar reads', async () => {
  writeFileSync(join(folder, 'tool'), 'x'.repeat(1500));
  const archive = join(folder, 'a.tar');
  writeFileSync(archive, await buffer(tarOf(withParentFolders(entries()))));
  const listed = execFileSync('tar', ['--numeric-owner', '-tvf', archive], { encoding: 'utf8' });
  expect(listed).toMatch(/-rwxr-xr-x 0\/0 +1500 1970-01-01 \d\d:\d\d usr\/bin\/tool/);
  expect(listed).toMatch(/drwx------ 65532\/65532 .* data\//);
  expect(listed).toMatch(/lib -> usr\/lib/);
  expect(execFileSync('tar', ['-xOf', archive, long], { encoding: 'utf8' })).toBe('far down');
});

test('a layer has the same digest on every machine and day', async () => {
  writeFileSync(join(folder, 'tool'), 'x'.repeat(1500));
  expect((await storeLayer(entries())).digest).toMatchInlineSnapshot(
    `"sha256:8a943fbcf28a8b27e3833c76907f809ab22294739d6ee0cbfdf0a3e63132265d"`,
  );
});

test.each([
  ['is missing', () => join(folder, 'none')],
  ['is not as long as it says', () => '/proc/self/status'],
])('a file that %s is named', async (_, file) => {
  await expect(buffer(tarOf([{ path: 'x', mode: 0o644, file: file() }]))).rejects.toThrow('x could not be archived');
});

test('the same content gives the same image, whatever the order, the time and the place of its files', async () => {
  const digests = await Promise.all(
    ['one', 'two'].map(async (place, turn) => {
      mkdirSync(join(folder, place));
      const file = join(folder, place, 'tool');
      writeFileSync(file, 'tool');
      utimesSync(file, turn * 1000, turn * 1000);
      const list: TarEntry[] = [
        { path: 'usr/bin/tool', mode: 0o755, file },
        { path: 'etc/x', mode: 0o644, bytes: Buffer.from('x') },
      ];
      const layer = await storeLayer(turn === 0 ? list : list.toReversed());
      return storeImage('example/tool:1', { entrypoint: ['/usr/bin/tool'] }, [layer]).digest;
    }),
  );
  expect(digests[0]).toBe(digests[1]);
});

test('a changed file, mode or entry point gives another image', async () => {
  expect(
    new Set(
      await Promise.all([
        imageOf('a', 0o644, '/x'),
        imageOf('b', 0o644, '/x'),
        imageOf('a', 0o755, '/x'),
        imageOf('a', 0o644, '/y'),
      ]),
    ).size,
  ).toBe(4);
});

test('a file replaced in place is packed again', async () => {
  const file = join(folder, 'tool');
  writeFileSync(file, 'old');
  const before = await storeLayer([{ path: 'tool', mode: 0o755, file }]);
  rmSync(file);
  writeFileSync(file, 'new');
  utimesSync(file, 5, 5);
  expect((await storeLayer([{ path: 'tool', mode: 0o755, file }])).digest).not.toBe(before.digest);
});

test('an archive leaves out blobs that are there already, and keeps the index', async () => {
  const base = await storeLayer([{ path: 'base', mode: 0o644, bytes: Buffer.from('base') }]);
  const image = storeImage('example/tool:1', { entrypoint: ['/x'] }, [base]);
  const paths = (present: Set<string>): string[] => archiveEntries([image], present).map(({ path }) => path);
  expect(paths(new Set())).toContain(`blobs/${base.digest.replace(':', '/')}`);
  expect(paths(new Set([base.digest]))).not.toContain(`blobs/${base.digest.replace(':', '/')}`);
  expect(paths(new Set([base.digest]))).toContain('index.json');
});

/** Text of 7 MB, which is longer than the compressor's window. */
const squares = (): Buffer => Buffer.from(Array.from({ length: 600_000 }, (_, i) => i * i).join(' '));

test('a compressed image has the same digest on every machine, and the same content', async () => {
  const layer = await storeLayer([{ path: 'squares', mode: 0o644, bytes: squares() }]);
  const plain = storeImage('example/tool:1', { architecture: 'amd64', entrypoint: ['/x'] }, [layer]);
  const image = await compressImage(plain);
  const [compressed, config] = image.blobs;
  expect(image.digest).toMatchInlineSnapshot(
    `"sha256:5949cb415f740118b355ac700a9b2a2e028bc2e4b24a9e835c2aa6fce48e4a92"`,
  );
  expect(compressed?.mediaType).toBe('application/vnd.oci.image.layer.v1.tar+zstd');
  const unpacked = zstdDecompressSync(readFileSync(blobFile(compressed!.digest)));
  expect(unpacked.equals(readFileSync(blobFile(layer.digest)))).toBe(true);
  // The config names the layers by their uncompressed digests.
  expect(config).toEqual(plain.blobs[1]);
  expect(await compressImage(plain)).toEqual(image);
});

test('two entries for one path are refused', async () => {
  symlinkSync('a', join(folder, 'link'));
  expect(() => withParentFolders([entries()[2]!, entries()[2]!])).toThrow('two entries for lib');
});
