/**
 * Validates a catalogue, so that every task either resolves or is rejected with a reason (rules S1,
 * S2, S4, S7, S8).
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

/** The names that occur more than once. */
const repeated = (names: readonly string[]): readonly string[] => {
  const seen = new Set<string>();
  return [...new Set(names.filter((name) => seen.size === seen.add(name).size))];
};

const domainFaults = function* ({ domains }: Catalogue): Generator<CatalogueFault> {
  const known = new Map(domains.map((domain) => [domain.name, domain]));
  const roots = domains.filter(({ parent }) => parent === undefined);
  if (domains.length > 0 && roots.length !== 1)
    yield { name: roots.at(-1)?.name ?? '', message: `one domain, the global one, has no parent: not ${roots.length}` };
  for (const { name, parent } of domains)
    if (parent !== undefined && !known.has(parent))
      yield { name, missing: parent, message: `domain ${name} is below ${parent}, which there is not` };
  const levels = (domain: Domain | undefined, above = 0): number =>
    !domain || above > MAX_LEVELS ? above : levels(known.get(domain.parent ?? ''), above + 1);
  for (const { name } of domains.filter((domain) => levels(domain) > MAX_LEVELS))
    yield {
      name,
      message: `domain ${name} is below more than global domain, family and concrete domain, or below itself`,
      place: [name, 'table'],
    };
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

/** Each problem is the end of a sentence. */
const derivationProblems = function* (
  attribute: QueryAttribute,
  source: CanonicalAttribute,
): Generator<string, undefined> {
  const { derivation, granularity, groupable, measure } = attribute;
  const { kind } = derivation;
  const misread = sourceProblem(derivation, source);
  if (misread !== undefined) yield misread;
  yield* numberProblems(derivation);
  const bounds = kind === 'threshold' ? derivation.bands.map(({ atLeast }) => atLeast) : [];
  if (bounds.some((bound, i) => i > 0 && bound <= bounds[i - 1]!)) yield 'its bands do not ascend';
  const groups = groupNames(derivation);
  for (const same of repeated(groups)) yield `two of its groups are named ${same}`;
  if (groups.length > 0 && (granularity.minimumBuckets ?? 1) > groups.length)
    yield 'its granularity asks for more groups than it has';
  if (isTableRule(derivation) && (granularity.minimumBuckets ?? (kind !== 'timestamp' && granularity.minimumDays)))
    yield `kind ${kind} has no such granularity`;
  if (groupable && !canBeGroupable(derivation)) yield `kind ${kind} can't be grouped by`;
  if (measure && !(kind === 'aggregate' && derivation.unit === 'number')) yield 'only numbers are measured';
  if (attribute.common && kind !== 'text') yield 'only a free text has common values';
  if (attribute.long && kind !== 'text') yield 'only a free text can be long';
  if (attribute.period && source.type !== 'date') yield 'only a date has a period';
  if (attribute.key && kind !== 'text' && source.type !== 'integer') yield 'only a free text or an integer takes key';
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

const typeProblem = ({ type, places, directlyQueryable }: CanonicalAttribute): string | undefined => {
  if ((type === 'decimal') !== (places !== undefined)) return 'a decimal has places, and no other type has';
  return directlyQueryable && (type === 'decimal' || type === 'boolean' || type === 'timestamp')
    ? `a ${type} is never directly queryable`
    : undefined;
};

const hasEnded = ({ state }: QueryAttribute): boolean => state === 'retired' || state === 'superseded';

/** Attributes may have one name only if no table has both. */
const namesakeFaults = function* (catalogue: Catalogue): Generator<CatalogueFault> {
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

/** All faults of a catalogue. The rules record the first one, so their order must not change. */
export const catalogueFaults = function* (catalogue: Catalogue): Generator<CatalogueFault, undefined> {
  const { domains, canonicalAttributes, queryAttributes } = catalogue;
  const attributes = [...canonicalAttributes, ...queryAttributes];
  for (const objects of [domains, [...canonicalAttributes, ...queryAttributes.filter(({ qualified }) => !qualified)]])
    for (const name of repeated(objects.map((object) => object.name)))
      yield { name, message: `two objects are named ${name}` };
  yield* domainFaults(catalogue);
  for (const { name, domain } of attributes)
    if (!domains.some((known) => known.name === domain))
      yield { name, missing: domain, message: `attribute ${name} is of domain ${domain}, which there is not` };
  const sources = new Map(canonicalAttributes.map((a) => [a.name, a]));
  for (const attribute of queryAttributes) {
    const name = fullName(attribute);
    const { from } = attribute.derivation;
    const source = sources.get(from);
    if (!source) yield { name, missing: from, message: `attribute ${name} derives from ${from}, which there is not` };
    else
      for (const problem of [...derivationProblems(attribute, source), crossingProblem(catalogue, attribute, source)])
        if (problem !== undefined)
          yield { name, message: `attribute ${name}: ${problem}`, place: [attribute.domain, attribute.name] };
  }
  for (const layer of [canonicalAttributes, queryAttributes]) {
    const known = new Map<string, Attribute>(layer.map((a) => [fullName(a), a]));
    yield* layer.flatMap((attribute) => successorFault(attribute, known) ?? []);
  }
  for (const attribute of canonicalAttributes) {
    const { name, domain, field = name } = attribute;
    for (const [problem, table] of identifierProblems(catalogue, attribute))
      yield {
        name,
        message: `attribute ${name}: ${problem}`,
        place: table ? [table, identifierName(name)] : [domain, field],
      };
    const problem = typeProblem(attribute);
    if (problem !== undefined) yield { name, message: `attribute ${name}: ${problem}`, place: [domain, field] };
  }
  yield* namesakeFaults(catalogue);
  for (const domain of domains)
    for (const [setting, problems] of Object.entries(linkProblemsOf(catalogue, domain)))
      for (const problem of problems)
        yield { name: domain.name, message: `table ${domain.name}: ${problem}`, place: [domain.name, setting] };
};

type Attribute = CanonicalAttribute | QueryAttribute;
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
