/**
 * The changes to the semantic catalogue that masters can approve (rules S1, S3, S4, S7, G5).
 * Nothing is ever removed, and no canonical attribute changes its meaning. A new meaning needs a
 * new attribute, which becomes the old one's successor.
 * Only `setTable` defines a query attribute again under its name.
 *
 *     proposed -> registered -> active -> deprecated -> retired -> superseded
 */
import * as z from 'zod';
import {
  attributeStates,
  CanonicalAttribute,
  Domain,
  fullName,
  JoinApproval,
  QueryAttribute,
  type Catalogue,
} from './catalogue.ts';
import { catalogueFaults, type CatalogueFault } from './catalogue-problem.ts';
import { isApprovalOf } from './identifiers.ts';
import { withTable } from './tables/change.ts';
import { TableDefinition } from './tables/definition.ts';

const name = z.string().min(1).max(100);
export const CatalogueChange = z.discriminatedUnion('kind', [
  /** Adds a table, or makes it what its file says. */
  z.strictObject({ kind: z.literal('setTable'), table: TableDefinition }),
  z.strictObject({ kind: z.literal('addDomain'), domain: Domain }),
  z.strictObject({ kind: z.literal('addCanonical'), attribute: CanonicalAttribute }),
  z.strictObject({ kind: z.literal('addQuery'), attribute: QueryAttribute }),
  /**
   * Makes a local attribute canonical, once enough Vaults of its domain report this name and type
   * (S3).
   */
  z.strictObject({ kind: z.literal('promote'), local: name, attribute: CanonicalAttribute }),
  /**
   * Lets the query attribute derive from a canonical attribute of domain `from` (S4). The change
   * names that domain so that approvers see it.
   */
  z.strictObject({ kind: z.literal('approveCrossDomain'), name, from: name, why: z.string().min(1).max(500) }),
  /** New tasks that use the attribute are rejected. Tasks that were already admitted continue. */
  z.strictObject({ kind: z.literal('withdrawCrossDomain'), name, why: z.string().min(1).max(500) }),
  /** Lets joins match people by the identifier `name` across the two domains (S4). */
  JoinApproval.extend({ kind: z.literal('approveJoin'), name }),
  /** New joins across them are rejected. Tasks that were already admitted continue. */
  JoinApproval.extend({ kind: z.literal('withdrawJoin'), name }),
  /**
   * Raises the number of Vaults that may hold one subject of the domain (B1). It needs protocol
   * version 2.
   */
  z.strictObject({ kind: z.literal('raiseBound'), domain: name, overlapBound: Domain.shape.overlapBound }),
  /** Moves an attribute to its next state. A superseded attribute must name its successor. */
  z.strictObject({
    kind: z.literal('move'),
    layer: z.enum(['canonical', 'query']),
    name,
    to: z.enum(attributeStates),
    successor: name.exactOptional(),
  }),
]);
export type CatalogueChange = z.infer<typeof CatalogueChange>;
type Move = Extract<CatalogueChange, { kind: 'move' }>;
type ObjectChange = Exclude<CatalogueChange, { kind: 'setTable' }>;

/** Returns the next state in an attribute's life cycle (S1). */
export const nextState = (state: (typeof attributeStates)[number]): (typeof attributeStates)[number] | undefined =>
  attributeStates[attributeStates.indexOf(state) + 1];

export type CatalogueChangeResult =
  | { readonly ok: true; readonly catalogue: Catalogue }
  | { readonly ok: false; readonly problem: string };

// Each step below returns its result, or a sentence that says why the change is refused.

const moveInLayer = <A extends CanonicalAttribute | QueryAttribute>(
  layer: readonly A[],
  { name: attributeName, to, successor }: Move,
): A[] | string => {
  const attribute = layer.find((a) => fullName(a) === attributeName);
  if (!attribute) return `there is no attribute ${attributeName} to move`;
  const next = nextState(attribute.state);
  if (next !== to)
    return `attribute ${attributeName} is ${attribute.state}: ${next ?? 'nothing'} comes next, not ${to}`;
  const newSuccessor = successor ?? attribute.successor;
  return layer.map((a) =>
    a === attribute ? { ...a, state: to, ...(newSuccessor !== undefined && { successor: newSuccessor }) } : a,
  );
};

const withMove = (catalogue: Catalogue, move: Move): Catalogue | string => {
  if (move.layer === 'canonical') {
    const moved = moveInLayer(catalogue.canonicalAttributes, move);
    return typeof moved === 'string' ? moved : { ...catalogue, canonicalAttributes: moved };
  }
  const moved = moveInLayer(catalogue.queryAttributes, move);
  return typeof moved === 'string' ? moved : { ...catalogue, queryAttributes: moved };
};

type Raise = Extract<CatalogueChange, { kind: 'raiseBound' }>;
const withBound = (catalogue: Catalogue, { domain, overlapBound }: Raise): Catalogue | string => {
  const raised = catalogue.domains.find(({ name: domainName }) => domainName === domain);
  if (!raised) return `there is no domain ${domain} whose bound could rise`;
  if (overlapBound <= raised.overlapBound) return `the bound of ${domain} is ${raised.overlapBound}, and can only rise`;
  return { ...catalogue, domains: catalogue.domains.map((d) => (d === raised ? { ...d, overlapBound } : d)) };
};

type Crossing = Extract<CatalogueChange, { kind: 'approveCrossDomain' | 'withdrawCrossDomain' }>;
/** Approves or withdraws a cross-domain derivation (S4). `catalogueFaults` checks the rest. */
const withCrossing = (catalogue: Catalogue, change: Crossing): Catalogue | string => {
  const attribute = catalogue.queryAttributes.find((a) => fullName(a) === change.name);
  if (!attribute) return `there is no query attribute ${change.name} to approve`;
  const approved = change.kind === 'approveCrossDomain';
  const before = attribute.crossDomain;
  if (approved && before?.approved) return `attribute ${change.name} is approved already`;
  if (!approved && !before?.approved) return `attribute ${change.name} is not approved, so nothing can be withdrawn`;
  const crossDomain = { from: approved ? change.from : before!.from, approved, why: change.why };
  const queryAttributes = catalogue.queryAttributes.map((a) => (a === attribute ? { ...a, crossDomain } : a));
  return { ...catalogue, queryAttributes };
};

type Joining = Extract<CatalogueChange, { kind: 'approveJoin' | 'withdrawJoin' }>;
const withJoin = (catalogue: Catalogue, { kind, name: identifierName, domains, why }: Joining): Catalogue | string => {
  const identifier = catalogue.canonicalAttributes.find((a) => a.name === identifierName && a.type === 'identifier');
  if (!identifier) return `there is no identifier ${identifierName}`;
  const { joins: before = [], ...attribute } = identifier;
  const others = before.filter((approval) => !isApprovalOf(approval, domains));
  const approves = kind === 'approveJoin';
  const wasApproved = others.length < before.length;
  const pair = domains.join(' and ');
  if (approves && wasApproved) return `joins of ${pair} by ${identifierName} are approved already`;
  if (!approves && !wasApproved) return `joins of ${pair} by ${identifierName} are not approved`;
  const joins = approves ? [...others, { domains, why }] : others;
  // The schema limits the number of approvals.
  const changed = CanonicalAttribute.safeParse({ ...attribute, ...(joins.length > 0 && { joins }) }).data;
  if (!changed) return `identifier ${identifierName} has all the approvals that it can hold`;
  const canonicalAttributes = catalogue.canonicalAttributes.map((a) => (a === identifier ? changed : a));
  return { ...catalogue, canonicalAttributes };
};

const withChange = (catalogue: Catalogue, change: ObjectChange): Catalogue | string => {
  switch (change.kind) {
    case 'addDomain':
      return { ...catalogue, domains: [...catalogue.domains, change.domain] };
    case 'raiseBound':
      return withBound(catalogue, change);
    case 'addCanonical':
    case 'promote':
      if (change.attribute.state !== 'proposed') return `attribute ${change.attribute.name} begins as proposed`;
      if (change.attribute.joins)
        return `attribute ${change.attribute.name} begins unapproved: approveJoin is a change of its own`;
      return { ...catalogue, canonicalAttributes: [...catalogue.canonicalAttributes, change.attribute] };
    case 'addQuery':
      if (change.attribute.state !== 'proposed') return `attribute ${change.attribute.name} begins as proposed`;
      if (change.attribute.nullable === false) return 'only the file of a new table can say nullable: false';
      if (change.attribute.crossDomain)
        return `attribute ${change.attribute.name} begins unapproved: approveCrossDomain is a change of its own`;
      return { ...catalogue, queryAttributes: [...catalogue.queryAttributes, change.attribute] };
    case 'approveCrossDomain':
    case 'withdrawCrossDomain':
      return withCrossing(catalogue, change);
    case 'approveJoin':
    case 'withdrawJoin':
      return withJoin(catalogue, change);
    case 'move':
      return withMove(catalogue, change);
  }
};

const changedObjectName = (change: ObjectChange): string => {
  if ('attribute' in change) return change.attribute.name;
  if ('name' in change) return change.name;
  return change.kind === 'addDomain' ? change.domain.name : change.domain;
};

/** Applies the changes that are possible, and lists the faults of the others and of the result. */
export const tryChanges = (
  base: Catalogue,
  changes: readonly CatalogueChange[],
): { catalogue: Catalogue; faults: CatalogueFault[] } => {
  let catalogue = base;
  const faults: CatalogueFault[] = [];
  for (const change of changes) {
    if (change.kind === 'setTable') {
      const outcome = withTable(catalogue, change.table);
      catalogue = outcome.catalogue;
      faults.push(...outcome.faults);
      continue;
    }
    const step = withChange(catalogue, change);
    const name = changedObjectName(change);
    if (typeof step === 'string') faults.push({ name, missing: name, message: step });
    else catalogue = step;
  }
  return { catalogue, faults: [...faults, ...catalogueFaults(catalogue)] };
};

/**
 * Applies all changes in order, or returns the first problem. The rules check separately whether
 * enough Vaults agree.
 */
export const applyCatalogueChanges = (base: Catalogue, changes: readonly CatalogueChange[]): CatalogueChangeResult => {
  const { catalogue, faults } = tryChanges(base, changes);
  return faults[0] ? { ok: false, problem: faults[0].message } : { ok: true, catalogue };
};
