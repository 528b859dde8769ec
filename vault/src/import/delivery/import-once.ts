/**
 * Each file is imported once, in one transaction, so a crash leaves all or none of it (rules C4,
 * K4). Importing it again adds only the rows of subjects who were erased and have since consented
 * again. A refused file changes nothing, except that its valid revocations take effect.
 */
import { distinctNotes, textsOf } from '@scs/protocol/core';
import {
  findingLine,
  LOGGED,
  refusalForLosses,
  saySentence,
  sentence,
  type ImportError,
  type ImportNote,
} from '@scs/ingest';
import {
  namesPeople,
  unstage,
  withFormatErrors,
  withTable,
  type FileTable,
  type ImportFile,
  type StagedFile,
  type StagingRules,
} from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import { missingImports, type JournaledDelivery, type Supersedes } from '../../store/imports/lost-imports.ts';
import { forgetTakeBack } from '../../store/imports/take-back.ts';
import { appendEntries, appendJournal } from '../../store/journaling/table.ts';
import { journalNamesOfImport } from '../../store/subjects/naming.ts';
import { hasReturned, recordReturned, recordSeen, type SeenFile } from '../../store/subjects/erasures.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { contentOf, digestAs, digestWithPartitions, wasImported } from '../content.ts';
import { saveLocalCounts } from '../local-attributes.ts';
import { assertReturnsInOrder } from '../missing.ts';
import { nextImportId, recordReport, type Days } from '../report.ts';
import type { Delivery, ImportResult, Origin, Progress } from './delivery.ts';
import { identifyStaged } from './staged-people.ts';
import type { ImportShape } from '../../store/imports/shapes.ts';

export interface ImportStep {
  readonly sql: Sql;
  /** The ID of this import's report. */
  readonly id: bigint;
  readonly seen: SeenFile;
  readonly staged: StagedFile;
  /** The file was imported before, and only the rows of returned subjects count. */
  readonly again: boolean;
  readonly subjectKey: string;
  readonly progress: Progress;
}
export interface Loaded extends Omit<ImportResult, 'fresh' | 'notes'> {
  readonly notes: readonly ImportNote[];
  /** The contents of the journal entries, in order. There is at least one. */
  readonly journaled: readonly object[] | AsyncIterable<object>;
  /** The name of the source that the records count for, if it is not the request's. */
  readonly source?: string | undefined;
  readonly days?: Days | undefined;
}
export interface ImportRequest extends Pick<Delivery, 'commit' | 'alongside' | 'notes'> {
  readonly kind: 'records' | 'consents';
  readonly domain: string;
  readonly file: ImportFile;
  readonly name: string;
  readonly origin?: Origin | undefined;
  readonly asSource?: string | undefined;
  readonly rules: StagingRules;
  /** Options that affect the file's meaning. With other options, it is a different import. */
  readonly readAs?: string | undefined;
  /** The digest of a mapping of records. */
  readonly reading?: string;
  /** The file replaces or deletes records, so it matters what was imported after it. */
  readonly corrects?: boolean;
  readonly supersedes?: Supersedes | undefined;
  /** Receives the lines that quote values of the file. */
  readonly tellOwner?: Progress | undefined;
  readonly stage: (sql: Sql, table: FileTable) => Promise<StagedFile>;
  readonly shapeOf?: (staged: StagedFile) => ImportShape;
  readonly load: (step: ImportStep) => Promise<Loaded>;
  /** Stores the part of a refused file that must not wait for a corrected one. */
  readonly loadRefused?: (step: ImportStep) => Promise<Loaded>;
}
/** The words with which an import's progress says that each of its steps begins. */
export const IMPORT_STEPS = ['reading the file', 'checking columns and values', 'storing'] as const;
const [READING, CHECKING, STORING] = IMPORT_STEPS;
export const NOTHING: ImportResult = {
  fresh: false,
  rows: 0n,
  duplicates: 0n,
  replaced: 0n,
  deleted: 0n,
  unmatched: [],
  notes: [],
};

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

/**
 * Whether a file that was imported before counts as new again. A correction may restore an earlier
 * content. A command's file counts again if anything came after it. A source's file counts again if
 * other content came under its name, or if it is a new file beside an equal one. A file that was
 * only moved does not.
 */
const isOvertaken = async (sql: Sql, request: ImportRequest, seen: SeenFile): Promise<boolean> => {
  const { origin, name, asSource, reading = '', alongside = [] } = request;
  const values = { ...seen, source: origin?.name ?? '', name, reading };
  const standing = 'import_reports WHERE domain = $domain AND taken_back IS NULL AND again IS NOT TRUE';
  const [last] = await sql.rows(
    `SELECT digest, reading, source FROM ${standing} ${origin ? 'AND source = $source AND file = $name' : ''} ORDER BY id DESC LIMIT 1`,
    values,
  );
  if (asSource !== undefined && (last?.['source'] ?? asSource) !== asSource) return true;
  if (!origin) return last !== undefined && (last['digest'] !== seen.digest || last['reading'] !== reading);
  if (last) return last['digest'] !== seen.digest;
  const equal = await sql.rows(
    `SELECT file FROM ${standing} AND source = $source
       QUALIFY id = max(id) OVER (PARTITION BY file) AND digest = $digest AND reading = $reading`,
    values,
  );
  return equal.some(({ file }) => alongside.includes(String(file)));
};
/** A file's import status. With `again`, only the rows of returned subjects remain to be stored. */
type Standing = 'new' | 'again' | 'done' | 'taken back';
const standingOf = async (sql: Sql, request: ImportRequest, seen: SeenFile): Promise<Standing> => {
  const { kind, origin, reading = '', corrects } = request;
  const blocked = 'taken_back WHERE domain = $domain AND digest = $digest AND reading = $reading';
  const isNew = !(await wasImported(sql, kind, seen)) || (corrects === true && (await isOvertaken(sql, request, seen)));
  if (isNew) return origin && (await sql.hasRows(blocked, { ...seen, reading })) ? 'taken back' : 'new';
  return kind === 'records' && (await hasReturned(sql, seen)) ? 'again' : 'done';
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
/**
 * Reports an import's result. Only the owner may see which rows were left out, so those lines are
 * not marked for the log.
 */
const tellResult = (done: ImportResult, progress: Progress): void => {
  for (const { column, reason, rows, firstRow } of done.unmatched)
    progress(`left out: ${rows} rows, first row ${firstRow}: column ${column}: ${reason}`);
  if (done.duplicates > 0n) progress(`left out: ${done.duplicates} rows that came before`);
  if (done.replaced > 0n) saySentence(progress, sentence`replaced: ${done.replaced} records`);
  if (done.deleted > 0n) saySentence(progress, sentence`deleted: ${done.deleted} records`);
  if (done.fresh) saySentence(progress, sentence`done: ${done.rows} rows`);
  else
    saySentence(
      progress,
      sentence`done: this file was ${done.takenBack ? 'taken back' : 'imported before'}, nothing changed`,
    );
};

const lostRowsOf = ({ losses, impossible }: StagedFile): ImportResult['unmatched'] => [
  ...losses.map(({ expected: _said, ...count }) => count),
  ...(impossible ? [impossible] : []),
];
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
  await journalNamesOfImport(sql, subjectKey);
  const read = lostRowsOf(staged).reduce((sum, { rows }) => sum + BigInt(rows), staged.rows + raggedRows);
  const imported = { id, time: Date.now(), kind, ...seen, file, source: origin?.name ?? '', reading, read };
  await recordReport(
    sql,
    { ...imported, again: false, days: undefined, shape: undefined },
    { ...result, fresh: true, notes: textsOf(result.notes) },
  );
};
interface Refused extends Pick<Loaded, 'notes'> {
  readonly refusal: ImportError;
}

/** Imports a file, unless it was imported before. Throws ImportError. */
export const importOnce = async (
  store: VaultStore,
  request: ImportRequest,
  progress: Progress,
): Promise<ImportResult> => {
  const { kind, domain, file, name, origin, rules, readAs, reading, commit, loadRefused } = request;
  const { corrects = false, supersedes } = request;
  const { subjectKey } = store.keys;
  progress(READING, { ...LOGGED, step: 0 });
  const { digest: content, ensureSame } = await contentOf(file.path);
  const seen = await store.database.read((sql) =>
    digestWithPartitions(sql, { domain, digest: digestAs(content, readAs) }, name, rules),
  );
  const ragged: { rows: bigint; first?: ImportError } = { rows: 0n };
  const noteRagged = (fault: ImportError): void => {
    ragged.rows++;
    ragged.first ??= fault;
  };
  const onRaggedRow = loadRefused && noteRagged;
  const refuse = async (step: ImportStep, refusal: ImportError): Promise<Refused> => {
    if (!loadRefused) throw refusal;
    const loaded = await withFormatErrors(file, () => loadRefused(step));
    await ensureSame();
    if (loaded.rows > 0n) await recordRefused(step, request, loaded, ragged.rows);
    await unstage(step.sql);
    return { refusal, notes: loaded.notes };
  };
  let notes: readonly ImportNote[] = [];
  const importInTransaction = async (sql: Sql, table: FileTable): Promise<ImportResult | Refused> => {
    const standing = await standingOf(sql, request, seen);
    if (standing === 'done' || standing === 'taken back') {
      await commit?.(sql);
      return NOTHING;
    }
    const again = standing === 'again';
    progress(CHECKING, { ...LOGGED, step: 1 });
    // Only a command can bring lost files back out of order. A source reads them in order.
    const missing = origin ? [] : await missingImports(sql, [domain]);
    const returning = missing.find(({ digest }) => digest === seen.digest);
    const checked = await request.stage(sql, table);
    const staged = await withFormatErrors(file, () => identifyStaged(sql, checked, subjectKey));
    const step = { sql, id: await nextImportId(sql), seen, staged, again, subjectKey, progress };
    const refusal = ragged.first ?? refusalForLosses(staged.losses, Number(staged.rows), rules.unmatched);
    // A file that was accepted once is not rejected when one of its subjects returns.
    if (refusal && !again) return refuse(step, refusal);
    await commit?.(sql);
    progress(`${STORING} ${staged.rows} rows`, { logged: `${STORING} rows`, step: 2 });
    // A file that changed meanwhile explains any other fault.
    const loading = withFormatErrors(file, () => request.load(step));
    await Promise.allSettled([loading]);
    await ensureSame();
    const { journaled, source = origin?.name ?? '', days, ...loaded } = await loading;
    // Journal the import.
    const time = Date.now();
    const delivery: JournaledDelivery = {
      file: name,
      source,
      time: BigInt(time),
      corrects,
      again,
      ...(returning && { position: returning.position }),
      ...(supersedes && { supersedes }),
      ...(days && { days }),
    };
    const common = kind === 'records' ? { ...seen, delivery } : seen;
    const { sequence } = await appendEntries(sql, kind, withMore(journaled, common));
    if (namesPeople(staged.fields)) await journalNamesOfImport(sql, subjectKey);
    await unstage(sql);
    if (again) await recordReturned(sql, seen, sequence);
    else {
      await saveLocalCounts(sql, domain, staged.local);
      await recordImported(sql, request, seen, sequence);
    }
    // Write its report.
    const lost = lostRowsOf(staged);
    notes = distinctNotes([...(request.notes ?? []), ...staged.notes, ...loaded.notes]);
    const result = {
      ...loaded,
      fresh: true,
      unmatched: [...(again ? [] : lost), ...loaded.unmatched],
      notes: textsOf(notes),
      ...(!again && staged.findings.length > 0 && { findings: staged.findings }),
    };
    const read = lost.reduce((sum, loss) => sum + BigInt(loss.rows), staged.rows);
    const shape = request.shapeOf?.(staged);
    await recordReport(
      sql,
      { id: step.id, time, kind, ...seen, file: name, source, reading, again, days, read, shape, supersedes },
      result,
    );
    if (returning) await assertReturnsInOrder(sql, returning, corrects);
    return result;
  };
  const standing = await store.database.read((sql) => standingOf(sql, request, seen));
  let done = standing === 'taken back' ? { ...NOTHING, takenBack: true as const } : NOTHING;
  // The table is prepared outside the transaction, so that other writes do not wait for it.
  if (standing === 'new' || standing === 'again')
    done = await withTable(store, { file, name, rules, onRaggedRow }, progress, async (table) => {
      const outcome = await store.write(`import ${kind}`, (sql) => importInTransaction(sql, table));
      await store.finishErasures();
      if (!('refusal' in outcome)) return outcome;
      tellNotes(outcome.notes, progress);
      throw outcome.refusal;
    });
  else if (commit) await store.write(`import ${kind}`, commit);
  // An earlier attempt may have stored the file and then failed to reach the journal's copy.
  else await store.resumeImport();
  if (standing === 'done' && rules.sheet !== undefined)
    progress('note: a workbook is imported once, whatever its sheet; save another sheet as a file of its own', LOGGED);
  for (const finding of done.findings ?? []) request.tellOwner?.(`note: ${findingLine(finding)}`);
  tellNotes(notes, progress);
  tellResult(done, progress);
  return done;
};
