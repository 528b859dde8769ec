/**
 * Stores the record of a wide task in pieces (rule N6; docs/design/lifecycle.md, "Tasks over many Vaults"), so that a
 * Vault's statement rewrites that Vault's piece alone. `State` splits and joins them, and the rules see one record.
 *
 *   task/<uid>                        the head: the record without its lists, and their outline
 *   piece/<uid>/roster                the Vaults that were asked, and those left out
 *   piece/<uid>/set                   the members of the mask set
 *   piece/<uid>/part/<vault>          a Vault's part and its reviews
 *   piece/<uid>/attestation/<vault>   its enclave's attestation, while the task is dispatched
 *
 * The head commits to every piece, so its certificate proves them all.
 *
 * A task is wide if it asks many Vaults. A part is one Vault's progress in the task, a survivor is
 * a Vault whose output enters the sum, and a review checks one step of a challenged task.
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
import { withDecodedPlan, withStoredPlan } from '../plan/encoding.ts';

/** The fields of a record that grow with the number of Vaults. */
export type TaskLists = Pick<TaskRecord, 'parts' | 'leftOut' | 'survivors' | 'maskSet' | 'reviews'>;
export type TaskHead = Omit<TaskRecord, keyof TaskLists>;

/** A review, with its index among all reviews of the task. */
type PlacedReview = readonly [place: number, review: Review];
/** The head's summary of the lists. */
export interface Outline {
  /** The digest of the piece `roster`. */
  readonly roster: string;
  /** The digest of the piece `set`. */
  readonly members?: string;
  /** The root of a Merkle map of the parts. */
  readonly parts: string;
  /** One digit for each Vault of the roster: the index of its state in `partStates`. */
  readonly states: string;
  /** One digit for each Vault of the roster: 1 for a survivor, and otherwise 0. */
  readonly survivors?: string;
  readonly set?: Omit<MaskSet, 'members'>;
  /** The reviews of steps that belong to no Vault, such as the aggregation. */
  readonly reviews?: readonly PlacedReview[];
}
export type StoredHead = TaskHead & { readonly outline: Outline };
export interface Roster extends Pick<TaskRecord, 'leftOut'> {
  readonly vaults: readonly Pick<VaultPart, 'vault' | 'enterprise' | 'key' | 'sizeBand'>[];
}
export type StoredPart = VaultPart & { readonly reviews?: readonly PlacedReview[] };

/** The bytes of the leaf `task/<uid>`. A task that is not wide has its whole record there. */
export const encodeTaskHead = (head: TaskRecord | StoredHead): Uint8Array => encodeCanonical(withStoredPlan(head));
/** Decodes without checks, so the bytes must be local or certified. */
export const decodeTaskHead = (bytes: Uint8Array): TaskHead => withDecodedPlan(decodeTrusted(bytes)) as TaskHead;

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

const headOf = (task: TaskRecord): TaskHead => {
  const { parts: _parts, leftOut: _leftOut, survivors: _survivors, maskSet: _set, reviews: _reviews, ...head } = task;
  return head;
};

/** Returns a piece's decoded value, or undefined if the reader does not hold it. */
export type PieceReader = (name: string) => unknown;

/** Drops a stored part's reviews, and replaces its attestation's digest with the attestation. */
const joinPart = (stored: StoredPart, read: PieceReader): VaultPart => {
  const { reviews: _, ...part } = stored;
  if (!part.enclave) return part;
  const attestation = read(attestationPiece(part.vault)) as Attestation | undefined;
  if (!attestation) return part;
  const { attested: _digest, ...enclave } = part.enclave;
  return { ...part, enclave: { ...enclave, attestation } };
};

const survivorNames = (vaults: Roster['vaults'], digits: string): string[] =>
  vaults.filter((_, i) => digits[i] === '1').map(({ vault }) => vault);
const reviewsInOrder = (placed: readonly PlacedReview[]): Review[] =>
  placed.toSorted(([placeA], [placeB]) => placeA - placeB).map(([, review]) => review);

/**
 * Builds a record from the roster and any other pieces. A part whose piece is missing has only the
 * roster's fields and its state, and without the piece `set` there is no mask set.
 */
export const joinPieces = ({ outline, ...head }: StoredHead, read: PieceReader): TaskRecord => {
  const { vaults, leftOut } = read(ROSTER) as Roster;
  const reviews = [...(outline.reviews ?? [])];
  const parts: VaultPart[] = [];
  for (let i = 0; i < vaults.length; i++) {
    const listed = vaults[i]!;
    const stored = read(partPiece(listed.vault)) as StoredPart | undefined;
    if (stored?.reviews) reviews.push(...stored.reviews);
    if (stored) parts.push(joinPart(stored, read));
    else parts.push({ ...listed, state: partStates[Number(outline.states[i])]! });
  }
  const { survivors, set } = outline;
  const members = set && (read(SET) as MaskSet['members'] | undefined);
  return {
    ...head,
    parts,
    ...(leftOut && { leftOut }),
    ...(survivors && { survivors: survivorNames(vaults, survivors) }),
    ...(set && members && { maskSet: { ...set, members } }),
    ...(reviews.length > 0 && { reviews: reviewsInOrder(reviews) }),
  };
};

/** Lists the pieces that a task may have. */
export const pieceNames = (bytesOf: (name: string) => Uint8Array | undefined): readonly string[] => {
  const roster = bytesOf(ROSTER);
  if (!roster) return [ROSTER, SET];
  const { vaults } = decodeTrusted(roster) as Roster;
  return [ROSTER, SET, ...vaults.flatMap(({ vault }) => [partPiece(vault), attestationPiece(vault)])];
};

/** Joins all pieces of a task, and builds the Merkle map of the parts as it reads them. */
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
/** A Vault's step is named `namespace/name` after the Vault. No other step's name has a slash. */
const isOfNoVault = ({ step }: Review): boolean => !step.includes('/');

/** Writes a Vault's pieces. Returns the bytes of its part, and the part as it will be read. */
const writePart = (
  writes: Writes,
  task: TaskRecord,
  part: VaultPart,
  before: VaultPart | undefined,
): { bytes: Uint8Array; part: VaultPart } => {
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

/** Returns the steps with a review that was added, changed or removed. */
const stepsWithChangedReviews = (task: TaskRecord, previous: TaskRecord | undefined): ReadonlySet<string> => {
  const changed = [...differing(task.reviews, previous?.reviews), ...differing(previous?.reviews, task.reviews)];
  return new Set(changed.map(({ step }) => step));
};

interface WrittenParts {
  /** All parts, as a later read would return them. */
  readonly parts: TaskRecord['parts'];
  readonly tree: MerkleMap;
  readonly states: Outline['states'];
}

/** Writes the parts that differ from those before, or whose reviews do. */
const writeParts = (writes: Writes, task: TaskRecord, before: JoinedTask | undefined): WrittenParts => {
  const previous = before?.record;
  const reviewed = stepsWithChangedReviews(task, previous);
  const parts = [...task.parts];
  let tree = before?.tree ?? MerkleMap.empty;
  let states = before?.outline.states ?? '';
  for (let i = 0; i < parts.length; i++) {
    const next = parts[i]!;
    const old = previous?.parts[i];
    const hasChangedReviews = reviewed.size > 0 && reviewed.has(next.vault);
    if (next === old && !hasChangedReviews) continue;
    const { bytes, part } = writePart(writes, task, next, old);
    parts[i] = part;
    tree = tree.set(partPiece(part.vault), bytes);
    states = `${states.slice(0, i)}${partStates.indexOf(part.state)}${states.slice(i + 1)}`;
  }
  return { parts, tree, states };
};

/** Builds the outline, and writes the roster and the mask set's members if they are new. */
const writeOutline = (
  writes: Writes,
  task: TaskRecord,
  { tree, states }: WrittenParts,
  before: JoinedTask | undefined,
): Outline => {
  const outline: { -readonly [Field in keyof Outline]: Outline[Field] } = {
    roster: before?.outline.roster ?? writeList(writes, ROSTER, rosterOf(task)),
    parts: hex(tree.root()),
    states,
  };
  if (task.survivors) {
    const isUnchanged = before !== undefined && task.survivors === before.record.survivors;
    outline.survivors = isUnchanged ? before.outline.survivors! : survivorDigits(task);
  }
  if (task.maskSet) {
    const { members, ...set } = task.maskSet;
    const isUnchanged = before !== undefined && members === before.record.maskSet?.members;
    outline.set = set;
    outline.members = isUnchanged ? before.outline.members! : writeList(writes, SET, members);
  }
  const reviews = placedReviews(task, isOfNoVault);
  if (reviews.length > 0) outline.reviews = reviews;
  return outline;
};

/** Returns the record as a later read would join it, which `State` caches. */
const recordAsStored = (
  task: TaskRecord,
  head: TaskHead,
  { parts }: WrittenParts,
  previous: TaskRecord | undefined,
): TaskRecord => {
  const { leftOut, survivors, maskSet, reviews } = task;
  const fields = Object.entries({ ...head, leftOut, survivors, maskSet })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => [name, asStored<unknown>(value, previous?.[name as keyof TaskRecord])]);
  return {
    ...(Object.fromEntries(fields) as Omit<TaskRecord, 'parts'>),
    parts,
    ...(reviews && { reviews: listAsStored(reviews, previous?.reviews) }),
  };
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
  const head = headOf(task);
  const writes: Writes = new Map();
  const written = writeParts(writes, task, before);
  const outline = writeOutline(writes, task, written, before);
  const record = recordAsStored(task, head, written, before?.record);
  return { head: encodeTaskHead({ ...head, outline }), writes, joined: { record, outline, tree: written.tree } };
};
