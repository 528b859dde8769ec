/** The images that run in enclaves, read from the OCI archives of a release (rule A2). */
import { hash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { extract } from 'tar-stream';
import * as z from 'zod';
import { fileReadError, ScsError } from '@scs/client/core';
import { COMMIT } from './allowed.ts';

export const ENCLAVE_IMAGES = ['scs-enclave-sidecar', 'scs-executor', 'scs-reader'] as const;
const [SIDECAR, , READER] = ENCLAVE_IMAGES;
export interface EnclaveImage {
  readonly name: string;
  /** The digest of the image's manifest, as `sha256:HEX`. */
  readonly digest: string;
  /** The commit that the archive claims to be built from. The digest does not cover it. */
  readonly commit: string | undefined;
}

const PROGRAM = 'app/main.mjs';
/**
 * Larger files are skipped: the layers of Node and native libraries. The manifest's digest covers
 * them.
 */
const MAX_READ_BYTES = 32 * 1024 ** 2;
const Descriptor = z.object({ digest: z.string().regex(/^sha256:[0-9a-f]{64}$/) });
const REVISION = 'org.opencontainers.image.revision';
const Annotations = z.object({ [REVISION]: z.string().regex(COMMIT).optional().catch(undefined) });
const Index = z.object({ manifests: z.tuple([Descriptor.extend({ annotations: Annotations.optional() })]) });
const Manifest = z.object({ layers: z.array(Descriptor).min(1) });

const archiveOf = (release: string, name: string): string => join(release, 'images', `${name}.tar`);
const invalid = (file: string, why: string): ScsError =>
  new ScsError('ImageInvalid', `${file} is not an image as make images writes it: ${why}.`);

/** Reads a tar archive's files of up to MAX_READ_BYTES, by name. */
const smallFiles = async (tar: Readable, file: string): Promise<ReadonlyMap<string, Buffer>> => {
  const files = new Map<string, Buffer>();
  const entries = extract();
  tar.on('error', (cause) => entries.destroy(cause)).pipe(entries);
  try {
    for await (const entry of entries)
      if (entry.header.type === 'file' && entry.header.size <= MAX_READ_BYTES)
        files.set(entry.header.name, await buffer(entry));
      else entry.resume();
    return files;
  } catch (cause) {
    throw cause instanceof Error && 'syscall' in cause
      ? fileReadError(cause, file, 'an OCI archive')
      : invalid(file, 'it is no whole tar archive');
  } finally {
    tar.destroy();
  }
};

/** Opens an OCI archive. Each blob is checked against its digest when it is read. */
const openArchive = async (file: string, name: string) => {
  const files = await smallFiles(createReadStream(file, { highWaterMark: 1024 ** 2 }), file);
  const blob = (digest: string): Buffer => {
    const bytes = files.get(`blobs/${digest.replace(':', '/')}`);
    if (!bytes || `sha256:${hash('sha256', bytes)}` !== digest)
      throw invalid(file, `its part ${digest} is missing or altered`);
    return bytes;
  };
  const read = <T>(schema: z.ZodType<T>, json: Buffer | undefined, problem: string): T => {
    try {
      return schema.parse(JSON.parse(String(json)));
    } catch {
      throw invalid(file, problem);
    }
  };
  const [{ digest, annotations }] = read(
    Index,
    files.get('index.json'),
    'it has no index.json with one image',
  ).manifests;
  const { layers } = read(Manifest, blob(digest), 'its manifest lists no layers');
  return { image: { name, digest, commit: annotations?.[REVISION] }, lastLayer: () => blob(layers.at(-1)!.digest) };
};

/** The sidecar's image, and the measurement that it reports in simulation. Throws ScsError. */
export const simulatedSidecar = async (
  release: string,
): Promise<{ readonly image: EnclaveImage; readonly measurement: string }> => {
  const file = archiveOf(release, SIDECAR);
  const { image, lastLayer } = await openArchive(file, SIDECAR);
  const program = (await smallFiles(Readable.from([lastLayer()]), file)).get(PROGRAM);
  if (!program) throw invalid(file, `its last layer has no ${PROGRAM}`);
  return { image, measurement: hash('sha384', program) };
};

/** Reads a release's enclave images. The reader's image may be absent. Throws ScsError. */
export const enclaveImages = async (release: string): Promise<readonly EnclaveImage[]> => {
  const images: EnclaveImage[] = [];
  for (const name of ENCLAVE_IMAGES) {
    const file = archiveOf(release, name);
    if (name !== READER || existsSync(file)) images.push((await openArchive(file, name)).image);
  }
  return images;
};

/** Names the images as guests pull them. */
export const referencesOf = (images: readonly EnclaveImage[], registry: string): string[] =>
  images.map(({ name, digest }) => `${registry.replace(/\/$/, '')}/${name}@${digest}`);

export const refersTo = (reference: string, { digest }: EnclaveImage): boolean => reference.endsWith(`@${digest}`);
/** Returns the first reference that matches none of `images`. */
export const foreignImage = (references: readonly string[], images: readonly EnclaveImage[]): string | undefined =>
  references.find((reference) => !images.some((image) => refersTo(reference, image)));
