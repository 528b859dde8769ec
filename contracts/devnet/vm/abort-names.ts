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
const cachedRegistries = 100;
/** Matches an abort constant, and captures its doc comment, name and value. */
const abortConstant = /((?:^[ \t]*\/\/\/.*\n)*)^[ \t]*const (E\w*): u64 = (0x[0-9a-fA-F]+|\d+);/gm;

type Names = ReadonlyMap<string, AbortName>;

const namesIn = (source: string): [bigint, AbortName][] =>
  [...source.matchAll(abortConstant)].map((m) => {
    const description = (m[1] ?? '')
      .replace(/^[ \t]*\/\/\/ ?/gm, '')
      .trim()
      .replace(/\n/g, ' ');
    return [BigInt(m[3] ?? '0'), { name: m[2] ?? '', description }];
  });

const namesOf = (registry: Uint8Array): Names => {
  const names = new Map<string, AbortName>();
  for (const { modules } of Registry.parse(registry).packages) {
    for (const module of modules) {
      if (module.source.length === 0) continue;
      const source = gunzipSync(module.source, { maxOutputLength: maxSourceBytes }).toString('utf8');
      for (const [code, name] of namesIn(source)) names.set(`${module.name}:${code}`, name);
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
  const parsed = new Map<string, Names>();
  const names = (registry: Uint8Array): Names => {
    const digest = keyOf(sha3(registry));
    const known = parsed.get(digest);
    if (known !== undefined) return known;
    if (parsed.size >= cachedRegistries) parsed.clear();
    const found: Names = unlessMalformed(() => namesOf(registry)) ?? new Map();
    parsed.set(digest, found);
    return found;
  };
  return (read, failure) => {
    if (failure.kind !== 'abort') return undefined;
    const address = addressBytes(failure.address);
    const registry = address === undefined ? undefined : read(resourceKey(address, registryType));
    if (registry === undefined) return undefined;
    const table = names(registry);
    return (
      table.get(`${failure.module}:${failure.code}`) ?? table.get(`${failure.module}:${failure.code & reasonMask}`)
    );
  };
};
