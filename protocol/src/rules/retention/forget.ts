/**
 * Applies `records.forget`, which takes finished items out of the state (rule T9;
 * docs/design/agreement.md, "Retention"). Each command makes one archive batch. The state keeps only the root of the
 * last one, which covers its entries and the root before it. The masters keep the entries in their archives. Stored
 * records and messages call an archive batch a fold.
 */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { digest } from '../../core/encoding/hash.ts';
import { MAX_ARCHIVE_BATCH_ITEMS, type CommandOf } from '../../log/commands.ts';
import type { ForgottenRecord } from '../../log/state.ts';
import { fault, type Rule } from '../common/context.ts';
import { Draft, type ReadableState } from '../common/draft.ts';
import { entriesOfItem, isForgettable, type RetentionContext } from './finished.ts';

type Forget = CommandOf<'records.forget'>;
/** An entry's key, and the hex SHA3-256 of its value. */
export type EntryDigest = readonly [key: string, digest: string];

/** An archive batch takes no further item once its values have this many bytes. */
const FULL_BYTES = 2 * 1024 * 1024;
const NOTHING: ForgottenRecord = { folds: 0, root: '0'.repeat(64), tasks: 0, admittedUntil: 0 };

export const forgottenIn = (state: ReadableState): ForgottenRecord => state.get('forgotten') ?? NOTHING;

export const archiveBatchRoot = (previous: string, entries: readonly EntryDigest[]): string =>
  digest('fold', encodeCanonical({ previous, entries }));

/**
 * Drops the items that may go, in order, until the archive batch is full. Returns those that it
 * dropped.
 */
const dropItems = (draft: Draft, items: Iterable<string>, ctx: Omit<RetentionContext, 'state'>): string[] => {
  const before = forgottenIn(draft);
  const dropped: string[] = [];
  const entries: EntryDigest[] = [];
  let { tasks, admittedUntil } = before;
  let bytes = 0;
  for (const item of items) {
    const { state } = draft;
    if (!isForgettable(item, { ...ctx, state })) continue;
    if (item.startsWith('task/')) {
      const task = state.must('task', item.slice('task/'.length));
      const admittedAt = task.history[0]!.time;
      tasks += 1;
      admittedUntil = Math.max(admittedUntil, admittedAt);
    }
    for (const key of entriesOfItem(state, item)) {
      entries.push([key, state.map.digestOf(key)!]);
      bytes += state.map.get(key)!.length;
      draft.dropRaw(key);
    }
    dropped.push(item);
    if (dropped.length === MAX_ARCHIVE_BATCH_ITEMS || bytes >= FULL_BYTES) break;
  }
  draft.put('forgotten', '', {
    folds: before.folds + 1,
    root: archiveBatchRoot(before.root, entries),
    tasks,
    admittedUntil,
  });
  return dropped;
};

/**
 * Returns the command that forgets as many of these items as one archive batch can, if there are
 * any.
 */
export const nextArchiveBatch = (candidates: Iterable<string>, ctx: RetentionContext): Forget | undefined => {
  const items = dropItems(new Draft(ctx.state), candidates, ctx);
  return items.length > 0 ? { type: 'records.forget', items } : undefined;
};

export const forget: Rule<'records.forget'> = (draft, { items }, ctx) => {
  const dropped = dropItems(draft, items, ctx);
  const firstKept = items.find((item, i) => item !== dropped[i]);
  return firstKept === undefined ? undefined : fault('NotDue', `${firstKept} can't be forgotten with this fold`);
};
