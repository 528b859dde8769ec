/** Finds a table or a column that a Vault's rule names and the catalogue lacks (rule C5). */
import { lineageOf, ownName, type Catalogue } from '@scs/protocol/catalogue';
import { nearestName } from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import type { SubmitterRule, Vault } from '@scs/protocol/resources';
import { tableOf, type Table } from '@scs/protocol/sql';
import { MastersUnavailable, type MastersPort } from '@scs/proto';
import type { Diagnosis } from '../pod-diagnosis.ts';

type RuledTable = NonNullable<SubmitterRule['tables']>[number];

/**
 * The column names that a rule may use. A query can also name attributes that SQL does not show.
 */
const namesIn = (table: Table, catalogue: Catalogue, { metadata, spec }: Vault): string[] => {
  const lineage = lineageOf(catalogue, table.name);
  const attributes = [...catalogue.queryAttributes, ...catalogue.canonicalAttributes];
  return [
    'subject',
    ...(table.subject ? [table.subject] : []),
    ...(table.identifiers ?? []).map(({ name }) => name),
    ...attributes.filter(({ domain }) => lineage.includes(domain)).map(({ name }) => name),
    ...(spec.attributes ?? []).map(({ name }) => ownName(`${metadata.namespace}/${metadata.name}`, name)),
  ];
};

const advice = (name: string, known: readonly string[], command: string): string => {
  const nearest = nearestName(name, known);
  const suggestion = nearest ? `Did you mean ${nearest}?` : 'Correct or remove it.';
  return `${suggestion} "kubectl symphony ${command}" lists the names.`;
};

const tableProblem = ({ name, columns = [] }: RuledTable, catalogue: Catalogue, vault: Vault): string | undefined => {
  const table = tableOf(catalogue, name);
  const tables = catalogue.domains.map((domain) => domain.name);
  if (!table) return `the group has no table ${name}. ${advice(name, tables, 'tables')}`;
  const known = namesIn(table, catalogue, vault);
  const unknown = columns.find((column) => !known.includes(column));
  const command = `describe ${name}`;
  return unknown && `${name} has no column ${unknown}. ${advice(unknown, known, command)}`;
};

/** Caches the catalogue. It can be large, and a Vault is reconciled every few seconds. */
let lastRead: { readonly version: string; readonly catalogue: Catalogue } | undefined;

/** Returns undefined if no master gives it. */
const cachedCatalogue = async (
  masters: Pick<MastersPort, 'getLeaf'>,
  version: string,
  signal: AbortSignal,
): Promise<Catalogue | undefined> => {
  if (lastRead?.version !== version) {
    const leaf = await masters
      .getLeaf(`catalogue/${version}`, { signal, timeoutMs: 5_000 })
      .catch((thrown: unknown) => {
        if (!(thrown instanceof MastersUnavailable)) throw thrown;
      });
    if (!leaf) return undefined;
    lastRead = { version, catalogue: decodeRecord('catalogue', leaf.value) };
  }
  return lastRead.catalogue;
};

/**
 * Diagnoses the first unknown name in the Vault's rules. Returns undefined if there is none, or if
 * no master answers. `version` is the semantic version in force.
 */
export const unknownRuleName = async (
  masters: Pick<MastersPort, 'getLeaf'>,
  version: string | undefined,
  vault: Vault,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const { rules = [] } = vault.spec;
  if (version === undefined || !rules.some(({ tables }) => tables)) return undefined;
  const catalogue = await cachedCatalogue(masters, version, signal);
  if (!catalogue) return undefined;
  for (const [index, { tables = [] }] of rules.entries()) {
    const [problem] = tables.flatMap((table) => tableProblem(table, catalogue, vault) ?? []);
    if (problem) return { reason: 'RuleInvalid', message: `spec.rules[${index}]: ${problem}` };
  }
  return undefined;
};
