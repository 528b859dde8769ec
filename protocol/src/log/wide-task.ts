/**
 * Stores the record of a wide task in pieces (rule N6, ADR 0083), so that a Vault's statement
 * rewrites that Vault's piece alone. `State` splits and joins them, and the rules see one record.
 *
 *   task/<uid>                        the head: the record without its lists, and their outline
 *   piece/<uid>/roster                the Vaults that were asked, and those left out
 *   piece/<uid>/set                   the members of the mask set
 *   piece/<uid>/part/<vault>          a Vault's part and its reviews
 *   piece/<uid>/attestation/<vault>   its enclave's attestation, while the task is dispatched
 *
 * The head commits to every piece, so its certificate proves them all.
 */
import type { Attestation } from '../attestation/attestation.ts';
import { hex } from '../core/encoding/bytes.ts';
import { decodeTrusted, encodeCanonical } from '../core/encoding/canonical.ts';
import { digest } from '../core/encoding/hash.ts';
import { MerkleMap } from '../core/merkle.ts';
import type { Review } from '../task/challenge.ts';
import type { MaskSet } from '../task/masked-sums/statements.ts';
import { attestationDigest } from '../task/evidence.ts';
import { partStates, type TaskRecord, type VaultPart } from '../task/task-record.ts';

/** The fields of a record that grow with the number of Vaults. */
export type TaskLists = Pick<TaskRecord, 'parts' | 'leftOut' | 'survivors' | 'maskSet' | 'reviews'>;
export type TaskHead = Omit<TaskRecord, keyof TaskLists>;

/** A review, with its index among all reviews of the task. */
type PlacedReview = readonly [place: number, review: Review];
export interface Outline {
  /** The digests of the pieces `roster` and `set`, and the root of a Merkle map of the parts. */
  readonly roster: string;
  readonly members?: string;
  readonly parts: string;
  /** One digit for each Vault: the index in `partStates`, and 1 for a survivor. */
  readonly states: string;
  readonly survivors?: string;
  readonly set?: Omit<MaskSet, 'members'>;
  /** The reviews of steps that are no Vault's. */
  readonly reviews?: readonly PlacedReview[];
}
export type StoredHead = TaskHead & { readonly outline: Outline };
export interface Roster extends Pick<TaskRecord, 'leftOut'> {
  readonly vaults: readonly Pick<VaultPart, 'vault' | 'enterprise' | 'key' | 'sizeBand'>[];
}
export type StoredPart = VaultPart & { readonly reviews?: readonly PlacedReview[] };

export const ROSTER = 'roster';
export const SET = 'set';
export const partPiece = (vault: string): string => `part/${vault}`;
export const attestationPiece = (vault: string): string => `attestation/${vault}`;
export const pieceKey = (uid: string, name: string): string => `piece/${uid}/${name}`;
export const pieceDigest = (bytes: Uint8Array): string => digest('piece', bytes);
export const isStoredHead = (value: TaskHead): value is StoredHead => 'outline' in value;

/** A whole record, with what is needed to store its next version and to prove its parts. */
export interface JoinedTask {
  readonly record: TaskRecord;
  readonly outline: Outline;
  readonly tree: MerkleMap;
}

export const listsOf = ({ parts, leftOut, survivors, maskSet, reviews }: TaskRecord): TaskLists => ({
  parts,
  ...(leftOut && { leftOut }),
  ...(survivors && { survivors }),
  ...(maskSet && { maskSet }),
  ...(reviews && { reviews }),
});

/** Returns a piece's decoded value, or undefined if the reader does not hold it. */
export type PieceReader = (name: string) => unknown;

const joinPart = (stored: StoredPart, read: PieceReader): VaultPart => {
  const { reviews: _, ...part } = stored;
  const attestation = part.enclave && (read(attestationPiece(part.vault)) as Attestation | undefined);
  if (!part.enclave || !attestation) return part;
  const { attested: _digest, ...enclave } = part.enclave;
  return { ...part, enclave: { ...enclave, attestation } };
};

/**
 * Builds a record from the roster and any other pieces. A part whose piece is missing has only the
 * roster's fields and its state, and without the piece `set` there is no mask set.
 */
export const joinPieces = ({ outline, ...head }: StoredHead, read: PieceReader): TaskRecord => {
  const { vaults, leftOut } = read(ROSTER) as Roster;
  const placed = [...(outline.reviews ?? [])];
  const parts = vaults.map((listed, i): VaultPart => {
    const stored = read(partPiece(listed.vault)) as StoredPart | undefined;
    placed.push(...(stored?.reviews ?? []));
    return stored ? joinPart(stored, read) : { ...listed, state: partStates[Number(outline.states[i])]! };
  });
  const { survivors, set } = outline;
  const members = set && (read(SET) as MaskSet['members'] | undefined);
  return {
    ...head,
    parts,
    ...(leftOut && { leftOut }),
    ...(survivors && { survivors: vaults.flatMap(({ vault }, i) => (survivors[i] === '1' ? [vault] : [])) }),
    ...(set && members && { maskSet: { ...set, members } }),
    ...(placed.length > 0 && { reviews: placed.toSorted(([a], [b]) => a - b).map(([, review]) => review) }),
  };
};

/** Lists the pieces that a task may have. */
export const pieceNames = (bytesOf: (name: string) => Uint8Array | undefined): readonly string[] => {
  const roster = bytesOf(ROSTER);
  const { vaults } = roster ? (decodeTrusted(roster) as Roster) : { vaults: [] };
  return [ROSTER, SET, ...vaults.flatMap(({ vault }) => [partPiece(vault), attestationPiece(vault)])];
};

/** Joins all pieces of a task. */
export const joinTask = (head: StoredHead, bytesOf: (name: string) => Uint8Array | undefined): JoinedTask => {
  let tree = MerkleMap.empty;
  const record = joinPieces(head, (name) => {
    const bytes = bytesOf(name);
    if (bytes && name.startsWith(partPiece(''))) tree = tree.set(name, bytes);
    return bytes && decodeTrusted(bytes);
  });
  return { record, outline: head.outline, tree };
};

/** The new value of each piece that changes. Undefined removes a piece. */
type Writes = Map<string, Uint8Array | undefined>;

/**
 * Returns the value as a master would read it after a restart, with its keys in order. The rules
 * must not be able to tell a remembered record from a decoded one.
 */
const asStored = <T>(value: T, before?: T): T =>
  value === before || typeof value !== 'object' ? value : (decodeTrusted(encodeCanonical(value)) as T);
const listAsStored = <T>(list: readonly T[], before: readonly T[] = []): readonly T[] =>
  list === before ? list : list.map((item, i) => asStored(item, before[i]));

/** Writes the roster or the set, and returns its digest. */
const writeList = (writes: Writes, name: string, value: unknown): string => {
  const bytes = encodeCanonical(value);
  writes.set(name, bytes);
  return pieceDigest(bytes);
};
const rosterOf = ({ parts, leftOut }: TaskRecord): Roster => ({
  vaults: parts.map(({ vault, enterprise, key, sizeBand }) => ({ vault, enterprise, key, sizeBand })),
  ...(leftOut && { leftOut }),
});
const survivorDigits = ({ parts, survivors }: TaskRecord): string => {
  const kept = new Set(survivors);
  return parts.map(({ vault }) => (kept.has(vault) ? '1' : '0')).join('');
};
const placedReviews = ({ reviews = [] }: TaskRecord, holds: (review: Review) => boolean): PlacedReview[] => {
  const placed: PlacedReview[] = [];
  for (let place = 0; place < reviews.length; place++)
    if (holds(reviews[place]!)) placed.push([place, reviews[place]!]);
  return placed;
};
/** A Vault's name has a slash, and no other step has one. */
const isOfNoVault = ({ step }: Review): boolean => !step.includes('/');

/** Writes a Vault's pieces. Returns the bytes of its part, and the part as it will be read. */
const writePart = (writes: Writes, task: TaskRecord, part: VaultPart, before: VaultPart | undefined) => {
  const { attestation, ...enclave } = part.enclave ?? {};
  if (attestation !== before?.enclave?.attestation)
    writes.set(attestationPiece(part.vault), attestation && encodeCanonical(attestation));
  const reviews = placedReviews(task, ({ step }) => step === part.vault);
  const bytes = encodeCanonical({
    ...part,
    ...(attestation && { enclave: { ...enclave, attested: attestationDigest(attestation) } }),
    ...(reviews.length > 0 && { reviews }),
  });
  writes.set(partPiece(part.vault), bytes);
  return { bytes, part: joinPart(decodeTrusted(bytes) as StoredPart, () => attestation) };
};

const differing = <T>(list: readonly T[] = [], other: readonly T[] = []): readonly T[] =>
  list === other ? [] : list.filter((item, i) => item !== other[i]);

/** Writes the parts that differ from those before, or whose reviews do. */
const writeParts = (writes: Writes, task: TaskRecord, before: JoinedTask | undefined) => {
  const previous = before?.record;
  const changed = [...differing(task.reviews, previous?.reviews), ...differing(previous?.reviews, task.reviews)];
  const reviewed = new Set(changed.map(({ step }) => step));
  const parts = [...task.parts];
  let tree = before?.tree ?? MerkleMap.empty;
  let states = before?.outline.states ?? '';
  for (let i = 0; i < parts.length; i++) {
    const next = parts[i]!;
    const old = previous?.parts[i];
    if (next === old && (reviewed.size === 0 || !reviewed.has(next.vault))) continue;
    const { bytes, part } = writePart(writes, task, next, old);
    parts[i] = part;
    tree = tree.set(partPiece(part.vault), bytes);
    states = `${states.slice(0, i)}${partStates.indexOf(part.state)}${states.slice(i + 1)}`;
  }
  return { parts, tree, states };
};

export interface SplitTask {
  readonly head: Uint8Array;
  readonly writes: ReadonlyMap<string, Uint8Array | undefined>;
  readonly joined: JoinedTask;
}
/**
 * Splits a record, and writes only the pieces that differ from those of `before`. It compares by
 * identity, because the rules copy just what they change. The roster never changes.
 */
export const splitTask = (task: TaskRecord, before?: JoinedTask): SplitTask => {
  const { parts: _, leftOut, survivors, maskSet, reviews, ...fields } = task;
  const writes = new Map() as Writes;
  const previous = before?.record;
  const previousOutline = before?.outline;
  const { parts, tree, states } = writeParts(writes, task, before);
  const { members, ...set } = maskSet ?? {};
  const ofNoVault = placedReviews(task, isOfNoVault);
  const outline = {
    roster: previousOutline?.roster ?? writeList(writes, ROSTER, rosterOf(task)),
    parts: hex(tree.root()),
    states,
    ...(survivors && {
      survivors: survivors === previous?.survivors ? previousOutline?.survivors : survivorDigits(task),
    }),
    ...(members && {
      set,
      members: members === previous?.maskSet?.members ? previousOutline?.members : writeList(writes, SET, members),
    }),
    ...(ofNoVault.length > 0 && { reviews: ofNoVault }),
  } as Outline;
  // The record as a later read would join it, which `State` caches.
  const storedFields = Object.entries({ ...fields, leftOut, survivors, maskSet }).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, asStored(value, previous?.[name as keyof TaskRecord])]],
  );
  const record = {
    ...(Object.fromEntries(storedFields) as Omit<TaskRecord, 'parts'>),
    parts,
    ...(reviews && { reviews: listAsStored(reviews, previous?.reviews) }),
  };
  return { head: encodeCanonical({ ...fields, outline }), writes, joined: { record, outline, tree } };
};
