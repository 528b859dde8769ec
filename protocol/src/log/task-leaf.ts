/**
 * The certified record of a task, as an enterprise reads it (rule N6;
 * docs/design/lifecycle.md, "Tasks over many Vaults"). A narrow task's leaf is its whole record. A wide task's leaf is
 * its head, and comes with the pieces that the reader asked for, so that no Vault has to read what the others state. A
 * task is wide if it asks many Vaults. `wide-task.ts` describes its pieces.
 */
import type { CertifiedLeaf, LeafPiece } from '../core/certificate.ts';
import { fromHex } from '../core/encoding/bytes.ts';
import { verifyEntryPath } from '../core/merkle.ts';
import { encodedAttestationDigest } from '../task/evidence.ts';
import type { TaskRecord } from '../task/task-record.ts';
import { decodedOnce, type State } from './state.ts';
import {
  attestationPiece,
  decodeTaskHead,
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
  return (vault) => {
    if (named.has(vault) || named.has('*')) return true;
    const namespace = vault.slice(0, vault.indexOf('/'));
    return named.has(`${namespace}/*`);
  };
};

/** Returns undefined unless the leaf is the head of a wide task. */
const wideHeadOf = ({ value }: TaskLeaf): StoredHead | undefined => {
  const head = decodeTaskHead(fromHex(value)) as TaskRecord;
  return isStoredHead(head) ? head : undefined;
};
/** The key `"outline":{"` in hex. Quotes within a text are escaped, so no text contains it. */
const OUTLINE_FIELD = '226f75746c696e65223a7b22';
/** Searches the hex first, which saves decoding the leaves of narrow tasks. */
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
  const names: string[] = [];
  if (!known.includes(outline.roster)) names.push(ROSTER);
  if (reading.set && outline.members && !known.includes(outline.members)) names.push(SET);
  for (const { vault } of record.parts) {
    if (!reads(vault)) continue;
    names.push(partPiece(vault));
    if (reading.attestations) names.push(attestationPiece(vault));
  }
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
 * Picks proven pieces from untrusted ones, of which several may have the same name. Each method
 * adds the first piece that matches a commitment to `proven`, and returns its decoded value. It
 * returns undefined if none matches.
 */
class PiecePicker {
  readonly proven: LeafPiece[] = [];
  readonly #offered: ReadonlyMap<string, readonly LeafPiece[]>;

  constructor(offered: readonly LeafPiece[]) {
    this.#offered = Map.groupBy(offered, ({ name }) => name);
  }

  pickList(name: string, digest: string): unknown {
    return this.#pick(name, (piece) => listDigest(piece) === digest);
  }
  pickPart(vault: string, root: Uint8Array): StoredPart | undefined {
    const isUnderRoot = (piece: LeafPiece): boolean => verifyEntryPath(root, piece.name, piece.value, piece);
    return this.#pick(partPiece(vault), isUnderRoot) as StoredPart | undefined;
  }
  pickAttestation(vault: string, digest: string | undefined): unknown {
    return this.#pick(attestationPiece(vault), ({ value }) => encodedAttestationDigest(value) === digest);
  }

  #pick(name: string, matches: (piece: LeafPiece) => boolean): unknown {
    const piece = this.#offered.get(name)?.find(matches);
    if (!piece) return undefined;
    this.proven.push(piece);
    return decodedOnce(piece.value);
  }
}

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
  const picker = new PiecePicker(offered);
  const roster = picker.pickList(ROSTER, outline.roster) as Roster | undefined;
  if (!roster) return undefined;
  if (reading.set && outline.members && !picker.pickList(SET, outline.members)) return undefined;

  const partsRoot = fromHex(outline.parts);
  const reads = readsVault(reading);
  // The state holds attestations only while the task is dispatched.
  const needsAttestations = reading.attestations && head.state === 'dispatched';
  for (const { vault } of roster.vaults) {
    if (!reads(vault)) continue;
    const part = picker.pickPart(vault, partsRoot);
    if (!part) return undefined;
    if (!needsAttestations || !part.enclave) continue;
    if (picker.pickAttestation(vault, part.enclave.attested) === undefined) return undefined;
  }
  return picker.proven;
};

/**
 * Decodes a task's leaf, which the caller must have verified with its pieces. In a wide task, parts
 * that the reader did not ask for have only the Vault's name, enterprise, key, size band and state.
 */
export const taskOfLeaf = ({ value, pieces = [] }: TaskLeaf): TaskRecord => {
  const head = decodeTaskHead(fromHex(value)) as TaskRecord;
  if (!isStoredHead(head)) return head;
  const byName = new Map(pieces.map((piece) => [piece.name, piece.value]));
  return joinPieces(head, (name) => {
    const bytes = byName.get(name);
    return bytes && decodedOnce(bytes);
  });
};
