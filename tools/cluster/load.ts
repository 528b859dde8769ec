/** Puts images into the cluster's containerd, with its command-line tool `ctr`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { containerdSocket } from './node-config.ts';
import { packImages, type UnpackedImage } from '../images/oci/build-image.ts';
import { archiveEntries, type Image } from '../images/oci/oci.ts';
import { run } from '../scripts/host/run.ts';
import { tarOf } from '../images/oci/tar.ts';

const KEPT_ERROR_CHARACTERS = 4096;

const ctrFlags = (folder: string): string[] => ['--address', containerdSocket(folder), '--namespace', 'k8s.io'];
const ctr = (folder: string, ...args: readonly string[]): Promise<string> => run('ctr', [...ctrFlags(folder), ...args]);

/** Writes images as one OCI archive that any tool can import. */
export const writeArchive = async (images: readonly UnpackedImage[], file: string): Promise<void> =>
  pipeline(Readable.from(tarOf(archiveEntries(await packImages(images)))), createWriteStream(file));

/** Imports OCI archives into the cluster's containerd. */
export const importArchives = async (folder: string, files: readonly string[]): Promise<void> => {
  for (const file of files) await ctr(folder, 'images', 'import', file);
};

const loadedDigestsByRef = async (folder: string): Promise<Map<string, string>> => {
  const [_heading, ...rows] = (await ctr(folder, 'images', 'list')).split('\n');
  const digestByRef = new Map<string, string>();
  for (const row of rows) {
    const [ref = '', _mediaType, digest = ''] = row.split(/\s+/);
    digestByRef.set(ref, digest);
  }
  return digestByRef;
};

const loadedBlobDigests = async (folder: string): Promise<Set<string>> => {
  const lines = (await ctr(folder, 'content', 'list', '--quiet')).split('\n');
  return new Set(lines.filter((line) => line !== ''));
};

/** Pipes an archive of the images into `ctr`, without the blobs that are loaded already. */
const streamImages = async (
  folder: string,
  images: readonly Image[],
  loadedBlobs: ReadonlySet<string>,
): Promise<void> => {
  const child = spawn('ctr', [...ctrFlags(folder), 'images', 'import', '-'], { stdio: ['pipe', 'ignore', 'pipe'] });
  let errors = '';
  child.stderr.on('data', (chunk: Buffer) => {
    errors = (errors + chunk.toString('utf8')).slice(-KEPT_ERROR_CHARACTERS);
  });
  const closed = once(child, 'close');
  try {
    await pipeline(Readable.from(tarOf(archiveEntries(images, loadedBlobs))), child.stdin);
  } catch (error) {
    await closed;
    throw new Error(`importing images failed: ${errors}`, { cause: error });
  }
  const [code]: unknown[] = await closed;
  if (code !== 0) throw new Error(`importing images failed: ${errors}`);
};

/** Imports the built images that containerd lacks, and returns their references. */
export const importImages = async (folder: string, images: readonly Image[]): Promise<string[]> => {
  const digestByRef = await loadedDigestsByRef(folder);
  const missing = images.filter(({ ref, digest }) => digestByRef.get(ref) !== digest);
  if (missing.length === 0) return [];
  await streamImages(folder, missing, await loadedBlobDigests(folder));
  return missing.map(({ ref }) => ref);
};
