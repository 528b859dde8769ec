/** The basics that all rules use: encodings, amounts, keys, Merkle maps, certificates and codes. */
export {
  asMicroRho,
  asRho,
  epsilonFor,
  fitEpsilonFor,
  formatEpsilon,
  formatSym,
  type InUnit,
  type MicroEpsilon,
  type MicroRhoNumber,
  parseEpsilon,
  parseSym,
  percentText,
  type Rho,
  rhoFor,
  rhoOfEpsilon,
  type Sym,
  U64_MAX,
} from './amounts.ts';
export {
  certificateFault,
  committeeIn,
  decideMessage,
  digestFault,
  encodeHead,
  entryDigest,
  FIRST_GENERATION,
  generationAfter,
  generationAt,
  leafFault,
  MASTERS,
  QUORUM,
  sameHead,
  type Certificate,
  type CertificateVote,
  type CertifiedDigest,
  type CertifiedLeaf,
  type Committee,
  type Head,
  type LeafPiece,
} from './certificate.ts';
export { DAY_MS, dayNumber, instantMs } from './dates.ts';
export { quoteIdentifier, quoteLiteral } from './quoting.ts';
export { concat, equalBytes, fromHex, fromUtf8, hex, utf8 } from './encoding/bytes.ts';
export { decodeCanonical, decodeCanonicalAs, encodeCanonical, isCanonicallyEqual } from './encoding/canonical.ts';
export { digest, isDigest, sha256Hex, sha3, taggedHash, type Digest } from './encoding/hash.ts';
export { parseJsonAs, unlessMalformed } from './encoding/malformed.ts';
export { addressOf, publicKeyOf, sign, signerOf, verifySignature } from './keys.ts';
export { leafKinds, type LeafKind } from './leaf-kinds.ts';
export {
  decodeEntries,
  EMPTY_PART,
  encodeEntries,
  isPartOf,
  MAX_PREFIX_BITS,
  partAt,
  withPart,
  type MerkleEntry,
  type MerklePart,
} from './merkle-parts.ts';
export { derNodes } from './encoding/der.ts';
export { MerkleMap, verifyEntryPath, type EvictedValueLoader } from './merkle.ts';
export {
  asFlag,
  ifSettable,
  joinMessages,
  mention,
  type Mention,
  type Message,
  msg,
  perTool,
  type Setting,
  SETTINGS,
  type Spelling,
  spellOut,
  type Tool,
} from './message.ts';
export { moveAbort } from './move-abort.ts';
export { nearestName } from './nearest-name.ts';
export { isNoteCode, isStatementNote, type ImportWarningCode, type NoteCode } from './note-codes.ts';
export {
  type Advice,
  advisingNote,
  distinctNotes,
  MORE_BUDGET,
  moreBudget,
  type Note,
  noteOf,
  type NoteSeverity,
  type NoteSubject,
  prefixedNote,
  reworded,
  textsOf,
  withAdvice,
  wordingOf,
} from './notes.ts';
export {
  INTRODUCED_IN,
  NEWEST_PROTOCOL,
  OLDEST_SERVED_PROTOCOL,
  versionHas,
  type ProtocolFeature,
} from './protocol-version.ts';
export { RecentCache } from './recent-cache.ts';
export { explain, rejectionCodes, type Rejection } from './rejection.ts';
export { waysToAHome } from './ways-to-a-home.ts';
export { once, remembered } from './remembered.ts';
export { Address, Hex32, KubeName } from './schemas.ts';
export { encodePadded, paddedCount, paddedDurationMs, paddedFileSize, stripPadding, WIDEST_SUM } from './size-class.ts';
export { signStatement, verifyStatement, type StatementKind } from './statements.ts';
export type { ErrorCode } from './gen/error-code.ts';
export { someOf } from './lists.ts';
