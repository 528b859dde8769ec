/**
 * A store of OCI images (image-spec 1.1) in the cache, which all images share. `blobs/` holds the
 * layers, configs and manifests by digest. `layers/` holds a descriptor for each set of files that
 * was packed before, so that unchanged files are not packed again.
 */
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import tarStream from 'tar-stream/package' with { type: 'json' };
import { cacheFolder } from '../../scripts/host/paths.ts';
import { withParentFolders, type TarEntry, tarOf } from './tar.ts';
import { compress, COMPRESSOR } from './zstd.ts';

/** A reference to a blob. */
export type Descriptor = { mediaType: string; digest: string; size: number };

/** An image in the store: enough to write it out as an OCI archive. */
export type Image = {
  ref: string;
  digest: string;
  manifest: Descriptor;
  blobs: readonly Descriptor[];
  /** These go into the archive's index, so they do not affect the digest. */
  annotations?: Readonly<Record<string, string>>;
};

const layerType = 'application/vnd.oci.image.layer.v1.tar';
const compressedLayerType = `${layerType}+zstd`;
const configType = 'application/vnd.oci.image.config.v1+json';
const indexType = 'application/vnd.oci.image.index.v1+json';
const manifestType = 'application/vnd.oci.image.manifest.v1+json';

const storeFolder = (): string => join(cacheFolder(), 'images');
export const blobFile = (digest: string): string => join(storeFolder(), 'blobs', digest.replace(':', '-'));

const sha256 = (bytes: Buffer | string): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

const writeAtomically = (file: string, content: Buffer | string): void => {
  const partial = `${file}.${process.pid}.partial`;
  writeFileSync(partial, content);
  renameSync(partial, file);
};

const storeBytes = (mediaType: string, bytes: Buffer): Descriptor => {
  mkdirSync(join(storeFolder(), 'blobs'), { recursive: true });
  const digest = sha256(bytes);
  writeAtomically(blobFile(digest), bytes);
  return { mediaType, digest, size: bytes.length };
};

const storeJson = (mediaType: string, value: object): Descriptor =>
  storeBytes(mediaType, Buffer.from(JSON.stringify(value)));

/** Returns values that change when an entry's content does, without reading any file. */
const contentFingerprint = (entry: TarEntry): (string | number)[] => {
  if ('file' in entry) {
    const { size, mtimeMs, ino } = statSync(entry.file);
    return [entry.file, size, mtimeMs, ino];
  }
  if ('bytes' in entry) return [sha256(entry.bytes)];
  if ('link' in entry) return [entry.link];
  return [''];
};

/**
 * A layer's cache key covers the packer's version, and each file's name, mode and identity on disk.
 */
const layerKey = (entries: readonly TarEntry[]): string => {
  const facts = entries.map((entry) => [entry.path, entry.mode, entry.owner ?? 0, ...contentFingerprint(entry)]);
  return sha256(JSON.stringify([tarStream.version, facts])).slice('sha256:'.length);
};

const readDescriptor = (file: string, mediaType: string): Descriptor | undefined => {
  if (!existsSync(file)) return undefined;
  const value: unknown = JSON.parse(readFileSync(file, 'utf8'));
  if (typeof value !== 'object' || value === null || !('digest' in value) || !('size' in value)) return undefined;
  const { digest, size } = value;
  return typeof digest === 'string' && typeof size === 'number' ? { mediaType, digest, size } : undefined;
};

/** Layers that are being made, by descriptor file. Images built together share their base. */
const making = new Map<string, Promise<Descriptor>>();

/** Finds the layer that was made before under this key, or else makes it. */
const cachedLayer = async (key: string, mediaType: string, make: () => Promise<Descriptor>): Promise<Descriptor> => {
  const descriptorFile = join(storeFolder(), 'layers', `${key}.json`);
  const cached = readDescriptor(descriptorFile, mediaType);
  if (cached !== undefined && existsSync(blobFile(cached.digest))) return cached;
  const makeAndRecord = async (): Promise<Descriptor> => {
    for (const part of ['layers', 'blobs']) mkdirSync(join(storeFolder(), part), { recursive: true });
    const layer = await make();
    writeAtomically(descriptorFile, JSON.stringify(layer));
    return layer;
  };
  const layer = making.get(descriptorFile) ?? makeAndRecord().finally(() => making.delete(descriptorFile));
  making.set(descriptorFile, layer);
  return layer;
};

const packLayer = async (entries: readonly TarEntry[]): Promise<Descriptor> => {
  const partial = join(storeFolder(), 'blobs', `layer.${randomUUID()}.partial`);
  const hash = createHash('sha256');
  const hashed = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of tarOf(entries)) {
      hash.update(chunk);
      yield chunk;
    }
  };
  await writeFile(partial, hashed());
  const { size } = statSync(partial);
  const layer = { mediaType: layerType, digest: `sha256:${hash.digest('hex')}`, size };
  renameSync(partial, blobFile(layer.digest));
  return layer;
};

/** Packs entries as one uncompressed layer, or finds the one packed before from the same files. */
export const storeLayer = async (given: readonly TarEntry[]): Promise<Descriptor> => {
  const entries = withParentFolders(given);
  return cachedLayer(layerKey(entries), layerType, () => packLayer(entries));
};

const compressLayer = ({ digest }: Descriptor): Promise<Descriptor> =>
  cachedLayer(`${digest.replace(':', '-')}.${COMPRESSOR}`, compressedLayerType, async () =>
    storeBytes(compressedLayerType, await compress(await readFile(blobFile(digest)))),
  );

export type Architecture = 'amd64' | 'arm64';
export type ImageConfig = {
  architecture?: Architecture;
  entrypoint: readonly string[];
  args?: readonly string[];
  user?: string;
  environment?: Readonly<Record<string, string>>;
  labels?: Readonly<Record<string, string>>;
};

const storeManifest = (ref: string, config: Descriptor, layers: readonly Descriptor[]): Image => {
  const manifest = storeJson(manifestType, { schemaVersion: 2, mediaType: manifestType, config, layers });
  return { ref, digest: manifest.digest, manifest, blobs: [...layers, config, manifest] };
};

/** Writes config and manifest over layers. The same layers and config give the same digest. */
export const storeImage = (ref: string, config: ImageConfig, layers: readonly Descriptor[]): Image => {
  const environment = { PATH: '/usr/local/bin:/usr/bin:/bin', ...config.environment };
  const configBlob = storeJson(configType, {
    created: '1970-01-01T00:00:00Z',
    architecture: config.architecture ?? (process.arch === 'arm64' ? 'arm64' : 'amd64'),
    os: 'linux',
    config: {
      Entrypoint: config.entrypoint,
      ...(config.args === undefined ? {} : { Cmd: config.args }),
      User: config.user ?? '65532:65532',
      Env: Object.entries(environment).map(([name, value]) => `${name}=${value}`),
      WorkingDir: '/',
      ...(config.labels && { Labels: config.labels }),
    },
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => digest) },
  });
  return storeManifest(ref, configBlob, layers);
};

/**
 * Compresses the layers of an image that `storeImage` gave, for an archive or a registry. A local
 * cluster takes them uncompressed, which is faster.
 */
export const compressImage = async ({ ref, blobs }: Image, { keepsLastLayer = false } = {}): Promise<Image> => {
  const config = blobs.find(({ mediaType }) => mediaType === configType)!;
  const layers = blobs.filter(({ mediaType }) => mediaType === layerType);
  const kept = keepsLastLayer ? layers.splice(-1) : [];
  return storeManifest(ref, config, [...(await Promise.all(layers.map(compressLayer))), ...kept]);
};

/** Joins the images of one program under one digest, from which each node picks its own. */
export const storeIndex = (variants: readonly { architecture: Architecture; image: Image }[]): Image => {
  const manifests = variants.map(({ architecture, image }) => ({
    ...image.manifest,
    platform: { architecture, os: 'linux' },
  }));
  const index = storeJson(indexType, { schemaVersion: 2, mediaType: indexType, manifests });
  const blobs = [...variants.flatMap(({ image }) => image.blobs), index];
  return { ref: variants[0]!.image.ref, digest: index.digest, manifest: index, blobs };
};

/** Returns the image's item in an archive's index.json, which tells importers its name. */
const annotatedManifest = ({ ref, manifest, annotations }: Image): object => {
  const tag = ref.slice(ref.lastIndexOf(':') + 1);
  return {
    ...manifest,
    annotations: { 'io.containerd.image.name': ref, 'org.opencontainers.image.ref.name': tag, ...annotations },
  };
};

const blobEntry = (digest: string): TarEntry => ({
  path: `blobs/${digest.replace(':', '/')}`,
  mode: 0o644,
  file: blobFile(digest),
});

/** Entries of an OCI archive of the images, without the blobs in `present`. */
export const archiveEntries = (images: readonly Image[], present: ReadonlySet<string> = new Set()): TarEntry[] => {
  const digests = new Set(images.flatMap(({ blobs }) => blobs).map(({ digest }) => digest));
  const missingDigests = [...digests].filter((digest) => !present.has(digest));
  const index = { schemaVersion: 2, mediaType: indexType, manifests: images.map(annotatedManifest) };
  return withParentFolders([
    { path: 'oci-layout', mode: 0o644, bytes: Buffer.from('{"imageLayoutVersion":"1.0.0"}') },
    { path: 'index.json', mode: 0o644, bytes: Buffer.from(JSON.stringify(index)) },
    ...missingDigests.map(blobEntry),
  ]);
};
