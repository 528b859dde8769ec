/** The basics that all rules use: encodings, amounts, keys, Merkle maps, certificates and codes. */
export { formatEpsilon, formatSym, parseEpsilon, parseSym, percentText, rhoOfEpsilon, U64_MAX } from './amounts.ts';
export * from './certificate.ts';
export * from './dates.ts';
export * from './encoding/bytes.ts';
export { decodeCanonical, decodeCanonicalAs, encodeCanonical } from './encoding/canonical.ts';
export { digest, isDigest, sha256Hex, sha3, taggedHash, type Digest } from './encoding/hash.ts';
export * from './encoding/malformed.ts';
export { addressOf, publicKeyOf, sign, signerOf, verifySignature } from './keys.ts';
export * from './leaf-kinds.ts';
export * from './merkle-parts.ts';
export { MerkleMap, verifyEntryPath, type EvictedValueLoader } from './merkle.ts';
export { moveAbort } from './move-abort.ts';
export * from './nearest-name.ts';
export { FIRST_PROTOCOL, INTRODUCED_IN, NEWEST_PROTOCOL, versionHas } from './protocol-version.ts';
export * from './recent-cache.ts';
export { explain, rejectionCodes, type Rejection } from './rejection.ts';
export * from './size-class.ts';
export { signStatement, verifyStatement, type StatementKind } from './statements.ts';
