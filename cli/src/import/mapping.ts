/**
 * Reads `--mapping`, which says how a file's columns become a table's fields. Its value is YAML or
 * JSON, inline or in a file, and holds one of these:
 *
 * - a bare mapping, such as `timeZone: UTC`;
 * - an entry of a Vault's `spec.sources`, with the mapping under `mapping` or `consents`;
 * - the whole output of `table check`, which proposes such an entry.
 */
import * as z from 'zod';
import { ConsentMapping, Mapping, PostgresSource } from '@scs/protocol/resources';
import { parseWithSchema, parseYaml, readText, ScsError, unknownFields } from '@scs/client/core';
import { cursorProblem } from '@scs/ingest';
import type { FileMapping } from '@scs/trial';
import type { Invocation, Options } from '../shell/command.ts';

/** Captures the indented lines below a sentence that ends in "spec.sources:". */
const PROPOSED_ENTRY = /^\S.* spec\.sources:\r?\n((?: .*(?:\r?\n|$))+)/m;
/** A leading bracket or a colon before a space marks YAML, not a file's name. */
const INLINE_YAML = /^\s*[{[]|:\s/;
/** Matches FILE=MAPPING. An equals sign after a colon or a brace belongs to inline YAML. */
const FILE_AND_MAPPING = /^([^=:{]+)=(.+)$/s;

const Fields = z.record(z.string(), z.unknown());
const Entry = z.looseObject({
  domain: z.string().optional(),
  mapping: Fields.optional(),
  consents: Fields.optional(),
  postgres: PostgresSource.pick({ query: true, cursor: true, deletedRows: true }).optional(),
});
export interface GivenMapping {
  /**
   * The mapping as JSON. The Vault checks the mapping, because it may know fields that this plugin
   * doesn't.
   */
  readonly json: string;
  readonly domain: string | undefined;
  readonly isOfConsents: boolean;
  readonly postgres: z.infer<typeof Entry>['postgres'];
}

/** Reads the option's value as an entry. A bare mapping passes too, as all fields are optional. */
const readEntry = async (given: string): Promise<z.infer<typeof Entry>> => {
  const isInline = INLINE_YAML.test(given);
  const origin = isInline ? '--mapping' : given;
  const text = isInline ? given : await readText(given, 'a mapping');
  const yaml = PROPOSED_ENTRY.exec(text)?.[1] ?? text;
  const { value } = parseYaml(yaml, origin, 'MappingInvalid');
  const unwrapped: unknown = Array.isArray(value) && value.length === 1 ? value[0] : value;
  const entry = Entry.safeParse(unwrapped).data;
  if (!entry)
    throw new ScsError('MappingInvalid', `${origin} has no mapping. Give one entry, as table check prints it.`);
  return entry;
};

/** Reads the option's value without checking the mapping's fields. Throws ScsError. */
export const readMapping = async (given: string): Promise<GivenMapping> => {
  const entry = await readEntry(given);
  const { domain, mapping, consents } = entry;
  const isSourceEntry = ['domain', 'format', 'path'].some((field) => field in entry);
  const bareMapping = isSourceEntry ? {} : entry;
  const json = JSON.stringify(mapping ?? consents ?? bareMapping);
  return { json, domain, isOfConsents: consents !== undefined, postgres: entry.postgres };
};

/** Parses a mapping by `schema`, and refuses unknown fields. */
const parseStrictly = <S extends z.ZodType>(schema: S, { json }: GivenMapping, given: string): z.infer<S> => {
  const value: unknown = JSON.parse(json);
  const parsed = parseWithSchema(schema, value, `The mapping ${given}`, 'MappingInvalid');
  const [unknown] = unknownFields(value, parsed);
  if (unknown)
    throw new ScsError(
      'MappingInvalid',
      `${given}: there is no field ${unknown}. See kubectl explain vault.spec.sources.`,
    );
  return parsed;
};

export interface GivenSource {
  readonly domain?: string | undefined;
  /** The query of a database's source. */
  readonly query?: string | undefined;
  readonly mapping?: Mapping;
  readonly consents?: ConsentMapping;
}
/** Reads a whole mapping, which a Vault would take as it is. Throws ScsError. */
export const readSource = async (given: string, isOfConsents: boolean): Promise<GivenSource> => {
  const loaded = await readMapping(given);
  const { domain, postgres } = loaded;
  const query = postgres?.query;
  if (loaded.json === '{}') return { domain, query };
  if (loaded.isOfConsents || (isOfConsents && domain === undefined))
    return { domain, consents: parseStrictly(ConsentMapping, loaded, given) };
  const mapping = parseStrictly(Mapping, loaded, given);
  const problem = postgres && cursorProblem(postgres, mapping);
  if (problem) throw new ScsError('MappingInvalid', `${given}: ${problem}`);
  return { domain, query, mapping };
};

/** Reads the settings that replace a guess: only written fields, no defaults. Throws ScsError. */
export const readSettings = async (given: string): Promise<Partial<Mapping>> => {
  const loaded = await readMapping(given);
  const written = Fields.parse(JSON.parse(loaded.json));
  return Object.fromEntries(
    Object.entries(parseStrictly(Mapping, loaded, given)).filter(([field]) => field in written),
  );
};

export const MAPPING_OPTIONS = {
  mapping: {
    value: 'MAPPING',
    help: "settings that replace a guess: a file, or YAML such as 'timeZone: UTC';\nFILE=MAPPING is for one file; repeatable",
  },
  encoding: { value: 'NAME', help: 'of a CSV file without a byte order mark, such as windows-1252 (default: UTF-8)' },
  sheet: { value: 'NAME', help: 'the sheet of a workbook' },
} satisfies Options;

/**
 * Reads each `--mapping [FILE=]MAPPING`, after `--encoding`, `--sheet` and `preset`. Throws
 * ScsError.
 */
export const mappingsOption = async (
  { text, texts }: Invocation<'encoding' | 'sheet' | 'mapping'>,
  preset: readonly FileMapping[] = [],
): Promise<FileMapping[]> => {
  const encoding = text('encoding');
  const sheet = text('sheet');
  const mappings: FileMapping[] = [
    { settings: { ...(encoding && { csv: { encoding } }), ...(sheet && { sheet }) } },
    ...preset,
  ];
  for (const option of texts('mapping')) {
    const [, file, given = option] = FILE_AND_MAPPING.exec(option) ?? [];
    mappings.push({ file, settings: await readSettings(given) });
  }
  return mappings;
};
