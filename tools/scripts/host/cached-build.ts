/**
 * Keeps what a build gave, until any file of the checkout changes. The demo, tests and benchmarks run in many
 * processes, which would each bundle the same programs. A release never uses this cache.
 */
import { spawnSync } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { deserialize, serialize } from 'node:v8';

const REPOSITORY = resolve(import.meta.dirname, '../../..');
/** npm lists here which packages it has installed. */
const INSTALLED = 'node_modules/.package-lock.json';

/** Git also lists deleted files, and a test may remove a new one at any time. No build can read those either. */
const contentOf = (path: string): Buffer | undefined => {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
};

/** Hashes the tracked files and the new ones. Returns undefined if git can't list them. */
const digestOf = (checkout: string): string | undefined => {
  // In a copy without its own repository, git would answer for a folder above.
  if (!existsSync(join(checkout, '.git'))) return undefined;
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const { status, stdout } = spawnSync('git', args, { cwd: checkout, encoding: 'utf8', maxBuffer: Infinity });
  if (status !== 0) return undefined;
  const hash = createHash('sha256').update(process.version);
  for (const file of [INSTALLED, ...stdout.split('\0')]) {
    const content = contentOf(join(checkout, file));
    if (content) hash.update(`\0${file}\0${content.length}\0`).update(content);
  }
  return hash.digest('hex');
};

/**
 * Returns the result of `build`, or a copy of an earlier one with this name. The result must be plain data, and depend
 * only on the name and the checkout.
 */
export const cachedBuild = async <T>(name: string, build: () => Promise<T>, checkout = REPOSITORY): Promise<T> => {
  const digest = digestOf(checkout);
  if (digest === undefined) return build();
  const file = join(checkout, 'build/cached', name);
  const kept = contentOf(file);
  if (kept?.toString('latin1', 0, digest.length) === digest) return deserialize(kept.subarray(digest.length)) as T;

  const result = await build();
  // A file that was edited meanwhile may be in the result in either form.
  if (digestOf(checkout) !== digest) return result;
  const draft = `${file}.${randomUUID()}`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(draft, Buffer.concat([Buffer.from(digest), serialize(result)]), { flush: true });
  renameSync(draft, file);
  return result;
};
