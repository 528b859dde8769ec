/**
 * Finds the name of a Move abort code, which the VM reports only as a number. An account's package
 * registry holds gzipped source with constants such as `const E_NOT_FOUND: u64 = 3;`.
 */
import { gunzipSync } from 'node:zlib';
import { unlessMalformed } from '@scs/protocol/core';
import { PackageMetadata } from '../../toolchain/package-metadata.ts';
import { bcs } from '@mysten/bcs';
import { addressBytes, keyOf, sha3 } from '../bytes.ts';
import type { ReadEntry } from './modules.ts';
import { resourceKey, structType } from '../state/state-keys.ts';
import type { AbortName, VmFailure } from './vm-status.ts';

const Registry = bcs.struct('PackageRegistry', { packages: bcs.vector(PackageMetadata) });
const registryType = structType('0x1::code::PackageRegistry');
const maxSourceBytes = 1024 * 1024;
const maxCachedRegistries = 100;
/** Matches an abort constant, and captures its doc comment, name and value. */
const abortConstant = /((?:^[ \t]*\/\/\/.*\n)*)^[ \t]*const (E\w*): u64 = (0x[0-9a-fA-F]+|\d+);/gm;

/** The keys are `MODULE:CODE`. */
type Names = ReadonlyMap<string, AbortName>;

const docCommentText = (comment: string): string => {
  const withoutSlashes = comment.replace(/^[ \t]*\/\/\/ ?/gm, '');
  return withoutSlashes.trim().replace(/\n/g, ' ');
};

const parseNames = (registry: Uint8Array): Names => {
  const names = new Map<string, AbortName>();
  for (const { modules } of Registry.parse(registry).packages) {
    for (const module of modules) {
      if (module.source.length === 0) continue;
      const source = gunzipSync(module.source, { maxOutputLength: maxSourceBytes }).toString('utf8');
      for (const [, comment = '', name = '', code = '0'] of source.matchAll(abortConstant))
        names.set(`${module.name}:${BigInt(code)}`, { name, description: docCommentText(comment) });
    }
  }
  return names;
};

/** Masks off the category that `std::error` adds to a reason code. */
const reasonMask = 0xffffn;

/**
 * Looks up abort code names in a package's metadata (`abortConstants`), parsing each registry once.
 * Unreadable metadata gives no names and no error, because publishers may omit it.
 */
export const openAbortNames = (): ((read: ReadEntry, failure: VmFailure) => AbortName | undefined) => {
  const cache = new Map<string, Names>();
  const cachedNames = (registry: Uint8Array): Names => {
    const digest = keyOf(sha3(registry));
    const known = cache.get(digest);
    if (known !== undefined) return known;
    if (cache.size >= maxCachedRegistries) cache.clear();
    const found: Names = unlessMalformed(() => parseNames(registry)) ?? new Map();
    cache.set(digest, found);
    return found;
  };
  return (read, failure) => {
    if (failure.kind !== 'abort') return undefined;
    const address = addressBytes(failure.address);
    const registry = address === undefined ? undefined : read(resourceKey(address, registryType));
    if (registry === undefined) return undefined;
    const names = cachedNames(registry);
    return (
      names.get(`${failure.module}:${failure.code}`) ?? names.get(`${failure.module}:${failure.code & reasonMask}`)
    );
  };
};
