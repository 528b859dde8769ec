/** Reads `--mapping` in the forms in which people have a mapping. */
import * as z from 'zod';
import { parseYaml, readText, ScsError } from '@scs/client/core';

/** Cuts the proposed entry out of all that a check printed. Any other text stays as it is. */
export const proposalIn = (text: string): string =>
  /^Proposed for .*spec\.sources:\r?\n((?: .*(?:\r?\n|$))+)/m.exec(text)?.[1] ?? text;

const Fields = z.record(z.string(), z.unknown());
const Entry = z.looseObject({ domain: z.string().optional(), mapping: Fields.optional(), consents: Fields.optional() });
export interface GivenMapping {
  /** The Vault checks the mapping, because it may know fields that this plugin doesn't. */
  readonly json: string;
  readonly domain: string | undefined;
  readonly isOfConsents: boolean;
}

/**
 * `given` is YAML or JSON, or the name of a file with it. It has a mapping, an entry of
 * `spec.sources`, or the output of a check. Throws ScsError.
 */
export const readMapping = async (given: string): Promise<GivenMapping> => {
  const isInline = /^\s*[{[]|:\s/.test(given);
  const where = isInline ? '--mapping' : given;
  const { value } = parseYaml(
    proposalIn(isInline ? given : await readText(given, 'a mapping')),
    where,
    'MappingInvalid',
  );
  const entry = Entry.safeParse(Array.isArray(value) && value.length === 1 ? value[0] : value).data;
  if (!entry)
    throw new ScsError('MappingInvalid', `${where} has no mapping. Give one entry, as import --check prints it.`);
  const { domain, mapping, consents } = entry;
  const json = JSON.stringify(mapping ?? consents ?? (domain === undefined ? entry : {}));
  return { json, domain, isOfConsents: consents !== undefined };
};
