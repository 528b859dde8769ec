/** An offer's fields come from the manifest and from headings, so they tell nothing of records. */
import { MAX_OFFERED_FIELDS, type VaultOffer } from '@scs/protocol/log';
import type { OutsideColumns, VaultSpec } from '@scs/protocol/resources';
import { wholeTable } from '@scs/protocol/task';

type Manifest = Pick<VaultSpec, 'domains'> & Partial<Pick<VaultSpec, 'sources'>>;

/** Undefined unless the domain has sources, and each of them lists what it maps. */
const mappedFields = ({ sources = [] }: Manifest, domain: string): string[] | undefined => {
  const lists = sources.filter((source) => source.domain === domain).map(({ mapping }) => mapping?.attributes ?? []);
  if (lists.length === 0 || lists.some((list) => list.length === 0)) return undefined;
  return [...new Set(lists.flat().map(({ attribute }) => attribute))].toSorted();
};

export const withoutFields = ({ domains }: Manifest): VaultOffer['domains'] =>
  domains.map(({ fields: _fields, disclosed: _disclosed, ...domain }) => domain);

/** An offer with too many fields names none, which stands for all. */
export const withFields = (manifest: Manifest): VaultOffer['domains'] => {
  const domains = manifest.domains.map(({ disclosed: _disclosed, ...domain }) => {
    const fields = domain.fields ?? mappedFields(manifest, domain.name);
    return { ...domain, ...(fields && { fields }) };
  });
  return domains.flatMap(({ fields = [] }) => fields).length <= MAX_OFFERED_FIELDS ? domains : withoutFields(manifest);
};

export type UnsuppliedByTable = Readonly<Record<string, string[] | undefined>>;

/** The facts that a Vault's imports add to its offer. The columns are by table. */
export interface ImportedFacts {
  readonly unsupplied?: UnsuppliedByTable | undefined;
  readonly outside?: Readonly<Record<string, OutsideColumns | undefined>> | undefined;
  readonly imports?: number | undefined;
}

export const importedFactsOf = (offer: VaultOffer | undefined): ImportedFacts => {
  const domains = offer?.domains ?? [];
  return {
    unsupplied: Object.fromEntries(domains.map(({ name, unsupplied }) => [name, unsupplied])),
    outside: Object.fromEntries(domains.map(({ name, outside }) => [name, outside])),
    imports: offer?.imports,
  };
};

export const withUnsupplied = (offer: VaultOffer['domains'], byTable: UnsuppliedByTable): VaultOffer['domains'] => {
  const lists = new Map(Object.entries(byTable));
  const fits = offer.flatMap(({ name }) => lists.get(name) ?? []).length <= MAX_OFFERED_FIELDS;
  return offer.map((domain) => {
    const columns = lists.get(domain.name);
    return columns ? { ...domain, unsupplied: fits ? columns : [wholeTable(domain.name)] } : domain;
  });
};

export const withImportedFacts = (
  offer: VaultOffer['domains'],
  { unsupplied = {}, outside = {} }: ImportedFacts,
): VaultOffer['domains'] => {
  const byTable = new Map(Object.entries(outside));
  return withUnsupplied(offer, unsupplied).map((domain) => {
    const columns = byTable.get(domain.name);
    return columns ? { ...domain, outside: columns } : domain;
  });
};
