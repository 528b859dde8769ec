/**
 * Reads the files that define a group's tables (rules S1, S2, S4). There are three forms:
 *
 *   a table file       tables and their columns, as `table new` prints them
 *   a whole catalogue  the lists `domains`, `canonicalAttributes` and `queryAttributes`
 *   a change           { kind: catalogue, changes: [...] }, as `group propose -f` takes it
 *
 * All faults of a file are reported at once.
 *
 * A domain is a table or a family of tables. A canonical attribute is a field that a Vault stores,
 * and a query attribute is a column that questions may name.
 */
import * as z from 'zod';
import { INTRODUCED_IN, versionHas, type ErrorCode } from '@scs/protocol/core';
import {
  attributeStates,
  CanonicalAttribute,
  Catalogue,
  CatalogueChange,
  catalogueFaults,
  Domain,
  fullName,
  QueryAttribute,
  ROOT_DOMAIN,
  semanticVersion,
  tryChanges,
  type CatalogueFault,
} from '@scs/protocol/catalogue';
import type { Genesis } from '@scs/protocol/governance';
import { parseYaml, readText, schemaFaults, ScsError, type ParsedYaml } from '@scs/client/core';
import { rulesInForce, tryFindGenesis, type RulesInForce } from '@scs/client/cluster';
import { isTableFile, parseTableFile, withTableFile, type TableAdapter } from '@scs/client/tables';
import type { Invocation, Options } from '../shell/command.ts';
import { describeFaults, entriesOf, wellFormed } from './catalogue-entries.ts';
import { olderTables } from './legacy/older-tables.ts';
import { catalogueWarnings } from './warnings.ts';

const ChangeFile = z.strictObject({ kind: z.literal('catalogue'), changes: z.array(CatalogueChange).min(1) });
export const isCatalogueChange = (value: unknown): boolean =>
  z.object({ kind: ChangeFile.shape.kind }).safeParse(value).success;

export const invalidFileError = (file: string, code: ErrorCode, faults: readonly string[]): ScsError =>
  new ScsError(code, `${file} is not valid:\n${faults.join('\n')}`);

const parseFullCatalogue = (yaml: ParsedYaml, file: string, code: ErrorCode): Catalogue => {
  const domains = entriesOf(yaml, 'domains', Domain);
  const canonical = entriesOf(yaml, 'canonicalAttributes', CanonicalAttribute);
  const query = entriesOf(yaml, 'queryAttributes', QueryAttribute);
  const catalogue = {
    domains: wellFormed(domains),
    canonicalAttributes: wellFormed(canonical),
    queryAttributes: wellFormed(query),
  };
  const faults = [
    ...schemaFaults(Catalogue, yaml),
    ...describeFaults([...catalogueFaults(catalogue)], [...domains, ...canonical, ...query]),
  ];
  if (faults.length > 0) throw invalidFileError(file, code, faults);
  return catalogue;
};
/** Throws a ScsError with `code` that lists all faults of the file. */
export const readCatalogue = (text: string, file: string, code: ErrorCode): Catalogue =>
  isTableFile(text) ? withTableFile(text, file, code) : parseFullCatalogue(parseYaml(text, file, code), file, code);

/**
 * The rules require a new attribute to start as proposed. An attribute that is written with a later
 * state is expanded into the transitions that lead there.
 */
const expandTransitions = (change: CatalogueChange): readonly CatalogueChange[] => {
  if (!('attribute' in change) || !['registered', 'active'].includes(change.attribute.state)) return [change];
  const { name, state } = change.attribute;
  const layer = change.kind === 'addQuery' ? 'query' : 'canonical';
  const addition = CatalogueChange.parse({ ...change, attribute: { ...change.attribute, state: 'proposed' } });
  const statesAfterProposed = attributeStates.slice(1, attributeStates.indexOf(state) + 1);
  const moves = statesAfterProposed.map((to) => ({ kind: 'move', layer, name, to }) as const);
  return [addition, ...moves];
};

/**
 * Reports each new column whose name is taken, and names the table that has it. `tryChanges` would
 * instead report a wrong change of state of the existing column, without naming its table.
 */
const takenNames = (base: Catalogue, changes: readonly CatalogueChange[]): readonly CatalogueFault[] =>
  changes.flatMap((change) => {
    if (change.kind !== 'addQuery') return [];
    const name = fullName(change.attribute);
    const holder = base.queryAttributes.find((attribute) => fullName(attribute) === name);
    if (!holder) return [];
    const message = `${holder.domain} has a column ${name} already; a table file can fix that one, or give another table the same name (docs/concepts/semantics.md)`;
    return [{ name, message }];
  });

const changeFaults = (base: Catalogue, changes: readonly CatalogueChange[]): readonly CatalogueFault[] => {
  const taken = takenNames(base, changes);
  const others = tryChanges(base, changes).faults.filter((fault) => !taken.some(({ name }) => name === fault.name));
  return [...taken, ...others];
};

export interface ParsedCatalogueChanges {
  /** The changes as the masters accept them, with every transition written out. */
  readonly changes: readonly CatalogueChange[];
  readonly isWellFormed: boolean;
  /** Lists the file's schema faults and, given the base catalogue, the faults of the outcome. */
  readonly faultsOn: (base: Catalogue | undefined) => readonly string[];
}
export const readChanges = (yaml: ParsedYaml): ParsedCatalogueChanges => {
  const entries = entriesOf(yaml, 'changes', CatalogueChange);
  const changes = wellFormed(entries).flatMap(expandTransitions);
  const malformed = schemaFaults(ChangeFile, yaml);
  return {
    changes,
    isWellFormed: malformed.length === 0,
    faultsOn: (base) => [...malformed, ...describeFaults(base ? changeFaults(base, changes) : [], entries)],
  };
};

export const CATALOGUE_OPTION = {
  catalogue: { value: 'FILE', help: 'try a table file, a change as "group propose -f" takes it, or a whole catalogue' },
} satisfies Options;

/**
 * Reads `--catalogue`, if given. A table file changes the group's catalogue, which `base` returns.
 * The file counts as a whole catalogue if it describes the root domain `global`, or if no group is
 * in reach. Throws ScsError.
 */
export const catalogueOption = async (
  invocation: Invocation<'catalogue'>,
  base: () => Promise<Catalogue>,
): Promise<Catalogue | undefined> => {
  const file = invocation.text('catalogue');
  if (file === undefined) return undefined;
  const code = 'CatalogueInvalid';
  const text = await readText(file, 'a semantic catalogue');
  if (isTableFile(text)) {
    const isWhole = parseTableFile(text).changes.some(({ table }) => table.name === ROOT_DOMAIN);
    const changesGroup = !isWhole && (await tryFindGenesis(invocation)) !== undefined;
    return changesGroup ? withTableFile(text, file, code, await base()) : withTableFile(text, file, code);
  }
  const yaml = parseYaml(text, file, code);
  if (!isCatalogueChange(yaml.value)) return parseFullCatalogue(yaml, file, code);
  return withChanges(yaml, file, await base());
};

/** Returns the names of the tables in `--catalogue`, if that is a table file. Throws ScsError. */
export const describedTables = async (invocation: Invocation<'catalogue'>): Promise<readonly string[]> => {
  const file = invocation.text('catalogue');
  if (file === undefined) return [];
  const text = await readText(file, 'a semantic catalogue');
  return isTableFile(text) ? parseTableFile(text).changes.map(({ table }) => table.name) : [];
};

const withChanges = (yaml: ParsedYaml, file: string, before: Catalogue): Catalogue => {
  const { changes, faultsOn } = readChanges(yaml);
  const faults = faultsOn(before);
  if (faults.length > 0) throw invalidFileError(file, 'CatalogueInvalid', faults);
  return tryChanges(before, changes).catalogue;
};

const afterVotes = async (genesis: Genesis, files: readonly string[], adapt?: TableAdapter): Promise<Catalogue> => {
  let { catalogue } = genesis;
  for (const file of files) {
    const text = await readText(file, 'a table file');
    catalogue = isTableFile(text)
      ? withTableFile(text, file, 'CatalogueInvalid', catalogue, adapt)
      : withChanges(parseYaml(text, file, 'CatalogueInvalid'), file, catalogue);
  }
  return catalogue;
};

/**
 * Applies the files where the protocol version at their votes is unknown. It tries them as written
 * and as adapted to an older version, because the masters can have accepted only a valid reading.
 */
const afterVotesOfUnknownVersion = async (
  genesis: Genesis,
  files: readonly string[],
  adapt: TableAdapter,
  err: Invocation['err'],
): Promise<Catalogue> => {
  const [asWritten, asAdapted] = await Promise.allSettled([
    afterVotes(genesis, files),
    afterVotes(genesis, files, adapt),
  ]);
  if (asWritten.status === 'rejected') {
    if (asAdapted.status === 'rejected') throw asWritten.reason;
    return asAdapted.value;
  }
  if (asAdapted.status === 'fulfilled' && semanticVersion(asAdapted.value) !== semanticVersion(asWritten.value))
    err(
      `Warning: these files have settings of protocol version ${INTRODUCED_IN.declaredTypes}. If the votes came before it, they left those out, and the semantic version is ${semanticVersion(asAdapted.value)}.`,
    );
  return asWritten.value;
};

/** Applies the files of `--catalogue` to the genesis' catalogue, as votes would. Throws ScsError. */
export const votedCatalogue = async ({ texts, err }: Invocation<'catalogue'>, genesis: Genesis): Promise<Catalogue> => {
  const files = texts('catalogue');
  if (versionHas(genesis.protocolVersion, 'declaredTypes')) return afterVotes(genesis, files);
  return afterVotesOfUnknownVersion(genesis, files, await olderTables(), err);
};

/**
 * Returns the rules in force, with the catalogue replaced if `--catalogue` is given. Throws
 * ScsError.
 */
export const rulesWithOverride = async (
  invocation: Invocation<'catalogue'>,
  genesis: Genesis,
): Promise<RulesInForce> => {
  const rules = await rulesInForce(invocation, genesis);
  const catalogue = await catalogueOption(invocation, () => Promise.resolve(rules.catalogue));
  if (!catalogue) return rules;
  for (const warning of catalogueWarnings(catalogue)) invocation.err(`Warning: ${warning}`);
  return { ...rules, catalogue, isCurrent: true };
};
