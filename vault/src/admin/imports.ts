/**
 * The admin socket's import routes. The client puts the file into the folder `incoming`, and it is
 * removed afterwards.
 */
import { existsSync } from 'node:fs';
import type http from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readAtMost } from '@scs/runtime';
import * as z from 'zod';
import {
  changeRules,
  consentKinds,
  ConsentMapping,
  fileFormats,
  Mapping,
  tableNotices,
  type TablesReport,
} from '@scs/protocol/resources';
import { formatOfFile, ImportError, parsePeriod, tableOfFile, type ServedFile } from '@scs/ingest';
import type { ImportFile } from '@scs/ingest/staging';
import { checkConsents, checkRecords } from '../import/check.ts';
import type { Ground } from '../import/delivery/grants.ts';
import { IMPORT_STEPS } from '../import/delivery/import-once.ts';
import { undoImport } from '../import/delivery/undo.ts';
import {
  grantForFile,
  importConsents,
  importRecords,
  knowsTable,
  type ImportResult,
  type Progress,
  type RecordOptions,
} from '../import/import.ts';
import { settleCorrected } from '../import/refused/debts.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { Catalogues } from '../masters/catalogues.ts';
import type { AdminOutcome } from './outcome.ts';
import { withProgressReports } from './progress.ts';

const text = (most: number) => z.string().min(1).max(most).optional();
const FileQuery = z.strictObject({
  file: z.string().regex(/^[0-9a-f-]{36}$/),
  format: z.enum(fileFormats).optional(),
  domain: text(100),
  timeZone: text(64),
  encoding: text(40),
  name: text(512),
  changed: z.enum(changeRules).optional(),
  replace: text(30),
  asSource: z.string().max(512).optional(),
  subject: text(200),
  grant: text(100),
  basis: z.string().optional(),
});
type FileQuery = z.infer<typeof FileQuery>;
const MAX_MAPPING_BYTES = 128 * 1024;

const mappingOf = async <T>(request: http.IncomingMessage, schema: z.ZodType<T>): Promise<T | undefined> => {
  const body = (await readAtMost(request, MAX_MAPPING_BYTES)).toString();
  try {
    return body === '' ? undefined : schema.parse(JSON.parse(body));
  } catch (error) {
    throw new ImportError(
      'MappingInvalid',
      error instanceof z.ZodError ? z.prettifyError(error) : '--mapping takes JSON, as {"subject":"customer"}',
    );
  }
};

/** A command's `--changed` and `--replace` take the place of the mapping's fields. */
const recordOptionsOf = (
  mapping: Mapping | undefined,
  hasKey: boolean,
  { name, changed, replace, asSource, subject, timeZone }: FileQuery,
): RecordOptions => {
  if (changed !== undefined && mapping?.key === undefined && !hasKey)
    throw new ImportError(
      'MappingInvalid',
      '--changed needs a --mapping with a key, which says what record a row means',
    );
  if (asSource !== undefined && (replace ?? mapping?.replaces) === undefined)
    throw new ImportError('MappingInvalid', '--as-source says whose records are replaced, so it needs --replace');
  const attribute = mapping?.replaces?.attribute;
  return {
    name,
    asSource,
    preset: { ...(subject && { subject }), ...(timeZone && { timeZone }) },
    mapping: changed ? { ...(mapping ?? Mapping.parse({})), changed } : mapping,
    whole: replace === 'all',
    replaces: replace === undefined ? undefined : { ...parsePeriod(replace), attribute },
  };
};

const MAX_BASIS_LENGTH = 200;
const CONTROL_CHARACTER = /\p{Cc}/u;
/** Parses `--grant` and `--basis` into a stated ground of consent. Throws ImportError. */
const groundOf = ({ grant, basis = '' }: FileQuery): Ground | undefined => {
  if (grant === undefined && basis === '') return undefined;
  const usages = z.array(z.enum(consentKinds)).safeParse(grant?.split(',').map((usage) => usage.trim())).data;
  if (!usages)
    throw new ImportError(
      'MappingInvalid',
      `--grant takes usages with commas between them: ${consentKinds.join(', ')}`,
    );
  if (basis.trim() === '' || basis.length > MAX_BASIS_LENGTH || CONTROL_CHARACTER.test(basis))
    throw new ImportError(
      'MappingInvalid',
      `--grant needs --basis with the ground that the subjects are shown, in one line of at most ${MAX_BASIS_LENGTH} characters`,
    );
  return { usages, basis: basis.trim(), time: Date.now() };
};

export interface ImportServices {
  readonly store: VaultStore;
  readonly catalogues?: Pick<Catalogues, 'learnInForce' | 'problemWith' | 'waitingCatalogue'> | undefined;
  readonly tables?: (() => Promise<TablesReport>) | undefined;
}

export const noticesOf = async ({ store, tables }: ImportServices): Promise<string[]> =>
  tables ? tableNotices(await tables(), store.vault).map(({ message }) => message) : [];

const MASTERS_WAIT_MS = 2000;
const TABLE_POLL_MS = 5000;
const MAX_TABLE_POLLS = 120;
/**
 * Waits a limited time for an offered table to come into force. A file is imported only once, so it
 * must be read with the catalogue in force (S1). While no master answers, the one that the Vault
 * has will do.
 */
const awaitTable = async ({ store, catalogues }: ImportServices, domain: string, say: Progress): Promise<void> => {
  if (!catalogues || !store.domains.includes(domain)) return;
  for (let polls = 0; polls < MAX_TABLE_POLLS; polls++) {
    const learnt = catalogues.learnInForce().catch(() => undefined);
    await Promise.race([learnt, sleep(MASTERS_WAIT_MS, undefined, { ref: false })]);
    if (knowsTable(store, domain)) return;
    say(
      catalogues.problemWith([domain])?.message ??
        `waiting for table ${domain} to come into force, which a vote does at the end of its epoch`,
    );
    await sleep(TABLE_POLL_MS, undefined, { ref: false });
  }
};

/** Finds the format of the file that the client saved. Throws ImportError if it has no content. */
const receivedFile = async (path: ServedFile, { format, encoding }: FileQuery): Promise<ImportFile> => {
  if (path.size === 0)
    throw new ImportError(
      'FormatInvalid',
      'the input is empty; give the file on standard input, and run kubectl exec with -i',
    );
  return { path, format: format ?? (await formatOfFile(path)), encoding };
};

interface FileCommand {
  readonly file: ImportFile;
  readonly query: FileQuery;
  /** Its body is the mapping, if there is one. */
  readonly request: http.IncomingMessage;
  /** The file is only checked, and nothing is stored. */
  readonly isDryRun: boolean;
  readonly say: Progress;
}

const outcomeOf = ({ fresh, rows }: ImportResult): AdminOutcome => ({ ok: true, fresh, rows: rows.toString() });

const answerConsents = async (store: VaultStore, command: FileCommand): Promise<AdminOutcome> => {
  const { file, query, request, isDryRun, say } = command;
  const mapping = await mappingOf(request, ConsentMapping.strict());
  const options = { mapping, name: query.name, timeZone: query.timeZone };
  if (isDryRun) {
    await checkConsents(store, file, say, options);
    return { ok: true };
  }
  const imported = await withProgressReports(IMPORT_STEPS, say, (tell) =>
    importConsents(store, file, Date.now(), tell, options),
  );
  if (imported.fresh) await settleCorrected(store, { file, mapping, isTable: false }, say);
  return outcomeOf(imported);
};

const answerRecords = async (services: ImportServices, command: FileCommand): Promise<AdminOutcome> => {
  const { store } = services;
  const { file, query, request, isDryRun, say } = command;
  const domain = query.domain ?? tableOfFile(query.name ?? '', store.domains);
  const hasKey = store.catalogue.domains.some((table) => table.name === domain && table.key);
  const options = recordOptionsOf(await mappingOf(request, Mapping.strict()), hasKey, query);
  const ground = groundOf(query);
  if (domain === undefined) {
    const message = `say what is in the file: --consents, or --table with one of ${store.domains.join(', ')}`;
    return { ok: false, code: 'DomainMissing', message };
  }
  if (query.domain === undefined) say(`the table is ${domain}`);
  await awaitTable(services, domain, say);
  if (isDryRun) {
    await checkRecords(store, domain, file, say, options);
    return { ok: true };
  }
  const imported = await withProgressReports(IMPORT_STEPS, say, async (tell) => {
    const result = await importRecords(store, domain, file, tell, { ...options, tellOwner: tell });
    if (ground) {
      const granted = await grantForFile(store, domain, file, ground, options);
      for (const note of granted.notes) tell(note);
    }
    return result;
  });
  for (const notice of await noticesOf(services)) say(`note: ${notice}`);
  return outcomeOf(imported);
};

export type ImportKind = 'records' | 'consents' | 'check' | 'check-consents';
export const importFile = async (
  services: ImportServices,
  kind: ImportKind,
  request: http.IncomingMessage,
  url: URL,
  say: Progress,
): Promise<AdminOutcome> => {
  const { store } = services;
  const query = FileQuery.parse(Object.fromEntries(url.searchParams));
  if (!existsSync(join(store.incoming.folder, query.file)))
    throw new ImportError('FileMissing', 'there is no such file');
  await using received = await store.incoming.open(query.file);
  const file = await receivedFile(received, query);
  const isDryRun = kind === 'check' || kind === 'check-consents';
  const command = { file, query, request, isDryRun, say };
  if (kind === 'consents' || kind === 'check-consents') return await answerConsents(store, command);
  return await answerRecords(services, command);
};

export const takeImportBack = async (store: VaultStore, url: URL, say: Progress): Promise<AdminOutcome> => {
  const id = /^#?(\d{1,18})$/.exec(url.searchParams.get('id') ?? '')?.[1];
  if (id === undefined)
    throw new ImportError('UndoRefused', '--undo takes the number of an import, as "vault imports" lists it');
  await withProgressReports(['taking the import back'], say, (tell) => undoImport(store, BigInt(id), tell));
  return { ok: true };
};
