/** `import --check` shows how a Vault would import a file. The file stays on this machine. */
import * as z from 'zod';
import type { Catalogue } from '@scs/protocol/catalogue';
import { ConsentMapping, Mapping } from '@scs/protocol/resources';
import {
  checkConsentFile,
  checkFile,
  consentFieldsOf,
  fieldsOf,
  formatOfFile,
  hasOneRowPerSubject,
  importAttributesOf,
  ImportError,
  tableOfFile,
  tryConsents,
  wantedColumns,
  type DryRunResult,
  type ImportAttribute,
} from '@scs/ingest';
import {
  fileReadError,
  parseWithSchema,
  parseYaml,
  readText,
  ScsError,
  unknownFields,
  UsageError,
} from '@scs/client/core';
import { connect, findGenesis, rulesInForce, withCatalogueHint, type RulesInForce } from '@scs/client/cluster';
import { CATALOGUE_HELP, catalogueOption } from '../../genesis/catalogue-file.ts';
import type { CliCommand, Invocation } from '../../shell/command.ts';
import { proposalIn } from '../../import/mapping.ts';
import { fileRows, parquetSample } from '../../import/rows.ts';
import { dryRunImport } from '../../import/trial.ts';
import { formatOf, GENESIS_HELP, genesisOptions, KUBE_HELP, kubeOptions } from '../../shell/options.ts';

const NEW_TABLE =
  'For a new table, run kubectl symphony table new NAME --from FILE, and give what it prints to --catalogue.';

const Entry = z.looseObject({
  domain: z.string().optional(),
  mapping: Mapping.optional(),
  consents: ConsentMapping.optional(),
});
/** Reads an entry of `spec.sources`, with or without its leading dash. */
const sourceIn = async (file: string): Promise<z.infer<typeof Entry>> => {
  const code = 'MappingInvalid';
  const { value, places } = parseYaml(proposalIn(await readText(file, 'an entry of spec.sources')), file, code);
  const parsed = parseWithSchema(Array.isArray(value) ? z.tuple([Entry]) : Entry, value, file, code, places);
  const [unknown] = unknownFields(value, parsed);
  if (unknown)
    throw new ScsError(code, `${file}: there is no field ${unknown}. See kubectl explain vault.spec.sources.`);
  return Array.isArray(parsed) ? parsed[0] : parsed;
};
/** A whole catalogue in `--catalogue` needs neither genesis nor cluster. */
const catalogueOf = async (invocation: Invocation): Promise<Pick<RulesInForce, 'catalogue' | 'isCurrent'>> => {
  const inForce = async () =>
    rulesInForce(invocation, (await findGenesis(invocation, () => connect(invocation))).genesis);
  const catalogue = await catalogueOption(invocation, async () => (await inForce()).catalogue);
  return catalogue ? { catalogue, isCurrent: true } : inForce();
};
const attributesOf = (catalogue: Catalogue, domain: string): readonly ImportAttribute[] => {
  const domains = catalogue.domains.map(({ name }) => name);
  if (!domains.includes(domain))
    throw new ScsError(
      'DomainUnknown',
      `The catalogue has no domain ${domain}. It has ${domains.join(', ')}. ${NEW_TABLE}`,
    );
  return importAttributesOf(catalogue, domain);
};
/** A family of tables holds no records itself. */
const tablesOf = ({ domains }: Catalogue): readonly string[] =>
  domains.map(({ name }) => name).filter((name) => !domains.some(({ parent }) => parent === name));

type SampledFile = Awaited<ReturnType<typeof sampledFile>>;
const sampledFile = async ({ text }: Invocation, path: string) => ({
  path,
  name: path,
  format: await formatOfFile(path),
  encoding: text('encoding'),
  sampleParquet: () => parquetSample(path),
});
/** Returns what checks a file of records, once the catalogue is there. */
const recordCheck = async (invocation: Invocation, path: string, source: z.infer<typeof Entry> | undefined) => {
  const named = source?.domain ?? invocation.text('domain');
  const unnamed = new UsageError(`Which table is the file for? Give --domain TABLE. ${NEW_TABLE}`);
  if ((named ?? invocation.text('catalogue')) === undefined) throw unnamed;
  const rules = await catalogueOf(invocation);
  const domain = named ?? tableOfFile(path, tablesOf(rules.catalogue));
  if (domain === undefined) throw unnamed;
  const hasOneRow = hasOneRowPerSubject(rules.catalogue, domain);
  const subject = invocation.text('subject');
  const isJson = formatOf(invocation, ['text', 'json']) === 'json';
  const printJson = ({
    mapping,
    rows,
    duplicates,
    losses,
    unread,
    notes,
    findings,
  }: DryRunResult & { mapping: Mapping }) =>
    invocation.out(JSON.stringify({ domain, mapping, rows, duplicates, losses, unread, notes, findings }, null, 2));
  const attributes = withCatalogueHint(rules, () => attributesOf(rules.catalogue, domain));
  return (file: SampledFile): Promise<void> => {
    const attempt = async (mapping: Mapping) => {
      const fields = fieldsOf(domain, attributes, mapping);
      const csv = { ...mapping.csv, encoding: file.encoding ?? mapping.csv?.encoding };
      const wanted = wantedColumns(fields);
      return dryRunImport(
        await fileRows(file, wanted, { csv, sheet: mapping.sheet }),
        file.path,
        { fields, hasOneRow: hasOneRow && !mapping.deleted },
        invocation.err,
      );
    };
    const preset = subject === undefined ? {} : { subject };
    const checking = { ...file, domain, attributes, hasOneRow, mapping: source?.mapping, preset, attempt };
    return isJson
      ? checkFile({ ...checking, onResult: printJson }, invocation.err)
      : checkFile(checking, invocation.out);
  };
};
const consentCheck =
  ({ out }: Invocation, mapping: ConsentMapping | undefined) =>
  (file: SampledFile): Promise<void> => {
    const attempt = async (chosen: ConsentMapping) => {
      const csv = { ...chosen.csv, encoding: file.encoding ?? chosen.csv?.encoding };
      const wanted = consentFieldsOf(chosen).map(({ from }) => from);
      return tryConsents(await fileRows(file, wanted, { csv }), chosen, Date.now());
    };
    return checkConsentFile({ ...file, mapping, attempt }, out);
  };

export const importCheck: CliCommand = {
  help: `kubectl symphony import --check FILE [--domain DOMAIN] [--subject COLUMN] [--catalogue FILE]
kubectl symphony import --check FILE --consents
kubectl symphony import --check FILE --source source.yaml [--catalogue FILE]

Reads a file of CSV, Parquet, JSON Lines or Excel here, proposes an entry of a Vault's spec.sources, and shows the first records
as they would be stored and what would be lost. Nothing is sent or stored. With --catalogue or --genesis it needs no cluster. The
exit code is 1 if a Vault would refuse the file.

  --check FILE          the file of records or consents
  --consents            the file is an export of consents; this needs no catalogue
  --domain DOMAIN       domain of the records, such as retail.purchase (default: --catalogue's only one, or the file's name)
  --subject COLUMN      the column that names the person
  -o, --output FORMAT   text, or json with the mapping and the counts of a file of records
  --source FILE         an entry of spec.sources, which is tried in place of a proposal
  --encoding NAME       of a CSV file that is neither UTF-8 nor UTF-16, such as windows-1252
${CATALOGUE_HELP}
${GENESIS_HELP}
${KUBE_HELP}`,
  options: {
    ...kubeOptions,
    ...genesisOptions,
    check: { type: 'string' },
    domain: { type: 'string' },
    subject: { type: 'string' },
    output: { type: 'string', short: 'o', default: 'text' },
    consents: { type: 'boolean' },
    source: { type: 'string' },
    encoding: { type: 'string' },
    catalogue: { type: 'string' },
  },
  run: async (invocation) => {
    const [path, given] = [invocation.required('check'), invocation.text('source')];
    const source = given === undefined ? undefined : await sourceIn(given);
    const ofConsents = invocation.flag('consents') || source?.consents !== undefined;
    if (ofConsents && (source?.domain ?? invocation.text('domain')) !== undefined)
      throw new UsageError('What is in the file? Give either a domain or consents.');
    if (ofConsents && (invocation.text('subject') !== undefined || invocation.text('output') !== 'text'))
      throw new UsageError('--subject and --output are for a file of records.');
    const check = ofConsents ? consentCheck(invocation, source?.consents) : await recordCheck(invocation, path, source);
    try {
      await check(await sampledFile(invocation, path));
    } catch (cause) {
      throw cause instanceof ImportError
        ? new ScsError(cause.code, `${path}: ${cause.message}.`)
        : fileReadError(cause, path, ofConsents ? 'a file of consents' : 'a file of records');
    }
  },
};
