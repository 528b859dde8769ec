/**
 * The entry points for importing a file of records or consents (rules C4, K4). Each builds a
 * request for `importOnce`, which first stages the file (checks it and reads it into temporary
 * tables) and then loads it. A file with an `origin` comes from a source of the manifest. Any other
 * file comes from an operator's command.
 */
import { hash } from 'node:crypto';
import { domainNamed, isWithoutPeople, ownerLinkOf } from '@scs/protocol/catalogue';
import { Mapping, type Replaces, type Source } from '@scs/protocol/resources';
import {
  hasOneRowPerSubject,
  HeaderError,
  importAttributesOf,
  ImportError,
  replacesProblem,
  tableFieldsOf,
  type ImportAttribute,
  type MappingPreset,
} from '@scs/ingest';
import {
  consentStaging,
  namesPeople,
  stage,
  type ConsentReading,
  type ImportFile,
  type StagedFile,
  type StagingRules,
} from '@scs/ingest/staging';
import { namingOf } from '../store/subjects/spellings.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { withSamePeople } from './delivery/same-people.ts';
import { loadConsents, loadRevocations } from './delivery/consents.ts';
import {
  NOTHING,
  sourceNameOf,
  type Delivery,
  type ImportResult,
  type Origin,
  type Progress,
} from './delivery/delivery.ts';
import { loadGrants, type Ground } from './delivery/grants.ts';
import { importOnce } from './delivery/import-once.ts';
import type { ImportRequest } from './delivery/import-request.ts';
import { loadRecords, type RecordFile } from './delivery/records.ts';
import type { Supersedes } from '../store/imports/lost-imports.ts';
import type { ImportShape } from '../store/imports/shapes.ts';

export type { Delivery, ImportResult, Progress };

export const attributesIn = (store: VaultStore, domain: string): readonly ImportAttribute[] => [
  ...importAttributesOf(store.catalogue, domain),
  ...store.localColumns(domain),
];
export const knowsTable = ({ catalogue }: VaultStore, domain: string): boolean =>
  catalogue.domains.some(({ name }) => name === domain);
const withPreset = (mapping: Mapping | undefined, preset: MappingPreset = {}): Mapping | undefined =>
  Object.keys(preset).length === 0 ? mapping : { ...(mapping ?? Mapping.parse({})), ...preset };

/** Throws ImportError DomainNotOffered unless the Vault may store records of the domain. */
const assertOffered = (store: VaultStore, domain: string): void => {
  const notOffered = (why: string): ImportError => new ImportError('DomainNotOffered', why);
  if (!store.domains.includes(domain))
    throw notOffered(
      `this Vault offers ${store.domains.join(', ')}, not ${domain}; add it to the Vault's spec.domains`,
    );
  if (!knowsTable(store, domain))
    throw notOffered(
      `the catalogue in force has no table ${domain}; a table that was voted in comes with the next epoch`,
    );
  const table = domainNamed(store.catalogue, domain);
  if (isWithoutPeople(table) && !store.disclosed.includes(domain))
    throw notOffered(
      `${domain} is a table without people, so no noise protects its rows; if they tell nothing of a person, write disclosed: true beside it in the Vault's spec.domains`,
    );
  const parent = table && ownerLinkOf(table)?.table;
  if (parent !== undefined && !store.domains.includes(parent))
    throw notOffered(`the rows of ${domain} find their person in ${parent}; add it to the Vault's spec.domains`);
};

/**
 * Derives the staging rules from a mapping. Throws ImportError MappingInvalid if it names an
 * attribute that the domain lacks.
 */
export const rulesOf = (
  store: VaultStore,
  domain: string,
  mapping: Mapping | undefined,
  preset?: MappingPreset,
): StagingRules => {
  assertOffered(store, domain);
  const producer = mapping?.producer ?? store.enterprise;
  const fields = tableFieldsOf(store.catalogue, domain, attributesIn(store, domain), withPreset(mapping, preset));
  return {
    ...withPreset(mapping, preset),
    // Without a default producer, the file must have a column that names one.
    expected: fields.map((field) =>
      field.optional === 'default' && producer === undefined ? { ...field, optional: undefined } : field,
    ),
    producer,
    others: mapping ? (mapping.others ?? 'ignore') : 'note',
    unmatched: mapping?.unmatched ?? 'refuse',
    csv: mapping?.csv,
    sheet: mapping?.sheet,
  };
};

export interface RecordOptions extends Delivery {
  readonly mapping?: Mapping | undefined;
  readonly preset?: MappingPreset | undefined;
  /** Receives the lines that quote values of the file. No log may keep them. */
  readonly tellOwner?: Progress | undefined;
  readonly origin?: Origin | undefined;
  /** The period that a command names, in place of the mapping's. */
  readonly replaces?: Replaces | undefined;
  /** The source whose records a command replaces. */
  readonly asSource?: string | undefined;
  /** Goes as far as the gate, and then rolls back. */
  readonly isRehearsal?: boolean | undefined;
}

/**
 * Describes the attributes that an import brought (the fields with `of`), and what it replaced. In
 * JSON Lines, optional fields don't count: the format has no heading, so one person's line could
 * decide whether such a field is present.
 */
const shapeOf = (
  staged: StagedFile,
  { format }: ImportFile,
  source: string | undefined,
  replacesAll: boolean,
  { clampOutside, dropOutside }: Partial<Mapping> = {},
): ImportShape => {
  const replaced = source === undefined ? 'table' : 'source';
  return {
    fields: staged.fields.filter(({ of, optional }) => of && !(optional && format === 'jsonl')).map(({ name }) => name),
    source: source ?? '',
    ...(replacesAll && { replaces: replaced }),
    ...(clampOutside && { clampOutside }),
    ...(dropOutside && { dropOutside }),
  };
};

/**
 * Says which earlier imports this one makes unnecessary, so that a restored Vault need not await
 * them: all of the `table`, all of its `source`, those of the source's other `folders`, or those
 * with the same `file` name.
 */
const supersededBy = (
  { origin, asSource, isComplete, mapping }: RecordOptions,
  replaces: Replaces | undefined,
): Supersedes | undefined => {
  if (isComplete) return 'source';
  if (replaces?.period !== 'all') return origin && mapping?.cumulative ? 'file' : undefined;
  if (replaces.delivery === 'folder') return 'folders';
  return (origin ?? asSource) === undefined ? 'table' : 'source';
};

/** Returns the period whose records the file replaces, if any. Throws ImportError. */
const replacedPeriodOf = (options: RecordOptions, mapping: Mapping | undefined): Replaces | undefined => {
  const { version, whole } = options;
  // Only a read from a database or lake table has a `version`. It may bring just the new rows, so
  // it must not replace the periods in which they lie.
  const requestedPeriod = version === undefined ? (options.replaces ?? mapping?.replaces) : undefined;
  const replaces: Replaces | undefined = whole ? { period: 'all' } : requestedPeriod;
  const problem = replaces && replacesProblem(replaces);
  if (problem !== undefined) throw new ImportError('MappingInvalid', problem);
  return replaces;
};

/** Tells `loadRecords` what the file replaces, and how to guard against a loss of records. */
const recordFileOf = (file: ImportFile, options: RecordOptions, replaces: Replaces | undefined): RecordFile => {
  const { name = '', origin, asSource, whole, alongside, isConfirmed, doubt } = options;
  // The guard refuses a read that would remove most of a source's records. A delivery of several
  // files in a folder is exempt, because its first file replaces all files of the previous
  // delivery.
  const isGuarded = origin && !isConfirmed && replaces?.delivery !== 'folder';
  return {
    ...file,
    replacement: replaces && { ...replaces, name, origin, asSource, whole, alongside, isConfirmed },
    guard: isGuarded ? { source: origin.name, doubt } : undefined,
  };
};

/**
 * Identifies the way in which a file is read. It covers the table's fields, so that a file that
 * replaces records counts again once its table has gained one.
 */
const readingDigest = (rules: StagingRules, mapping: Mapping | undefined, replaces: Replaces | undefined): string => {
  const fields = rules.expected.flatMap(({ of: attribute }) => (attribute?.field === undefined ? [] : attribute.name));
  return hash('sha256', JSON.stringify([mapping, replaces, ...fields]));
};

/**
 * Imports a domain's records. Without a mapping, the columns are `subject` and the attributes, by
 * their short or full names. Throws ImportError.
 */
export const importRecords = (
  store: VaultStore,
  domain: string,
  file: ImportFile,
  progress: Progress,
  options: RecordOptions = {},
): Promise<ImportResult> => {
  const { preset, name = '', origin, asSource, version, isUnordered, isAppended } = options;
  const rules = rulesOf(store, domain, options.mapping, preset);
  const mapping = withPreset(options.mapping, preset);
  const hasOneRow = hasOneRowPerSubject(store.catalogue, domain);
  const replaces = replacedPeriodOf(options, mapping);
  const recordFile = recordFileOf(file, options, replaces);
  const replacesAll = replaces?.period === 'all' || (options.isComplete === true && mapping?.changed === 'replace');
  const request: ImportRequest = {
    ...options,
    kind: 'records',
    domain,
    file,
    name,
    rules,
    readAs: version,
    reading: readingDigest(rules, mapping, replaces),
    corrects: hasOneRow || replaces !== undefined || mapping?.changed === 'replace' || mapping?.deleted !== undefined,
    supersedes: supersededBy(options, replaces),
    stage: async (sql, table) => withSamePeople(sql, store.catalogue, domain, await stage(sql, table, rules)),
    shapeOf: (staged) => shapeOf(staged, file, origin?.name ?? asSource, replacesAll, mapping),
    load: (step) =>
      loadRecords({ ...step, domain, mapping: mapping ?? {}, hasOneRow, isUnordered, isAppended }, recordFile, store),
  };
  return importOnce(store, request, progress);
};

/**
 * Records a stated ground of consent for the subjects of a file whose records were imported.
 * Throws ImportError.
 */
export const grantForFile = (
  store: VaultStore,
  domain: string,
  file: ImportFile,
  ground: Ground,
  { mapping, preset, name = '' }: RecordOptions = {},
): Promise<ImportResult> => {
  const rules: StagingRules = { ...rulesOf(store, domain, mapping, preset), unmatched: 'skip' };
  const expected = rules.expected.filter((field) => field.name === 'subject' || field.filter);
  if (!namesPeople(expected))
    return Promise.resolve({
      ...NOTHING,
      notes: [`no consent is recorded, because the rows of ${domain} name nobody`],
    });
  const request: ImportRequest = {
    kind: 'consents',
    domain: '',
    file,
    name,
    rules,
    // A file that is given again may have subjects whom the Vault did not know then.
    readAs: JSON.stringify(ground),
    stage: async (sql, table) =>
      withSamePeople(sql, store.catalogue, domain, await stage(sql, table, { ...rules, expected, others: 'ignore' })),
    load: (step) => loadGrants(step, ground),
  };
  return importOnce(store, request, () => undefined);
};

/** The version of the way in which consents are read. After it changes, every source of consents is read again. */
export const CONSENT_READING = 'with ends';

export interface ConsentOptions extends Delivery, ConsentReading {
  readonly origin?: Origin | undefined;
}
const rethrowWithAdvice = (error: unknown): never => {
  if (!(error instanceof ImportError) || error.code !== 'ColumnMissing') throw error;
  const problem = error instanceof HeaderError ? error.problem : error.message;
  throw new HeaderError(problem, 'vault import --consents --check proposes a mapping');
};
/**
 * Imports consents. Without a mapping, the columns are subject, usage, state and time. A future
 * entry is rejected, because it would override later decisions. Throws ImportError.
 */
export const importConsents = async (
  store: VaultStore,
  file: ImportFile,
  now: number,
  progress: Progress,
  options: ConsentOptions = {},
): Promise<ImportResult> => {
  const { mapping, name = '', origin, version, timeZone } = options;
  // A file counts as a new import when `readAs` differs. It includes the kind of the subjects'
  // names, such as e-mail addresses, because consents that matched nobody may match under another
  // kind.
  const naming = await store.database.read(namingOf);
  const readAs: string[] = [];
  if (timeZone) readAs.push(timeZone);
  if (version) readAs.push(version);
  if (mapping) readAs.push(JSON.stringify(mapping));
  if (origin || mapping?.revokedAt) readAs.push(CONSENT_READING);
  if (naming.kind !== 'code') readAs.push(JSON.stringify(naming));
  // Without a mapping, each revocation that has no time counts as new.
  const undated = mapping && {
    ...options,
    source: origin?.name ?? hash('sha256', JSON.stringify(mapping)),
    file: name,
  };
  const request: ImportRequest = {
    ...options,
    ...consentStaging(now, options),
    kind: 'consents',
    domain: '',
    file,
    name,
    readAs: readAs.join(' '),
    load: (step) => loadConsents(step, now, undated),
    loadRefused: (step) => loadRevocations(step, now, undated),
  };
  return importOnce(store, request, progress).catch(rethrowWithAdvice);
};

type Delivering = Pick<Source, 'domain' | 'mapping' | 'consents' | 'grant' | 'basis'> &
  Partial<Pick<Source, 'name' | 'path'>>;
/** Imports one file of a source, of records or of consents. Throws ImportError. */
export const deliver = (
  store: VaultStore,
  source: Delivering,
  file: ImportFile,
  progress: Progress,
  delivery: Delivery,
): Promise<ImportResult> => {
  const { domain, mapping, consents, path } = source;
  const options = { ...delivery, origin: { name: sourceNameOf(source), path } };
  return domain === undefined
    ? importConsents(store, file, Date.now(), progress, { ...options, mapping: consents })
    : importRecords(store, domain, file, progress, { ...options, mapping });
};
/** Throws the ImportError with which every file of the source would be refused. */
export const checkSource = (store: VaultStore, { domain, mapping, consents, grant, basis }: Delivering): void => {
  if (grant ? !basis || !domain : basis)
    throw new ImportError('MappingInvalid', 'grant and basis go together, in a source with a domain');
  if (domain === undefined) consentStaging(Date.now(), { mapping: consents });
  else rulesOf(store, domain, mapping);
};
