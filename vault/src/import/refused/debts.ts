/** Notes the deliveries of consents that are refused, and ends them only for a reason (rule C4). */
import { kindOfSource, type Source } from '@scs/protocol/resources';
import { ImportError, isEmptyFile, LOGGED } from '@scs/ingest';
import { unlessRefused } from '@scs/ingest/staging';
import {
  addRefusedRows,
  dueDeliveries,
  isDue,
  refusedDeliveries,
  refusedRowsOf,
  saveRefusedDelivery,
  type RefusedDelivery,
} from '../../store/imports/refused-deliveries.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { NOTHING, type Delivery, type ImportResult, type Progress } from '../delivery/delivery.ts';
import { folderOf } from '../readers/file-store.ts';
import { forgetConsentFile } from '../readers/marks.ts';
import { corrects, fingerprintOf, ILLEGIBLE, keyedHash, type ConsentFile } from './fingerprint.ts';

/** One read of a source of consents. */
export interface ConsentRead {
  /** The source's name in the status, and those of the manifest's other sources. */
  readonly source: string;
  readonly otherSources: readonly string[];
  readonly dueAt: number;
}
export interface ConsentDelivery extends ConsentRead, ConsentFile, Pick<Delivery, 'etag' | 'isComplete'> {
  readonly name: string;
}
type Choice = (refused: RefusedDelivery) => boolean;

const STEP = 'import refused';
const ID_DIGITS = 11;

/** Moves the chosen ones among the due deliveries to `state`, and returns whether there was any. */
const move = async (
  store: VaultStore,
  state: RefusedDelivery['state'],
  isChosen: Choice,
  say?: Progress,
): Promise<boolean> => {
  if (!(await store.database.read(dueDeliveries)).some(isChosen)) return false;
  const moved = await store.write(STEP, async (sql) => {
    const chosen = (await dueDeliveries(sql)).filter(isChosen);
    for (const refused of chosen) await saveRefusedDelivery(sql, { ...refused, state });
    return chosen;
  });
  for (const { id, file } of moved) say?.(`${state}: the refused delivery ${id} of ${file}`, LOGGED);
  return moved.length > 0;
};

export const waiveRefused = (store: VaultStore, ids: readonly string[], say: Progress): Promise<boolean> =>
  move(store, 'waived', ({ id }) => ids.includes(id), say);

/** An old export that comes again replaces nothing, and neither does an empty one. */
const isNewExport = ({ fresh, rows, duplicates }: ImportResult): boolean => fresh && rows + duplicates > 0n;
const hasMovedFrom = (source: Source, file: string): boolean =>
  kindOfSource(source)?.isTable !== true && file !== source.path && !file.startsWith(folderOf(source));

/**
 * Ends the debts that a whole export has replaced. `whole` says nothing about the files at an
 * earlier path, so a debt from there needs a new export among this read's `results`.
 */
export const replaceOvertaken = async (
  store: VaultStore,
  name: string,
  declared: Source,
  results: readonly ImportResult[],
  say: Progress,
): Promise<void> => {
  const isReplaced: Choice = ({ source, file, state }) =>
    source === name && (hasMovedFrom(declared, file) ? results.some(isNewExport) : state === 'overtaken');
  if (declared.whole) await move(store, 'replaced', isReplaced, say);
};

/** Ends the due deliveries that this imported file corrects. */
export const settleCorrected = async (
  store: VaultStore,
  imported: ConsentFile,
  say: Progress,
  mayCorrect: Choice = () => true,
): Promise<void> => {
  const candidates = (await store.database.read(dueDeliveries)).filter(mayCorrect);
  if (candidates.length === 0) return;
  say('comparing it with the refused deliveries', LOGGED);
  const fingerprint = await fingerprintOf(store, imported);
  const corrected = new Set<string>();
  for (const { id, digests } of candidates) {
    const owes = await store.database.read((sql) => refusedRowsOf(sql, id));
    if (corrects(fingerprint, { digests: digests.split(','), owes })) corrected.add(id);
  }
  await move(store, 'corrected', ({ id }) => corrected.has(id), say);
};

const noteImported = async (
  store: VaultStore,
  delivery: ConsentDelivery,
  result: ImportResult,
  say: Progress,
): Promise<void> => {
  const { name, otherSources, isTable, isComplete } = delivery;
  // A changed mapping has a folder's old files imported again, and those correct nothing.
  const imports = await store.database.read((sql) => sql.countRows('import_reports WHERE file = $name', { name }));
  const isNew = isTable || (result.fresh && imports === 1n);
  // A renamed source may correct what it delivered under its old name.
  await settleCorrected(
    store,
    delivery,
    say,
    ({ source, file }) => !otherSources.includes(source) && (isNew || file === name),
  );
  if (!isNewExport(result)) return;
  const isOlder = (file: string): boolean => (isTable ? isComplete === true : file <= name);
  await move(
    store,
    'overtaken',
    ({ source, file, state }) => source === delivery.source && state === 'due' && isOlder(file),
  );
};

/** The letter keeps YAML from reading the ID as a number. */
export const idOf = (store: VaultStore, ...parts: readonly unknown[]): string =>
  `r${keyedHash(store, ...parts).slice(0, ID_DIGITS)}`;

/** Returns the state of the file's debt, which an earlier attempt may have noted. */
const noteRefusedFile = async (store: VaultStore, delivery: ConsentDelivery): Promise<RefusedDelivery> => {
  const { source, name: file, etag, dueAt } = delivery;
  const id = idOf(store, source, file, etag);
  const known = (await store.database.read(refusedDeliveries)).find((refused) => refused.id === id);
  const hasRows = await store.database.read((sql) => sql.hasRows('refused_rows WHERE id = $id', { id }));
  if (known && (hasRows || !isDue(known))) return known;
  const { digests, owes } = await fingerprintOf(store, delivery);
  const refused: RefusedDelivery = { id, source, file, time: BigInt(dueAt), state: 'due', digests: digests.join() };
  await store.write(STEP, async (sql) => {
    if (!known) await saveRefusedDelivery(sql, refused);
    await addRefusedRows(sql, id, owes);
    // An earlier mapping may return, and only reading the file ends its debt.
    await forgetConsentFile(sql, file);
  });
  return refused;
};

/** Each attempt at a table reads other rows, so they add up to one debt. */
const noteRefusedRead = async (store: VaultStore, delivery: ConsentDelivery): Promise<void> => {
  const { source, name: file, dueAt } = delivery;
  const { digests, owes } = await fingerprintOf(store, delivery);
  await store.write(STEP, async (sql) => {
    const all = await refusedDeliveries(sql);
    const known = all.find((refused) => refused.source === source && refused.state === 'due');
    if (!known) {
      const id = idOf(store, source, all.length);
      await saveRefusedDelivery(sql, { id, source, file, time: BigInt(dueAt), state: 'due', digests: digests.join() });
      return addRefusedRows(sql, id, owes);
    }
    if (known.digests.split(',').some((digest) => digests.includes(digest))) return addRefusedRows(sql, known.id, owes);
    // No single read stands for the debt any more. A restore may have lost the earlier reads' rows.
    if (known.digests !== '') await saveRefusedDelivery(sql, { ...known, digests: '' });
    const hasRows = await sql.hasRows('refused_rows WHERE id = $id', { id: known.id });
    return addRefusedRows(sql, known.id, hasRows ? owes : [ILLEGIBLE]);
  });
};

/** A file that is empty, or was caught while it was written, has not been delivered. */
const isRefusal = async (error: unknown, { file }: ConsentFile): Promise<boolean> =>
  error instanceof ImportError &&
  !['FileChanged', 'FileMissing'].includes(error.code) &&
  !(await unlessRefused(isEmptyFile(file.path)));

/** Runs a source's import of consents. A refused file whose debt has ended fails no later read. */
export const trackDelivery = async (
  store: VaultStore,
  delivery: ConsentDelivery,
  say: Progress,
  importFile: () => Promise<ImportResult>,
): Promise<ImportResult> => {
  let result: ImportResult;
  try {
    result = await importFile();
  } catch (error) {
    if (!(await isRefusal(error, delivery))) throw error;
    if (delivery.isTable) {
      await noteRefusedRead(store, delivery);
      throw error;
    }
    const refused = await noteRefusedFile(store, delivery);
    if (isDue(refused)) throw error;
    say(`done: this refused file was ${refused.state}, and is passed over`, LOGGED);
    return NOTHING;
  }
  await noteImported(store, delivery, result, say);
  return result;
};
