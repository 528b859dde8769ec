/**
 * Keeps V8's compiled code for the plugin's chunks in the user's cache folder
 * (docs/design/tooling.md, "The plugin's start"). A file holds a checksum and bytecode, and nothing that a command has
 * read. The loader carries this module unbundled, so it imports only Node's.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { cachedDataVersionTag } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

/** Shorter code compiles as fast as its file is read. */
const MIN_CHARACTERS = 50_000;
const CHECKSUM_BYTES = 4;
const MAX_AGE_MS = 30 * 86_400_000;

/**
 * Returns undefined if `work` throws. Every command works without the cache, so a full or read-only
 * disk is no error.
 */
const attempt = <T>(work: () => T): T | undefined => {
  try {
    return work();
  } catch {
    return undefined;
  }
};

/**
 * Whether the user owns `path`, and nobody else can write it. The cached code runs beside the
 * user's keys.
 */
const isPrivate = (path: string): boolean => {
  const { uid, mode } = statSync(path);
  return uid === process.getuid?.() && (mode & 0o022) === 0;
};

/** Returns the cache file for `digest`, or undefined if the cache folder is not private. */
const pathOf = (digest: string): string | undefined => {
  const cache = resolve(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'));
  const folder = join(cache, 'symphony-scs-plugin');
  // Under sudo, root must not create the cache folder of another user.
  if (!(attempt(() => isPrivate(cache)) ?? isPrivate(dirname(cache)))) return undefined;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return isPrivate(folder) ? join(folder, `${digest}-${process.version}-${cachedDataVersionTag()}`) : undefined;
};

/**
 * Returns the cached bytecode if its checksum fits. V8 does not notice damaged bytecode, and would
 * run it.
 */
const read = (path: string): Buffer | undefined => {
  const file = readFileSync(path);
  const bytecode = file.subarray(CHECKSUM_BYTES);
  return file.readUInt32BE() === crc32(bytecode) ? bytecode : undefined;
};

/** Writes a cache file atomically, and deletes the expired ones. */
const write = (path: string, bytecode: Buffer): void => {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32BE(crc32(bytecode));
  const draft = `${path}.${process.pid}`;
  writeFileSync(draft, Buffer.concat([checksum, bytecode]), { mode: 0o600 });
  renameSync(draft, path);
  for (const name of readdirSync(dirname(path))) {
    const other = join(dirname(path), name);
    if (Date.now() - statSync(other).mtimeMs > MAX_AGE_MS) rmSync(other);
  }
};

const unsaved = new Map<string, Script>();
// Save at exit, when a script also has the functions that were compiled on their first call.
process.once('exit', () => {
  for (const [path, script] of unsaved) attempt(() => write(path, script.createCachedData()));
});

/** Returns the value of the expression `code`, which `digest` identifies. */
export const evaluate = (code: string, filename: string, digest: string): unknown => {
  const path = code.length < MIN_CHARACTERS ? undefined : attempt(() => pathOf(digest));
  const cachedData = path === undefined ? undefined : attempt(() => read(path));
  const script = new Script(code, { filename, cachedData });
  if (path !== undefined && script.cachedDataRejected !== false) unsaved.set(path, script);
  return script.runInThisContext();
};
