/**
 * Each file is imported once, in one transaction, so a crash leaves all or none of it (rules C4,
 * K4). A refused file changes nothing, except that its valid revocations take effect.
 */
import { distinctNotes, textsOf } from '@scs/protocol/core';
import {
  findingLine,
  isCause,
  LOGGED,
  passGate,
  refusalForLosses,
  refusalOfConsents,
  saySentence,
  sentence,
  withFurtherCauses,
  ImportError,
  type ImportNote,
} from '@scs/ingest';
import {
  namesPeople,
  unstage,
  withExportNotes,
  withFormatErrors,
  withTable,
  type FileTable,
  type StagedFile,
} from '@scs/ingest/staging';
import { listUncoveredSince } from '../source-people.ts';
import type { Sql } from '../../store/database/database.ts';
import { countSameRecords } from '../../store/imports/import-count.ts';
import { missingImports, type JournaledDelivery, type LostImport } from '../../store/imports/lost-imports.ts';
import { forgetTakeBack } from '../../store/imports/take-back.ts';
import { appendEntries, appendJournal } from '../../store/journaling/table.ts';
import { allRecordVersions } from '../../store/records.ts';
import { lastAccount } from '../../store/subjects/accounts.ts';
import { journalNamesOfImport } from '../../store/subjects/naming.ts';
import { recordSeen, type SeenFile } from '../../store/subjects/erasures.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { contentOf, digestAs, digestWithPartitions } from '../content.ts';
import { saveLocalCounts } from '../local-attributes.ts';
import { assertReturnsInOrder } from '../missing.ts';
import { nextImportId, recordReport } from '../report.ts';
import { NOTHING, type ImportResult, type Progress } from './delivery.ts';
import { fileStatusOf } from './file-status.ts';
import type { ImportRequest, ImportStep, Loaded } from './import-request.ts';
import { refusalForKind } from './names-without-kind.ts';
import { identifyStaged } from './staged-people.ts';

/** The words with which an import's progress says that each of its steps begins. */
export const IMPORT_STEPS = [
  'reading the file',
  'checking columns and values',
  'checking against the stored data',
  'storing',
] as const;
const [READING, CHECKING_FILE, CHECKING_AGAINST_STORE, STORING] = IMPORT_STEPS;

/** Collects the CSV rows that were skipped because they have the wrong number of cells. */
class RaggedRows {
  count = 0n;
  firstFault: ImportError | undefined;
  add(fault: ImportError): void {
    this.count++;
    this.firstFault ??= fault;
  }
}

/** One attempt to import a file that has been hashed. */
interface Attempt extends Pick<ImportStep, 'seen' | 'subjectKey' | 'progress'> {
  readonly request: ImportRequest;
  /** Throws ImportError FileChanged if the file is no longer the one that was hashed. */
  readonly ensureSame: () => Promise<void>;
  readonly ragged: RaggedRows;
  readonly hasKind: boolean;
}
interface Accepted extends Pick<Loaded, 'notes'> {
  readonly result: ImportResult;
}
interface Refused extends Pick<Loaded, 'notes'> {
  readonly refusal: ImportError;
}

/**
 * Marks all entries but the last with `more`, so that a partial replay does not count the file as
 * imported.
 */
const withMore = async function* (parts: Loaded['journaled'], common: object): AsyncGenerator<object, void> {
  let before: object | undefined;
  for await (const part of parts) {
    if (before) yield { ...before, more: true };
    before = { ...common, ...part };
  }
  if (before) yield before;
};

const recordImported = async (sql: Sql, { kind }: ImportRequest, seen: SeenFile, sequence: bigint): Promise<void> => {
  await sql.run('DELETE FROM imports WHERE kind = $kind AND domain = $domain AND digest = $digest', { kind, ...seen });
  await sql.run('INSERT INTO imports VALUES ($kind, $domain, $digest, $sequence::BIGINT)', { kind, ...seen, sequence });
  if (kind === 'consents') return;
  await recordSeen(sql, seen.digest, sequence);
  await forgetTakeBack(sql, seen.domain, seen.digest);
};
const tellNotes = (notes: readonly ImportNote[], progress: Progress): void => {
  for (const note of notes) saySentence(progress, sentence`note: ${note}`);
};
const rowsText = (rows: string | bigint): string => (Number(rows) === 1 ? '1 row' : `${rows} rows`);
/**
 * Reports an import's result. Only the owner may see which rows were left out, so those lines are
 * not marked for the log.
 */
const tellResult = (done: ImportResult, progress: Progress): void => {
  for (const { column, reason, rows, firstRow } of done.unmatched)
    progress(`left out: ${rowsText(rows)}, first row ${firstRow}: column ${column}: ${reason}`);
  if (done.duplicates > 0n) progress(`left out: ${rowsText(done.duplicates)} that came before`);
  if (done.replaced > 0n) saySentence(progress, sentence`replaced: ${done.replaced} records`);
  if (done.deleted > 0n) saySentence(progress, sentence`deleted: ${done.deleted} records`);
  if (done.fresh) saySentence(progress, sentence`done: ${done.rows} rows`);
  else
    saySentence(
      progress,
      sentence`done: this file was ${done.takenBack ? 'taken back' : 'imported before'}, nothing changed`,
    );
};

/** Returns the counts of the rows that staging left out. */
const lostRowsOf = ({ losses, impossible }: StagedFile): ImportResult['unmatched'] => {
  const counts = losses.map(({ expected: _expected, ...count }) => count);
  return impossible ? [...counts, impossible] : counts;
};
const rowsRead = (staged: StagedFile): bigint =>
  lostRowsOf(staged).reduce((sum, { rows }) => sum + BigInt(rows), staged.rows);

/**
 * Journals and reports the part of a refused file that was stored. The file does not count as
 * imported, and `more` keeps a replay from recording it.
 */
const recordRefused = async (
  step: ImportStep,
  request: ImportRequest,
  loaded: Loaded,
  raggedRows: bigint,
): Promise<void> => {
  const { sql, id, seen, staged, subjectKey } = step;
  const { kind, name: file, origin, reading } = request;
  const { journaled, ...result } = loaded;
  for await (const part of journaled) await appendJournal(sql, kind, { ...seen, ...part, more: true });
  await journalNamesOfImport(sql, subjectKey, step.lastAccount);
  const read = rowsRead(staged) + raggedRows;
  const imported = { id, time: Date.now(), kind, ...seen, file, source: origin?.name ?? '', reading, read };
  await recordReport(
    sql,
    { ...imported, days: undefined, shape: undefined },
    { ...result, fresh: true, notes: textsOf(result.notes) },
  );
};

/**
 * Stores the part of a refused file that must not wait, and returns the refusal, so that the
 * transaction commits. Throws the refusal if this kind of file has no such part.
 */
const refuse = async (
  { request, ensureSame, ragged }: Attempt,
  step: ImportStep,
  refusal: ImportError,
): Promise<Refused> => {
  const { file, loadRefused } = request;
  if (!loadRefused) throw refusal;
  const loaded = await withFormatErrors(file, () => loadRefused(step));
  await ensureSame();
  if (loaded.rows > 0n) await recordRefused(step, request, loaded, ragged.count);
  await unstage(step.sql);
  return { refusal, notes: loaded.notes };
};

/** Runs the request's loader. A file that changed meanwhile explains any other fault. */
const loadUnchanged = async ({ request, ensureSame }: Attempt, step: ImportStep): Promise<Loaded> => {
  try {
    return await withFormatErrors(request.file, () => request.load(step));
  } finally {
    await ensureSame();
  }
};

/** Describes the import for the journal. `returning` is its earlier import that a restore lost. */
const deliveryOf = (
  { name, origin, corrects = false, supersedes }: ImportRequest,
  { source, days }: Loaded,
  returning: LostImport | undefined,
): JournaledDelivery => {
  const delivery: JournaledDelivery = {
    file: name,
    source: source ?? origin?.name ?? '',
    time: BigInt(Date.now()),
    corrects,
  };
  if (returning) delivery.position = returning.position;
  if (supersedes) delivery.supersedes = supersedes;
  if (days) delivery.days = days;
  return delivery;
};

/** Journals the import, drops its staged rows, and marks the file as imported. Returns all of the loader's notes. */
const journalImport = async (
  step: ImportStep,
  request: ImportRequest,
  { journaled, notes, laterNotes }: Loaded,
  delivery: JournaledDelivery,
): Promise<readonly ImportNote[]> => {
  const { sql, seen, staged, subjectKey } = step;
  const { kind, domain } = request;
  const common = kind === 'records' ? { ...seen, delivery } : seen;
  const { sequence } = await appendEntries(sql, kind, withMore(journaled, common));
  if (namesPeople(staged.fields)) await journalNamesOfImport(sql, subjectKey, step.lastAccount);
  const later = (await laterNotes?.()) ?? [];
  await unstage(sql);
  await saveLocalCounts(sql, domain, staged.local);
  await recordImported(sql, request, seen, sequence);
  return [...notes, ...later];
};

/** Adds up what staging and loading found, and stores that as the import's report. */
const reportImport = async (
  step: ImportStep,
  request: ImportRequest,
  loaded: Loaded,
  { file, source, time }: JournaledDelivery,
): Promise<Accepted> => {
  const { sql, id, seen, staged } = step;
  const { kind, reading, supersedes } = request;
  const { journaled: _journaled, laterNotes: _later, source: _source, days, ...counts } = loaded;
  const { notes } = loaded;
  const { findings } = staged;
  const warning = notes.find(({ code }) => code === 'size-band-nearly-full')?.logged;
  const result: ImportResult = {
    ...counts,
    fresh: true,
    unmatched: [...lostRowsOf(staged), ...loaded.unmatched],
    notes: textsOf(notes),
    ...(warning !== undefined && { warning }),
    ...(findings.length > 0 && { findings }),
  };
  const read = rowsRead(staged);
  const shape = request.shapeOf?.(staged);
  await recordReport(
    sql,
    { id, time: Number(time), kind, ...seen, file, source, reading, days, read, shape, supersedes },
    result,
  );
  return { result, notes };
};

/** Ends the transaction of a rehearsal. The store would take any other kind of error for its own failure. */
class Rehearsed extends ImportError {}

/**
 * Loads the rows, and passes a file of records through the gate with all its notes. Some need the stored rows, so a
 * refusal rolls those back. Throws ImportError.
 */
const loadThroughGate = async (attempt: Attempt, step: ImportStep, ofFile: readonly ImportNote[]): Promise<Loaded> => {
  const { kind, domain, rules } = attempt.request;
  const loaded = await loadUnchanged(attempt, step);
  const notes = distinctNotes([...ofFile, ...loaded.notes]);
  if (kind === 'consents' || !notes.some(isCause)) return { ...loaded, notes };
  // A file that a restore has lost was admitted once, and the Vault answers nothing on its table until it is back.
  const isLost = (await missingImports(step.sql, [domain])).some(({ digest }) => digest === step.seen.digest);
  return { ...loaded, notes: isLost ? notes.filter((note) => !isCause(note)) : passGate(notes, rules) };
};

/** Stages and checks the file's rows, and then stores, journals and reports them. */
const importInTransaction = async (sql: Sql, table: FileTable, attempt: Attempt): Promise<Accepted | Refused> => {
  const { request, seen, subjectKey, progress, ragged } = attempt;
  const { domain, file, origin, rules, commit } = request;
  // The status may have changed while the table was prepared.
  const status = await fileStatusOf(sql, request, seen);
  if (status !== 'new') {
    await commit?.(sql);
    return { result: NOTHING, notes: [] };
  }

  progress(CHECKING_FILE, { ...LOGGED, step: 1 });
  // Only a command can bring lost files back out of order. A source reads them in order.
  const missing = origin ? [] : await missingImports(sql, [domain]);
  const returning = missing.find(({ digest }) => digest === seen.digest);
  const checked = await request.stage(sql, table);
  const staged = await withFormatErrors(file, () => identifyStaged(sql, checked, subjectKey));
  const step = {
    sql,
    id: await nextImportId(sql),
    lastAccount: await lastAccount(sql),
    seen,
    staged,
    subjectKey,
    progress,
  };
  const refusal =
    ragged.firstFault ??
    refusalForLosses(staged.losses, Number(staged.rows), rules.unmatched) ??
    (attempt.hasKind ? undefined : await refusalForKind(sql, staged)) ??
    (request.loadRefused && refusalOfConsents(staged.notes, rules));
  const ofFile = [...(request.notes ?? []), ...staged.notes];
  const withAllCauses = <E>(error: E): E =>
    request.kind === 'records' ? withFurtherCauses(error, ofFile, rules) : error;
  if (refusal) return refuse(attempt, step, withAllCauses(refusal));
  await commit?.(sql);

  progress(CHECKING_AGAINST_STORE, { ...LOGGED, step: 2 });
  const versions = await allRecordVersions(sql);
  const loaded = await loadThroughGate(attempt, step, ofFile).catch((error: unknown) =>
    Promise.reject(withAllCauses(error)),
  );
  if (request.isRehearsal) throw new Rehearsed('FileInDoubt', 'the import was only rehearsed');
  const delivery = deliveryOf(request, loaded, returning);
  const notes = await journalImport(step, request, loaded, delivery);
  const accepted = await reportImport(step, request, { ...loaded, notes }, delivery);
  if (request.kind === 'records') await listUncoveredSince(sql, versions);
  if (returning) await assertReturnsInOrder(sql, returning, delivery.corrects);
  // Only the commit remains. Any earlier, the owner could read this of a file that is then refused.
  progress(`${STORING} ${staged.rows} rows`, { logged: `${STORING} rows`, step: 3 });
  return accepted;
};

/** Opens the file as a table and imports it. Throws ImportError if the file is refused. */
const storeFile = (store: VaultStore, attempt: Attempt): Promise<Accepted> => {
  const { request, progress, ragged } = attempt;
  const { kind, file, name, rules, loadRefused } = request;
  // Reading goes on past a ragged row only if a part of a refused file can be stored.
  const onRaggedRow = loadRefused ? (fault: ImportError): void => ragged.add(fault) : undefined;
  // The table is prepared outside the transaction, so that other writes do not wait for it.
  return withTable(store, { file, name, rules, onRaggedRow }, progress, async (opened) => {
    const table = kind === 'records' ? await withExportNotes(store, opened, rules) : opened;
    const outcome = await store.write(`import ${kind}`, (sql) => importInTransaction(sql, table, attempt));
    await store.finishErasures();
    if (!('refusal' in outcome)) return outcome;
    tellNotes(outcome.notes, progress);
    throw outcome.refusal;
  });
};

/** Does the work that remains for a file with nothing to store. */
const skipFile = async (
  store: VaultStore,
  { kind, origin, commit }: ImportRequest,
  isTakenBack: boolean,
): Promise<Accepted> => {
  if (commit) await store.write(`import ${kind}`, commit);
  // An earlier attempt may have stored the file and then failed to reach the journal's copy.
  else await store.resumeImport();
  if (origin && kind === 'records' && !isTakenBack) await countSameRecords(store);
  return { result: isTakenBack ? { ...NOTHING, takenBack: true } : NOTHING, notes: [] };
};

const unlessRehearsed = (error: unknown): Accepted => {
  if (error instanceof Rehearsed) return { result: NOTHING, notes: [] };
  throw error;
};

/** Imports a file, unless it was imported before. Throws ImportError. */
export const importOnce = async (
  store: VaultStore,
  request: ImportRequest,
  progress: Progress,
): Promise<ImportResult> => {
  const { domain, file, name, rules, readAs } = request;
  const { subjectKey } = store.keys;
  progress(READING, { ...LOGGED, step: 0 });
  const { digest: content, ensureSame } = await contentOf(file.path);
  const seen = await store.database.read((sql) =>
    digestWithPartitions(sql, { domain, digest: digestAs(content, readAs) }, name, rules),
  );

  const status = await store.database.read((sql) => fileStatusOf(sql, request, seen));
  const attempt = { request, seen, subjectKey, progress, ensureSame, hasKind: store.hasKind, ragged: new RaggedRows() };
  const { result, notes } =
    status === 'new'
      ? await storeFile(store, attempt).catch(unlessRehearsed)
      : await skipFile(store, request, status === 'taken back');

  if (status === 'done' && rules.sheet !== undefined)
    progress('note: a workbook is imported once, whatever its sheet; save another sheet as a file of its own', LOGGED);
  for (const finding of result.findings ?? []) request.tellOwner?.(`note: ${findingLine(finding)}`);
  tellNotes(notes, progress);
  tellResult(result, progress);
  return result;
};
