/**
 * Translates a Vault's own attribute into catalogue terms, so that it derives, groups and measures
 * like any other (rules S2, S3, S8). Its name begins with the Vault's name. Its source column is
 * `local/<type>/<name>`, which cannot collide with a canonical attribute.
 */
import {
  MeasureBounds,
  type CanonicalAttribute,
  type Catalogue,
  type DerivationRule,
  type QueryAttribute,
} from './catalogue.ts';
import { derivationProblem } from './catalogue-problem.ts';
import type { OwnAttribute } from './own-attribute-spec.ts';

/**
 * A Vault attribute's immutable definition, and its states with the epoch in which each begins
 * (S1).
 */
export interface OwnAttributeRecord {
  readonly definition: Omit<OwnAttribute, 'state'>;
  readonly life: readonly { readonly state: OwnAttribute['state']; readonly epoch: number }[];
}
/** A Vault's own attributes, sorted by name. */
export interface OwnAttributesRecord {
  readonly attributes: readonly OwnAttributeRecord[];
}
/** Looks up the own attributes of the Vault `namespace/name`, if it has any. */
export type OwnAttributesOf = (vault: string) => OwnAttributesRecord | undefined;

/**
 * A catalogue as a client reads it. `own` has the Vaults' own attributes in their present states, by Vault. They are no
 * part of the semantic version, and masters and Vaults never read them from here.
 */
export interface CatalogueWithOwn extends Catalogue {
  readonly own?: Readonly<Record<string, OwnAttributesRecord>>;
}

export const ownIn =
  ({ own }: CatalogueWithOwn): OwnAttributesOf =>
  (vault) =>
    own?.[vault];

/** The longest attribute name that a query can contain. */
const MAX_NAME = 100;

export const ownName = (vault: string, name: string): string => `${vault}/${name}`;
/** Splits `namespace/vault/name`. Returns undefined for a catalogue name, which has no slash. */
export const parseOwnName = (name: string): { readonly vault: string; readonly own: string } | undefined => {
  const at = name.lastIndexOf('/');
  return name.indexOf('/') === at ? undefined : { vault: name.slice(0, at), own: name.slice(at + 1) };
};
export const localColumn = ({ local, type }: Pick<OwnAttribute, 'local' | 'type'>): string => `local/${type}/${local}`;

const ruleOf = (definition: Omit<OwnAttribute, 'state'>): DerivationRule | undefined => {
  const { kind, buckets, otherwise, values, below, bands, groups, unit } = definition;
  const from = localColumn(definition);
  if (kind === 'bucket') return buckets && { kind, from, buckets, ...(otherwise !== undefined && { otherwise }) };
  if (kind === 'boolean') return values && { kind, from, values };
  if (kind === 'threshold') return below !== undefined && bands ? { kind, from, below, bands } : undefined;
  if (kind === 'hash') return groups === undefined ? undefined : { kind, from, groups };
  return unit && { kind, from, unit };
};
const NEEDS: { readonly [K in OwnAttribute['kind']]: string } = {
  bucket: 'buckets',
  boolean: 'values',
  threshold: 'below and bands',
  hash: 'groups',
  aggregate: 'unit',
};

export interface OwnDerived {
  readonly attribute: QueryAttribute;
  readonly canonical: CanonicalAttribute;
}
/** Returns the attribute in catalogue terms, or a sentence that says why it is invalid. */
export const deriveOwnAttribute = (
  vault: string,
  definition: Omit<OwnAttribute, 'state'>,
  state: OwnAttribute['state'],
): OwnDerived | string => {
  const { name, domain, type, kind, groupable, minimumDays, minimumBuckets, measure, successor, description } =
    definition;
  const full = ownName(vault, name);
  if (full.length > MAX_NAME) return `attribute ${full} has a longer name than ${MAX_NAME} letters`;
  const derivation = ruleOf(definition);
  if (!derivation) return `attribute ${full}: kind ${kind} needs ${NEEDS[kind]}`;
  const bounds = measure && MeasureBounds.safeParse(measure);
  if (bounds && !bounds.success)
    return `attribute ${full}: measure: ${bounds.error.issues[0]?.message ?? 'it is not valid'}`;
  const canonical: CanonicalAttribute = {
    name: derivation.from,
    domain,
    type,
    state: 'active',
    directlyQueryable: false,
    description: '',
  };
  const attribute: QueryAttribute = {
    name: full,
    domain,
    state,
    derivation,
    granularity: {
      ...(minimumDays !== undefined && { minimumDays }),
      ...(minimumBuckets !== undefined && { minimumBuckets }),
    },
    groupable,
    ...(measure && { measure }),
    ...(successor !== undefined && { successor: ownName(vault, successor) }),
    description,
  };
  const problem = derivationProblem(attribute, canonical);
  return problem === undefined ? { attribute, canonical } : `attribute ${full}: ${problem}`;
};

/** Returns the attribute's state in that epoch, or undefined if it did not exist yet (S6). */
export const stateIn = ({ life }: OwnAttributeRecord, epoch: number): OwnAttribute['state'] | undefined =>
  life.findLast((entry) => entry.epoch <= epoch)?.state;

/**
 * Treats all attributes of a manifest as active (C5). The masters, not the manifest, decide in
 * which epoch an attribute retires.
 */
export const ownOfManifest = (attributes: readonly OwnAttribute[]): OwnAttributesRecord => ({
  attributes: attributes.map(({ state: _state, ...definition }) => ({
    definition,
    life: [{ state: 'active', epoch: 0 }],
  })),
});
