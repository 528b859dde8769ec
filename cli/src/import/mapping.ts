/** Reads `--mapping` in the forms in which people have a mapping. */
import * as z from 'zod';
import { ConsentMapping, Mapping } from '@scs/protocol/resources';
import { parseWithSchema, parseYaml, readText, ScsError, unknownFields } from '@scs/client/core';
import type { FileMapping } from '@scs/trial';
import type { Invocation, Options } from '../shell/command.ts';

/** Cuts the proposed entry out of all that a check printed. Any other text stays as it is. */
const proposalIn = (text: string): string => /^\S.* spec\.sources:\r?\n((?: .*(?:\r?\n|$))+)/m.exec(text)?.[1] ?? text;

const Fields = z.record(z.string(), z.unknown());
const Entry = z.looseObject({
  domain: z.string().optional(),
  mapping: Fields.optional(),
  consents: Fields.optional(),
  postgres: z.object({ query: z.string() }).optional(),
});
export interface GivenMapping {
  /**
   * The mapping as JSON. The Vault checks the mapping, because it may know fields that this plugin
   * doesn't.
   */
  readonly json: string;
  readonly domain: string | undefined;
  readonly isOfConsents: boolean;
  readonly query: string | undefined;
}

/**
 * `given` is YAML or JSON, or the name of a file with it. It has a mapping, an entry of
 * `spec.sources`, or the output of a check. Throws ScsError.
 */
export const readMapping = async (given: string): Promise<GivenMapping> => {
  // A leading bracket or a colon before a space marks YAML, not a file's name.
  const isInline = /^\s*[{[]|:\s/.test(given);
  const where = isInline ? '--mapping' : given;
  const { value } = parseYaml(
    proposalIn(isInline ? given : await readText(given, 'a mapping')),
    where,
    'MappingInvalid',
  );
  const entry = Entry.safeParse(Array.isArray(value) && value.length === 1 ? value[0] : value).data;
  if (!entry)
    throw new ScsError('MappingInvalid', `${where} has no mapping. Give one entry, as table check prints it.`);
  const { domain, mapping, consents } = entry;
  const isBare = !['domain', 'format', 'path'].some((field) => field in entry);
  const json = JSON.stringify(mapping ?? consents ?? (isBare ? entry : {}));
  return { json, domain, isOfConsents: consents !== undefined, query: entry.postgres?.query };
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
  const { domain, query } = loaded;
  if (loaded.json === '{}') return { domain, query };
  if (loaded.isOfConsents || (isOfConsents && domain === undefined))
    return { domain, consents: parseStrictly(ConsentMapping, loaded, given) };
  return { domain, query, mapping: parseStrictly(Mapping, loaded, given) };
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
  encoding: { value: 'NAME', help: 'of a CSV file that is neither UTF-8 nor UTF-16, such as windows-1252' },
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
    const [, file, given = option] = /^([^=:{]+)=(.+)$/s.exec(option) ?? [];
    mappings.push({ file, settings: await readSettings(given) });
  }
  return mappings;
};
