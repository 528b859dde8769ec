/**
 * The certified record of a task, as an enterprise reads it (rule N6, ADR 0083). A narrow task's
 * leaf is its whole record. A wide task's leaf is its head, and comes with the pieces that the
 * reader asked for, so that no Vault has to read what the others state.
 */
import type { CertifiedLeaf, LeafPiece } from '../core/certificate.ts';
import { fromHex } from '../core/encoding/bytes.ts';
import { decodeTrusted } from '../core/encoding/canonical.ts';
import { verifyEntryPath } from '../core/merkle.ts';
import { encodedAttestationDigest } from '../task/evidence.ts';
import type { TaskRecord } from '../task/task-record.ts';
import { decodedOnce, type State } from './state.ts';
import {
  attestationPiece,
  isStoredHead,
  joinPieces,
  partPiece,
  pieceDigest,
  pieceKey,
  ROSTER,
  SET,
  type Roster,
  type StoredHead,
  type StoredPart,
} from './wide-task.ts';

export type TaskLeaf = Pick<CertifiedLeaf, 'value' | 'pieces'>;

/** Selects pieces of a wide task. Every reader gets the head, and each Vault's name and state. */
export interface TaskReading {
  /** The Vaults whose parts and reviews are read: `namespace/name`, `namespace/*` or `*`. */
  readonly vaults?: readonly string[];
  /** Adds the attestations of those Vaults' enclaves. */
  readonly attestations?: boolean;
  /** Adds the mask set. */
  readonly set?: boolean;
}
export const readsVault = ({ vaults = [] }: TaskReading): ((vault: string) => boolean) => {
  const named = new Set(vaults);
  return (vault) => named.has(vault) || named.has('*') || named.has(`${vault.slice(0, vault.indexOf('/'))}/*`);
};

/** Returns undefined unless the leaf is the head of a wide task. */
const wideHeadOf = ({ value }: TaskLeaf): StoredHead | undefined => {
  const head = decodeTrusted(fromHex(value)) as TaskRecord;
  return isStoredHead(head) ? head : undefined;
};
/** The key `"outline":{"` in hex. Quotes within a text are escaped, so no text contains it. */
const OUTLINE_FIELD = '226f75746c696e65223a7b22';
export const isWideLeaf = (leaf: TaskLeaf): boolean =>
  leaf.value.includes(OUTLINE_FIELD) && wideHeadOf(leaf) !== undefined;

/** Returns the pieces that go with a task's leaf, except lists whose digests the reader knows. */
export const piecesToSend = (
  state: State,
  uid: string,
  reading: TaskReading,
  known: readonly string[] = [],
): readonly LeafPiece[] => {
  const joined = state.wideTask(uid);
  if (!joined) return [];
  const { record, outline, tree } = joined;
  const reads = readsVault(reading);
  const names = [
    ...(known.includes(outline.roster) ? [] : [ROSTER]),
    ...(reading.set && outline.members && !known.includes(outline.members) ? [SET] : []),
    ...record.parts.flatMap(({ vault }) =>
      reads(vault) ? [partPiece(vault), ...(reading.attestations ? [attestationPiece(vault)] : [])] : [],
    ),
  ];
  return names.flatMap((name) => {
    const value = state.map.get(pieceKey(uid, name));
    return value ? [{ name, value, siblings: tree.prove(name)?.siblings ?? [] }] : [];
  });
};

/**
 * Whether the piece is the roster or the mask set. Both are large and change rarely, so a reader
 * keeps them between reads.
 */
export const isList = ({ name }: LeafPiece): boolean => name === ROSTER || name === SET;
const listDigests = new WeakMap<Uint8Array, string>();
export const listDigest = ({ value }: LeafPiece): string => {
  const found = listDigests.get(value) ?? pieceDigest(value);
  listDigests.set(value, found);
  return found;
};

/**
 * Returns just the pieces that the reading needs, or undefined if one is missing or is not the one
 * that the head commits to. The caller must have verified the leaf. `offered` is untrusted.
 */
export const provenPieces = (
  leaf: TaskLeaf,
  reading: TaskReading,
  offered: readonly LeafPiece[],
): readonly LeafPiece[] | undefined => {
  const head = wideHeadOf(leaf);
  if (!head) return [];
  const { outline } = head;
  const byName = Map.groupBy(offered, ({ name }) => name);
  const proven: LeafPiece[] = [];
  // Adds the first offered piece of this name that fits to `proven`, and returns its value.
  const take = (name: string, fits: (piece: LeafPiece) => boolean): unknown => {
    const piece = byName.get(name)?.find(fits);
    if (piece) proven.push(piece);
    return piece && decodedOnce(piece.value);
  };
  const roster = take(ROSTER, (piece) => listDigest(piece) === outline.roster) as Roster | undefined;
  if (!roster) return undefined;
  if (reading.set && outline.members && !take(SET, (piece) => listDigest(piece) === outline.members)) return undefined;
  const root = fromHex(outline.parts);
  const reads = readsVault(reading);
  const hasPiecesOf = ({ vault }: Roster['vaults'][number]): boolean => {
    const isInTree = (piece: LeafPiece): boolean => verifyEntryPath(root, piece.name, piece.value, piece);
    const part = take(partPiece(vault), isInTree) as StoredPart | undefined;
    if (!part?.enclave || !reading.attestations || head.state !== 'dispatched') return part !== undefined;
    return (
      take(attestationPiece(vault), ({ value }) => encodedAttestationDigest(value) === part.enclave?.attested) !==
      undefined
    );
  };
  return roster.vaults.every((listed) => !reads(listed.vault) || hasPiecesOf(listed)) ? proven : undefined;
};

/**
 * Decodes a task's leaf, which the caller must have verified with its pieces. In a wide task, parts
 * that the reader did not ask for have only the Vault's name, enterprise, key, size band and state.
 */
export const taskOfLeaf = ({ value, pieces = [] }: TaskLeaf): TaskRecord => {
  const head = decodeTrusted(fromHex(value)) as TaskRecord;
  if (!isStoredHead(head)) return head;
  const byName = new Map(pieces.map((piece) => [piece.name, piece.value]));
  return joinPieces(head, (name) => {
    const bytes = byName.get(name);
    return bytes && decodedOnce(bytes);
  });
};
