/**
 * An index of deadlines (rule T5). Deadlines are rounded up to time slots of 100 ms. A slot's
 * entries are stored in chunks of 64, and slots are found by hour and minute, so each operation
 * costs the same for ten tasks as for ten thousand. A state of protocol version 10 also holds stale
 * entries, which are skipped when their slot is due.
 *
 *   index/due                 hours with slots, ascending
 *   index/due/h/<hour>        minutes with slots
 *   index/due/m/<minute>      slots with entries
 *   index/due/s/<slot>        [number of entries]
 *   index/due/s/<slot>/<c>    entries of chunk c
 */
import type { Draft, ReadableState } from './draft.ts';

export const SLOT_MS = 100;
const CHUNK_SIZE = 64;
const SLOTS_PER_MINUTE = 60_000 / SLOT_MS;
const SLOTS_PER_HOUR = 60 * SLOTS_PER_MINUTE;

/** Rounds a log time, in milliseconds, up to the end of its slot. */
export const slotTime = (timeMs: number): number => Math.ceil(timeMs / SLOT_MS) * SLOT_MS;

const HOURS_INDEX = 'due';
const minutesIndex = (hour: number | string): string => `due/h/${hour}`;
const slotsIndex = (minute: number | string): string => `due/m/${minute}`;
const countIndex = (slot: number | string): string => `due/s/${slot}`;
const chunkIndex = (slot: number | string, chunk: number): string => `due/s/${slot}/${chunk}`;

/** Returns the three indexes that lead to `slot`, each with the number that it must contain. */
const pathTo = (slot: number): readonly { readonly index: string; readonly member: number }[] => {
  const hour = Math.floor(slot / SLOTS_PER_HOUR);
  const minute = Math.floor(slot / SLOTS_PER_MINUTE);
  return [
    { index: HOURS_INDEX, member: hour },
    { index: minutesIndex(hour), member: minute },
    { index: slotsIndex(minute), member: slot },
  ];
};

const entryCount = (state: ReadableState, slot: number | string): number =>
  Number(state.get('index', countIndex(slot))?.[0] ?? '0');

/** Adds a number to an index of ascending numbers. */
export const insertNumber = (draft: Draft, name: string, member: number): void => {
  const list = draft.get('index', name) ?? [];
  if (list.includes(String(member))) return;
  draft.put(
    'index',
    name,
    [...list, String(member)].toSorted((a, b) => Number(a) - Number(b)),
  );
};
/** Returns true if the list has become empty. */
export const removeNumber = (draft: Draft, name: string, member: number): boolean => {
  const left = draft.must('index', name).filter((n) => n !== String(member));
  if (left.length === 0) draft.drop('index', name);
  else draft.put('index', name, left);
  return left.length === 0;
};

/** `timeMs` must be a slot's time (`slotTime`). */
export const addDue = (draft: Draft, timeMs: number, entry: string): void => {
  const slot = timeMs / SLOT_MS;
  if (!Number.isInteger(slot)) throw new RangeError(`${timeMs} is not the time of a slot`);
  const count = entryCount(draft, slot);
  if (count === 0) for (const { index, member } of pathTo(slot)) insertNumber(draft, index, member);
  const chunk = chunkIndex(slot, Math.floor(count / CHUNK_SIZE));
  const earlierEntries = count % CHUNK_SIZE === 0 ? [] : draft.must('index', chunk);
  draft.put('index', chunk, [...earlierEntries, entry]);
  draft.put('index', countIndex(slot), [String(count + 1)]);
};

/** Returns the time of the earliest slot with entries, if any. */
export const earliestDue = (state: ReadableState): number | undefined => {
  const hour = state.get('index', HOURS_INDEX)?.[0];
  if (hour === undefined) return undefined;
  const minute = state.must('index', minutesIndex(hour))[0]!;
  const slot = state.must('index', slotsIndex(minute))[0]!;
  return Number(slot) * SLOT_MS;
};

/** Removes the slot, and its minute and hour if it was their last. */
const dropSlot = (draft: Draft, slot: number): void => {
  draft.drop('index', countIndex(slot));
  for (const { index, member } of pathTo(slot).toReversed()) {
    const isEmpty = removeNumber(draft, index, member);
    if (!isEmpty) return;
  }
};

const chunksOf = (state: ReadableState, slot: number | string): (readonly string[])[] => {
  const length = Math.ceil(entryCount(state, slot) / CHUNK_SIZE);
  return Array.from({ length }, (_, chunk) => state.must('index', chunkIndex(slot, chunk)));
};

/** Does nothing if the slot lacks the entry. The slot's last entry takes its place, so that the chunks stay full. */
export const removeDue = (draft: Draft, timeMs: number, entry: string): void => {
  const slot = timeMs / SLOT_MS;
  const chunks = chunksOf(draft, slot);
  const holder = chunks.findIndex((chunk) => chunk.includes(entry));
  if (holder < 0) return;
  const last = chunks.length - 1;
  const moved = chunks[last]!.at(-1)!;
  chunks[holder] = chunks[holder]!.with(chunks[holder]!.indexOf(entry), moved);
  chunks[last] = chunks[last]!.slice(0, -1);
  for (const chunk of new Set([holder, last])) {
    if (chunks[chunk]!.length === 0) draft.drop('index', chunkIndex(slot, chunk));
    else draft.put('index', chunkIndex(slot, chunk), chunks[chunk]!);
  }
  const count = entryCount(draft, slot) - 1;
  if (count === 0) dropSlot(draft, slot);
  else draft.put('index', countIndex(slot), [String(count)]);
};

/**
 * Lists the entries due before `end` (log time in milliseconds), in no particular order. Stale
 * entries are included.
 */
export const dueBefore = (state: ReadableState, end: number): readonly string[] => {
  const membersBeforeEnd = (index: string, slotsPerMember: number): readonly string[] =>
    (state.get('index', index) ?? []).filter((member) => Number(member) * slotsPerMember * SLOT_MS < end);
  const hours = membersBeforeEnd(HOURS_INDEX, SLOTS_PER_HOUR);
  const minutes = hours.flatMap((hour) => membersBeforeEnd(minutesIndex(hour), SLOTS_PER_MINUTE));
  const slots = minutes.flatMap((minute) => membersBeforeEnd(slotsIndex(minute), 1));
  return slots.flatMap((slot) => chunksOf(state, slot).flat());
};

/** Takes one chunk (at most 64 entries) of the earliest slot if it is due at `now`. */
export const takeDue = (draft: Draft, now: number): readonly string[] | undefined => {
  const time = earliestDue(draft);
  if (time === undefined || time > now) return undefined;
  const slot = time / SLOT_MS;
  const count = Number(draft.must('index', countIndex(slot))[0]);
  const lastChunk = Math.ceil(count / CHUNK_SIZE) - 1;
  const entries = draft.must('index', chunkIndex(slot, lastChunk));
  draft.drop('index', chunkIndex(slot, lastChunk));
  if (lastChunk === 0) dropSlot(draft, slot);
  else draft.put('index', countIndex(slot), [String(lastChunk * CHUNK_SIZE)]);
  return entries;
};
