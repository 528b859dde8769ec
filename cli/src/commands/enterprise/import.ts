/**
 * `table check` shows how a Vault would import a file. The file stays on this machine.
 *
 * A mapping says how the file's columns become the fields of a table. The catalogue lists the
 * group's tables, and calls each of them a domain.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import { mergedSettings, tableOfFile, type DryRunResult, type MappingPreset } from '@scs/ingest';
import { ScsError, UsageError } from '@scs/client/core';
import { withCatalogueHint } from '@scs/client/cluster';
import { CATALOGUE_OPTION, describedTables } from '../../genesis/catalogue-file.ts';
import {
  defineCommand,
  outputOption,
  quietIfInterrupted,
  type InvocationOf,
  type Options,
} from '../../shell/command.ts';
import { readSettings, readSource, type GivenSource } from '../../import/mapping.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { catalogueInUse } from '../../sql/catalogue-in-use.ts';

const OPTIONS = {
  consents: { help: 'the file is an export of consents; this needs no catalogue' },
  table: {
    value: 'TABLE',
    help: "the table of the records, such as retail.purchase (default: --catalogue's only one, or the file's name)",
  },
  subject: { value: 'COLUMN', help: 'the column that names the person' },
  output: outputOption('text, or json with the mapping and the counts of a file of records'),
  mapping: {
    value: 'MAPPING',
    help: "settings that the proposal keeps: a file, or YAML such as 'sheet: Data'; repeatable",
  },
  source: { value: 'FILE', help: 'a whole mapping or an entry of spec.sources, which is tried in place of a proposal' },
  encoding: { value: 'NAME', help: 'of a CSV file without a byte order mark, such as windows-1252 (default: UTF-8)' },
  ...CATALOGUE_OPTION,
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
type CheckInvocation = InvocationOf<typeof OPTIONS>;

const NEW_TABLE =
  'For a new table, run kubectl symphony table new NAME --from FILE, and give what it prints to --catalogue.';

const assertKnown = (catalogue: Catalogue, domain: string): void => {
  const domains = catalogue.domains.map(({ name }) => name);
  if (!domains.includes(domain))
    throw new ScsError(
      'DomainUnknown',
      `The catalogue has no domain ${domain}. It has ${domains.join(', ')}. ${NEW_TABLE}`,
    );
};
/**
 * Returns the tables' names. A family of tables is left out, because it holds no records itself.
 */
const tablesOf = ({ domains }: Catalogue): readonly string[] =>
  domains.map(({ name }) => name).filter((name) => !domains.some(({ parent }) => parent === name));

const givenFile = ([file]: readonly string[]): string => {
  if (file === undefined) throw new UsageError('Give one FILE, or one URL of PostgreSQL.');
  return file;
};

/** Returns the file or database to read, with the functions that print its report and progress. */
const fileOf = ({ positionals, text, out, err, signal }: CheckInvocation) => ({
  path: givenFile(positionals),
  encoding: text('encoding'),
  say: out,
  progress: err,
  signal,
});

const tableMissingError = (): UsageError =>
  new UsageError(`Which table is the file for? Give --table TABLE. ${NEW_TABLE}`);

/** Without a named table, a database is checked for all tables, and a file by its name. */
const defaultTables = async (
  invocation: CheckInvocation,
  catalogue: Catalogue,
  path: string,
  isDatabase: boolean,
): Promise<readonly string[]> => {
  const tables = tablesOf(catalogue);
  if (isDatabase) return tables;
  const table = tableOfFile(path, tables);
  if (table !== undefined) return [table];
  // With a group in reach, the catalogue has the group's tables beside those of the table file.
  const described = (await describedTables(invocation)).filter((name) => tables.includes(name));
  return described.length === 1 ? described : [];
};

/** Merges --mapping and --subject into the settings that the proposed mapping must keep. */
const presetOf = async (invocation: CheckInvocation): Promise<MappingPreset> => {
  const subject = invocation.text('subject');
  const settings = await Promise.all(invocation.texts('mapping').map(readSettings));
  return { ...settings.reduce(mergedSettings, {}), ...(subject !== undefined && { subject }) };
};

type CheckResult = DryRunResult & { mapping: Mapping };

const resultJson = (domain: string, result: CheckResult): string => {
  const { mapping, rows, duplicates, losses, unread, notes, findings } = result;
  return JSON.stringify({ domain, mapping, rows, duplicates, losses, unread, notes, findings }, null, 2);
};

const checkRecords = async (invocation: CheckInvocation, source: GivenSource | undefined): Promise<void> => {
  const file = fileOf(invocation);
  const namedTable = source?.domain ?? invocation.text('table');
  if (namedTable === undefined && invocation.text('catalogue') === undefined) throw tableMissingError();
  const rules = await catalogueInUse(invocation);
  const { checkDatabase, checkRecordFile, isDatabaseUrl } = await import('@scs/trial');
  const isDatabase = isDatabaseUrl(file.path);

  const domains =
    namedTable === undefined ? await defaultTables(invocation, rules.catalogue, file.path, isDatabase) : [namedTable];
  const [domain] = domains;
  if (domain === undefined) throw tableMissingError();
  const isJson = formatOf(invocation, ['text', 'json']) === 'json';
  withCatalogueHint(rules, () => assertKnown(rules.catalogue, domain));
  const preset = await presetOf(invocation);
  if (domains.length > 1 && (isJson || source || Object.keys(preset).length > 0))
    throw new UsageError('--subject, --mapping, --source and --output are for one table. Give --table TABLE.');

  const printJson = (result: CheckResult): void => invocation.out(resultJson(domain, result));
  const check = { domain, mapping: source?.mapping, preset, ...(isJson && { onResult: printJson }) };
  // With JSON on standard output, the report for people goes to standard error.
  const input = isJson ? { ...file, say: invocation.err } : file;
  if (!isDatabase) return checkRecordFile(input, rules.catalogue, check);
  const checks = domains.map((one) => ({ ...check, domain: one }));
  return checkDatabase(input, rules.catalogue, checks, source?.query);
};

const checkConsents = async (invocation: CheckInvocation, source: GivenSource | undefined): Promise<void> => {
  const { checkConsentFile, isDatabaseUrl } = await import('@scs/trial');
  const file = fileOf(invocation);
  if (isDatabaseUrl(file.path)) throw new UsageError("Consents are checked as a file. Export them by psql's \\copy.");
  await checkConsentFile(file, { mapping: source?.consents, subject: invocation.text('subject') });
};

export const tableCheck = defineCommand({
  usage: `kubectl symphony table check FILE [--table TABLE] [--subject COLUMN] [--catalogue FILE]
kubectl symphony table check postgresql://USER@HOST/DATABASE --catalogue FILE
kubectl symphony table check FILE --consents [--subject COLUMN]
kubectl symphony table check FILE --source source.yaml [--catalogue FILE]`,
  about: `Reads a file of CSV, Parquet, JSON Lines or Excel here, proposes an entry of a Vault's spec.sources, and shows the first records
as they would be stored and what would be lost. Nothing is sent or stored. With --catalogue or --genesis it needs no cluster. The
exit code is 1 if a Vault would refuse the file.`,
  options: OPTIONS,
  arguments: 1,
  run: quietIfInterrupted(async (invocation) => {
    const given = invocation.text('source');
    const source = given === undefined ? undefined : await readSource(given, invocation.flag('consents'));
    const isConsentFile = invocation.flag('consents') || source?.consents !== undefined;
    if (isConsentFile && (source?.domain ?? invocation.text('table')) !== undefined)
      throw new UsageError('What is in the file? Give either a domain or consents.');
    if (isConsentFile && invocation.text('output') !== 'text')
      throw new UsageError('--output is for a file of records.');
    if (invocation.texts('mapping').length > 0 && (isConsentFile || source))
      throw new UsageError(
        `--mapping guides the proposal for a file of records. Leave it out, and give the whole mapping to ${isConsentFile ? '--consents --source' : '--source'}.`,
      );
    if (isConsentFile) await checkConsents(invocation, source);
    else await checkRecords(invocation, source);
  }),
});
