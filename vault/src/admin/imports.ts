/**
 * The admin socket's import routes. The client puts the file into the folder `incoming`, and it is
 * removed afterwards.
 */
import { rm, stat } from 'node:fs/promises';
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
import { formatOfFile, ImportError, parsePeriod, tableOfFile } from '@scs/ingest';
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
  { name, changed, replace, asSource, subject, timeZone }: z.infer<typeof FileQuery>,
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
/** Parses `--grant` and `--basis` into a stated ground of consent. Throws ImportError. */
const groundOf = ({ grant, basis = '' }: z.infer<typeof FileQuery>): Ground | undefined => {
  if (grant === undefined && basis === '') return undefined;
  const usages = z.array(z.enum(consentKinds)).safeParse(grant?.split(',').map((usage) => usage.trim())).data;
  if (!usages)
    throw new ImportError(
      'MappingInvalid',
      `--grant takes usages with commas between them: ${consentKinds.join(', ')}`,
    );
  if (basis.trim() === '' || basis.length > MAX_BASIS_LENGTH || /\p{Cc}/u.test(basis))
    throw new ImportError(
      'MappingInvalid',
      `--grant needs --basis with the ground that the subjects are shown, in one line of at most ${MAX_BASIS_LENGTH} characters`,
    );
  return { usages, basis: basis.trim(), time: Date.now() };
};

export interface ImportServices {
  readonly store: VaultStore;
  readonly catalogues?:
    | Pick<Catalogues, 'followsVotes' | 'learnInForce' | 'problemWith' | 'waitingCatalogue'>
    | undefined;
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
  const { file: id, format, timeZone, encoding, name } = query;
  const path = join(store.folders.incoming, id);
  // Remove the file however this function ends.
  await using _file = { [Symbol.asyncDispose]: () => rm(path, { force: true }) };
  const isConsentFile = kind === 'consents' || kind === 'check-consents';
  const stats = await stat(path).catch(() => undefined);
  if (!stats) throw new ImportError('FileMissing', 'there is no such file');
  if (stats.size === 0)
    throw new ImportError(
      'FormatInvalid',
      'the input is empty; give the file on standard input, and run kubectl exec with -i',
    );
  const file = { path, format: format ?? (await formatOfFile(path)), encoding };
  let load: (tell: Progress) => Promise<ImportResult>;
  if (isConsentFile) {
    const options = { mapping: await mappingOf(request, ConsentMapping.strict()), name, timeZone };
    if (kind === 'check-consents') return await checkConsents(store, file, say, options).then(() => ({ ok: true }));
    load = (tell) => importConsents(store, file, Date.now(), tell, options);
  } else {
    const domain = query.domain ?? tableOfFile(name ?? '', store.domains);
    const hasKey = store.catalogue.domains.some((table) => table.name === domain && table.key);
    const options = recordOptionsOf(await mappingOf(request, Mapping.strict()), hasKey, query);
    const ground = groundOf(query);
    if (domain === undefined) {
      const message = `say what is in the file: --consents, or --domain with one of ${store.domains.join(', ')}`;
      return { ok: false, code: 'DomainMissing', message };
    }
    if (query.domain === undefined) say(`the table is ${domain}`);
    await awaitTable(services, domain, say);
    if (kind === 'check') return await checkRecords(store, domain, file, say, options).then(() => ({ ok: true }));
    load = async (tell) => {
      const imported = await importRecords(store, domain, file, tell, { ...options, tellOwner: tell });
      if (ground) for (const note of (await grantForFile(store, domain, file, ground, options)).notes) tell(note);
      return imported;
    };
  }
  const imported = await withProgressReports(IMPORT_STEPS, say, load);
  if (!isConsentFile) for (const notice of await noticesOf(services)) say(`note: ${notice}`);
  return { ok: true, fresh: imported.fresh, rows: imported.rows.toString() };
};

export const takeImportBack = async (store: VaultStore, url: URL, say: Progress): Promise<AdminOutcome> => {
  const id = /^#?(\d{1,18})$/.exec(url.searchParams.get('id') ?? '')?.[1];
  if (id === undefined)
    throw new ImportError('UndoRefused', '--undo takes the number of an import, as "vault imports" lists it');
  await withProgressReports(['taking the import back'], say, (tell) => undoImport(store, BigInt(id), tell));
  return { ok: true };
};
