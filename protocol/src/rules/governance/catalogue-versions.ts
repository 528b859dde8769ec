/**
 * Stores the catalogue in the log (rules S1, S3, S6, G5). The current, the staged and all earlier
 * catalogues are records `catalogue/<semantic version>`. Each object is also a leaf of its own, for
 * projections. Two masters approve a change, which takes effect at the end of the epoch. A task is
 * resolved with the catalogue under which it was admitted.
 */
import { fullName, semanticVersion, sortedCatalogue, type Catalogue } from '../../catalogue/catalogue.ts';
import { applyCatalogueChanges, type CatalogueChange } from '../../catalogue/catalogue-change.ts';
import type { CommandOf } from '../../log/commands.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import type { State, VaultRecord } from '../../log/state.ts';
import { approvalFault } from '../common/approvals.ts';
import { fault, policyInForce, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import { Draft, type ReadableState } from '../common/draft.ts';
import { offeringIndex } from '../common/domain-index.ts';

type Change = CommandOf<'catalogue.change'>;
type Promotion = Extract<CatalogueChange, { kind: 'promote' }>;

/**
 * By default, this many enterprises must report a local attribute before it can be promoted (rule
 * S3).
 */
const PROMOTION_ENTERPRISES = 2;

/** The catalogue is one leaf, which Vaults fetch whole. */
const MAX_CATALOGUE_BYTES = 1024 * 1024;

/** Returns the catalogue that a record of the state refers to. Throws if the version is unknown. */
export const catalogueOf = (state: ReadableState, version: string): Catalogue => state.must('catalogue', version);
export const catalogueInForce = (state: ReadableState): Catalogue =>
  catalogueOf(state, state.must('meta').semanticVersion);

/** A change builds on the staged catalogue, if there is one. */
export const latestCatalogueVersion = (state: ReadableState): string =>
  state.must('semantics').staged ?? state.must('meta').semanticVersion;

const sameJson = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

const newOrChanged = <T extends { readonly name: string }>(objects: readonly T[], known: readonly T[] = []): T[] => {
  const knownByName = new Map(known.map((object) => [fullName(object), object]));
  return objects.filter((object) => !sameJson(knownByName.get(fullName(object)), object));
};

/** Writes only new or changed objects, so that only those are projected. */
const putObjects = (draft: Draft, catalogue: Catalogue, before?: Catalogue): void => {
  const { domains, canonicalAttributes, queryAttributes } = catalogue;
  for (const domain of newOrChanged(domains, before?.domains)) draft.put('domain', domain.name, domain);
  for (const attribute of newOrChanged(canonicalAttributes, before?.canonicalAttributes))
    draft.put('canonical', attribute.name, attribute);
  for (const attribute of newOrChanged(queryAttributes, before?.queryAttributes))
    draft.put('attribute', fullName(attribute), attribute);
};

/** Adds the genesis catalogue to the state at height 0. */
export const withCatalogue = (state: State, catalogue: Catalogue): State => {
  const sorted = sortedCatalogue(catalogue);
  const draft = new Draft(state);
  draft.put('catalogue', semanticVersion(sorted), sorted);
  draft.put('semantics', '', { first: semanticVersion(sorted), changes: 0 });
  putObjects(draft, sorted);
  return draft.state;
};

/** Enough enterprises must report the attribute with this name and type in the domain (rule S3). */
const promotionFault = (draft: Draft, { local, attribute }: Promotion, ctx: RuleContext): Fault | undefined => {
  const needed = policyInForce(ctx).semantics?.promotionEnterprises ?? PROMOTION_ENTERPRISES;
  const reports = ({ localAttributes = [] }: VaultRecord) =>
    localAttributes.some(
      ({ domain, name, type }) => domain === attribute.domain && name === local && type === attribute.type,
    );
  const vaults = (draft.get('index', offeringIndex(attribute.domain)) ?? []).map((name) => draft.must('vault', name));
  const agreeing = new Set(vaults.filter(reports).map(({ enterprise }) => enterprise)).size;
  return agreeing >= needed
    ? undefined
    : fault(
        'NotAgreed',
        `${agreeing} enterprises report ${local} as a ${attribute.type} of ${attribute.domain}; ${needed} must`,
      );
};

/**
 * Applies `catalogue.change`, which is staged for the end of the epoch. Changes in one epoch build
 * on each other.
 */
export const changeCatalogue: Rule<'catalogue.change'> = (draft, command, ctx) =>
  approvalFault('catalogue.change', command, ctx) ?? stageCatalogue(draft, command.statement, ctx);

/** Checks the changes, and stages the resulting catalogue for the end of the epoch. */
export const stageCatalogue = (
  draft: Draft,
  { number, base, changes }: Change['statement'],
  ctx: RuleContext,
): Fault | undefined => {
  const { first, changes: decided } = draft.must('semantics');
  if (number !== decided + 1)
    return fault(number <= decided ? 'AlreadyDecided' : 'Conflicts', `change ${decided + 1} of the catalogue is next`);
  const present = latestCatalogueVersion(draft);
  if (base !== present)
    return fault('Conflicts', `the change is of version ${base}; the next one builds on ${present}`);
  for (const change of changes) {
    const unagreed = change.kind === 'promote' ? promotionFault(draft, change, ctx) : undefined;
    if (unagreed) return unagreed;
  }

  const result = applyCatalogueChanges(catalogueOf(draft, present), changes);
  if (!result.ok) return fault('ChangeInvalid', result.problem);
  const catalogue = sortedCatalogue(result.catalogue);
  if (encodeCanonical(catalogue).length > MAX_CATALOGUE_BYTES)
    return fault('ChangeInvalid', `the catalogue would be above ${MAX_CATALOGUE_BYTES} bytes`);
  const version = semanticVersion(catalogue);
  draft.put('catalogue', version, catalogue);
  draft.put('semantics', '', { first, changes: number, staged: version });
  return undefined;
};

/** Activates the staged catalogue at the end of an epoch. */
export const adoptCatalogue = (draft: Draft): void => {
  const { staged, ...semantics } = draft.must('semantics');
  if (staged === undefined) return;
  const before = catalogueInForce(draft);
  draft.put('semantics', '', semantics);
  draft.put('meta', '', { ...draft.must('meta'), semanticVersion: staged });
  putObjects(draft, catalogueOf(draft, staged), before);
};
