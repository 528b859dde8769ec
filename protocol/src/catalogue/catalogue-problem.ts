/**
 * Validates a catalogue, so that every task either resolves or is rejected with a reason (rules S1,
 * S2, S4, S7, S8). A domain is a table or a family of tables. A canonical attribute is a stored
 * field. A query attribute is a column that derives from such a field, its source.
 */
import {
  canBeGroupable,
  fullName,
  groupNames,
  isTableRule,
  lineageOf,
  type CanonicalAttribute,
  type Catalogue,
  type DerivationRule,
  type Domain,
  type QueryAttribute,
} from './catalogue.ts';
import { nearestName } from '../core/nearest-name.ts';
import { identifierName, identifierProblems } from './identifiers.ts';
import { linkProblemsOf } from './link-problems.ts';
import { shareRecords } from './lookup.ts';
import { numberProblem, scaledNumber } from './numbers.ts';

/** The levels are global domain, family, concrete domain and sub-domain (S4). */
const MAX_LEVELS = 4;

export interface CatalogueFault {
  /** The object at fault. */
  readonly name: string;
  readonly message: string;
  /** The missing object that it refers to, if that is the fault. */
  readonly missing?: string;
  /** Where a table's file has the fault: the table, and the name of a column, field or setting. */
  readonly place?: readonly [table: string, part: string];
}

type Faults = Generator<CatalogueFault>;
type Attribute = CanonicalAttribute | QueryAttribute;
type DomainsByName = ReadonlyMap<string, Domain>;

const repeatedNames = (names: readonly string[]): readonly string[] => {
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) repeated.add(name);
    seen.add(name);
  }
  return [...repeated];
};

const duplicateNameFaults = function* (objects: readonly { readonly name: string }[]): Faults {
  for (const name of repeatedNames(objects.map((object) => object.name)))
    yield { name, message: `two objects are named ${name}` };
};

/** A domain whose ancestors form a cycle is too deep as well. */
const isTooDeep = (domain: Domain, known: DomainsByName): boolean => {
  let ancestor: Domain | undefined = domain;
  for (let level = 0; ancestor && level < MAX_LEVELS; level++) ancestor = known.get(ancestor.parent ?? '');
  return ancestor !== undefined;
};

/** The domains must form one tree of at most `MAX_LEVELS` levels. */
const hierarchyFaults = function* (domains: readonly Domain[], known: DomainsByName): Faults {
  const roots = domains.filter(({ parent }) => parent === undefined);
  if (domains.length > 0 && roots.length !== 1)
    yield { name: roots.at(-1)?.name ?? '', message: `one domain, the global one, has no parent: not ${roots.length}` };
  for (const { name, parent } of domains)
    if (parent !== undefined && !known.has(parent))
      yield { name, missing: parent, message: `domain ${name} is below ${parent}, which there is not` };
  for (const { name } of domains.filter((domain) => isTooDeep(domain, known)))
    yield {
      name,
      message: `domain ${name} is below more than global domain, family and concrete domain, or below itself`,
      place: [name, 'table'],
    };
};

const unknownJoinFaults = function* (domains: readonly Domain[], known: DomainsByName): Faults {
  for (const { name, joins = [] } of domains)
    for (const missing of joins.filter((joined) => !known.has(joined))) {
      const nearest = nearestName(missing, [...known.keys()]);
      const advice = nearest === undefined ? 'describe that table too' : `did you mean ${nearest}?`;
      yield {
        name,
        missing,
        message: `${name} joins ${missing}, which there is not; ${advice}`,
        place: [name, 'joins'],
      };
    }
};

const unknownDomainFaults = function* (attributes: readonly Attribute[], known: DomainsByName): Faults {
  for (const { name, domain } of attributes)
    if (!known.has(domain))
      yield { name, missing: domain, message: `attribute ${name} is of domain ${domain}, which there is not` };
};

/** The source types that each kind of derivation accepts. */
const sourceTypes: { readonly [K in QueryAttribute['derivation']['kind']]: readonly CanonicalAttribute['type'][] } = {
  bucket: ['string', 'integer', 'date'],
  boolean: ['string', 'integer', 'date'],
  hash: ['string', 'integer', 'date'],
  values: ['string', 'integer'],
  key: ['string', 'integer'],
  threshold: ['integer'],
  aggregate: ['date', 'integer'],
  number: ['integer', 'decimal'],
  listedNumbers: ['integer', 'decimal'],
  nullableBoolean: ['boolean'],
  timestamp: ['timestamp'],
  text: ['string'],
};

/** Why the rule would misread the source's values, as the end of a sentence. */
export const sourceProblem = (rule: DerivationRule, { type, places }: CanonicalAttribute): string | undefined => {
  if (type === 'identifier') return 'nothing derives from an identifier';
  if (!sourceTypes[rule.kind].includes(type)) return `${rule.kind} does not begin from a ${type}`;
  if (rule.kind === 'aggregate' && (rule.unit === 'day') !== (type === 'date'))
    return `unit ${rule.unit} is not of a ${type}`;
  return (rule.kind === 'number' || rule.kind === 'listedNumbers') && rule.places !== places
    ? `it has ${rule.places ?? 0} places, and its source has ${places ?? 0}`
    : undefined;
};

const numberProblems = function* (rule: DerivationRule): Generator<string, undefined> {
  if (rule.kind === 'listedNumbers') yield* rule.values.flatMap((value) => numberProblem(value, rule.places) ?? []);
  if (rule.kind !== 'number' || !rule.range) return;
  const { low, high } = rule.range;
  const problem = numberProblem(low, rule.places) ?? numberProblem(high, rule.places);
  if (problem !== undefined) yield problem;
  else if (scaledNumber(low, rule.places) >= scaledNumber(high, rule.places))
    yield `its range runs from ${low} to ${high}; write the lower bound first, and a higher one after it`;
};

const groupProblems = function* ({ derivation, granularity }: QueryAttribute): Generator<string, undefined> {
  const bounds = derivation.kind === 'threshold' ? derivation.bands.map(({ atLeast }) => atLeast) : [];
  if (bounds.some((bound, i) => i > 0 && bound <= bounds[i - 1]!)) yield 'its bands do not ascend';
  const groups = groupNames(derivation);
  for (const name of repeatedNames(groups)) yield `two of its groups are named ${name}`;
  if (groups.length > 0 && (granularity.minimumBuckets ?? 1) > groups.length)
    yield 'its granularity asks for more groups than it has';
};

/** Finds the settings that this kind of attribute does not take. */
const settingProblems = function* (
  attribute: QueryAttribute,
  source: CanonicalAttribute,
): Generator<string, undefined> {
  const { derivation, granularity, groupable, measure } = attribute;
  const { kind } = derivation;
  const unsupportedDays = kind === 'timestamp' ? undefined : granularity.minimumDays;
  if (isTableRule(derivation) && (granularity.minimumBuckets ?? unsupportedDays))
    yield `kind ${kind} has no such granularity`;
  if (groupable && !canBeGroupable(derivation)) yield `kind ${kind} can't be grouped by`;
  const isTotalled = kind === 'aggregate' && derivation.unit === 'number';
  if (measure && !isTotalled) yield 'only numbers are measured';
  if (attribute.heaviest && !isTotalled && kind !== 'number') yield 'only an integer or a decimal takes heaviest';
  if (attribute.common && kind !== 'text') yield 'only a free text has common values';
  if (attribute.long && kind !== 'text') yield 'only a free text can be long';
  if (attribute.period && source.type !== 'date') yield 'only a date has a period';
  if (attribute.key && kind !== 'text' && source.type !== 'integer') yield 'only a free text or an integer takes key';
};

/** Each problem is the end of a sentence. */
const derivationProblems = function* (
  attribute: QueryAttribute,
  source: CanonicalAttribute,
): Generator<string, undefined> {
  const misread = sourceProblem(attribute.derivation, source);
  if (misread !== undefined) yield misread;
  yield* numberProblems(attribute.derivation);
  yield* groupProblems(attribute);
  yield* settingProblems(attribute, source);
};
export const derivationProblem = (attribute: QueryAttribute, source: CanonicalAttribute): string | undefined =>
  derivationProblems(attribute, source).next().value;

/** An approval must name the source's domain, and that domain must not be an ancestor (S4). */
const crossingProblem = (
  catalogue: Catalogue,
  { domain, crossDomain }: QueryAttribute,
  source: CanonicalAttribute,
): string | undefined => {
  if (!crossDomain) return undefined;
  if (crossDomain.from !== source.domain)
    return `it derives from domain ${source.domain}, its approval is for ${crossDomain.from}`;
  return lineageOf(catalogue, domain).includes(source.domain)
    ? `${source.domain} is its own domain or one above: no approval is needed`
    : undefined;
};

const derivationFaults = function* (catalogue: Catalogue): Faults {
  const sources = new Map(catalogue.canonicalAttributes.map((source) => [source.name, source]));
  for (const attribute of catalogue.queryAttributes) {
    const name = fullName(attribute);
    const { from } = attribute.derivation;
    const source = sources.get(from);
    if (!source) {
      yield { name, missing: from, message: `attribute ${name} derives from ${from}, which there is not` };
      continue;
    }
    const problems = [...derivationProblems(attribute, source), crossingProblem(catalogue, attribute, source)];
    for (const problem of problems)
      if (problem !== undefined)
        yield { name, message: `attribute ${name}: ${problem}`, place: [attribute.domain, attribute.name] };
  }
};

const typeProblem = ({ type, places, directlyQueryable }: CanonicalAttribute): string | undefined => {
  if ((type === 'decimal') !== (places !== undefined)) return 'a decimal has places, and no other type has';
  return directlyQueryable && (type === 'decimal' || type === 'boolean' || type === 'timestamp')
    ? `a ${type} is never directly queryable`
    : undefined;
};

const canonicalFaults = function* (catalogue: Catalogue, attribute: CanonicalAttribute): Faults {
  const { name, domain, field = name } = attribute;
  for (const { problem, table } of identifierProblems(catalogue, attribute))
    yield {
      name,
      message: `attribute ${name}: ${problem}`,
      place: table ? [table, identifierName(name)] : [domain, field],
    };
  const wrongType = typeProblem(attribute);
  if (wrongType !== undefined) yield { name, message: `attribute ${name}: ${wrongType}`, place: [domain, field] };
};

const hasEnded = ({ state }: QueryAttribute): boolean => state === 'retired' || state === 'superseded';

/**
 * Two query attributes may share a name only if no table has both. The later attribute is then
 * `qualified`, which means that its full name begins with its domain.
 */
const namesakeFaults = function* (catalogue: Catalogue): Faults {
  const byFullName = Map.groupBy(catalogue.queryAttributes, fullName);
  const byName = Map.groupBy(catalogue.queryAttributes, ({ name }) => name);
  for (const attribute of catalogue.queryAttributes.filter(({ qualified }) => qualified)) {
    const name = fullName(attribute);
    const place = [attribute.domain, attribute.name] as const;
    if (byFullName.get(name)?.length !== 1) yield { name, message: `two objects are named ${name}`, place };
    const other = byName
      .get(attribute.name)
      ?.find((one) => one !== attribute && !hasEnded(one) && shareRecords(catalogue, one.domain, attribute.domain));
    if (other && !hasEnded(attribute))
      yield {
        name,
        message: `${attribute.domain} and ${other.domain} both have a column ${attribute.name}, and the lower one inherits the other's; keep one, or rename one`,
        place,
      };
  }
};

const linkFaults = function* (catalogue: Catalogue, domain: Domain): Faults {
  const { name } = domain;
  for (const [setting, problems] of Object.entries(linkProblemsOf(catalogue, domain)))
    for (const problem of problems) yield { name, message: `table ${name}: ${problem}`, place: [name, setting] };
};

/** A successor must be in the same layer, and the chain of successors must not loop (S7). */
const successorFault = (attribute: Attribute, layer: ReadonlyMap<string, Attribute>): CatalogueFault | undefined => {
  const name = fullName(attribute);
  if (attribute.state === 'superseded' && attribute.successor === undefined)
    return { name, message: `attribute ${name} is superseded by none` };
  const seen = new Set<string>();
  for (let at = attribute; at.successor !== undefined;) {
    const next = layer.get(at.successor);
    if (!next)
      return {
        name: at.name,
        missing: at.successor,
        message: `attribute ${at.name} is succeeded by ${at.successor}, which there is not`,
      };
    if (seen.has(fullName(next))) return { name, message: `attribute ${name} succeeds itself` };
    seen.add(fullName(next));
    at = next;
  }
  return undefined;
};

const successorFaults = (layer: readonly Attribute[]): CatalogueFault[] => {
  const byFullName = new Map<string, Attribute>(layer.map((attribute) => [fullName(attribute), attribute]));
  return layer.flatMap((attribute) => successorFault(attribute, byFullName) ?? []);
};

/** All faults of a catalogue. The rules record the first one, so their order must not change. */
export const catalogueFaults = function* (catalogue: Catalogue): Generator<CatalogueFault, undefined> {
  const { domains, canonicalAttributes, queryAttributes } = catalogue;
  const domainsByName = new Map(domains.map((domain) => [domain.name, domain]));
  yield* duplicateNameFaults(domains);
  yield* duplicateNameFaults([...canonicalAttributes, ...queryAttributes.filter(({ qualified }) => !qualified)]);
  yield* hierarchyFaults(domains, domainsByName);
  yield* unknownJoinFaults(domains, domainsByName);
  yield* unknownDomainFaults([...canonicalAttributes, ...queryAttributes], domainsByName);
  yield* derivationFaults(catalogue);
  yield* successorFaults(canonicalAttributes);
  yield* successorFaults(queryAttributes);
  for (const attribute of canonicalAttributes) yield* canonicalFaults(catalogue, attribute);
  yield* namesakeFaults(catalogue);
  for (const domain of domains) yield* linkFaults(catalogue, domain);
};
