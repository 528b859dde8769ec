/** Checks a mapping of records against its table. Each check returns a message, or undefined. */
import type { Mapping } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { correctionsProblem } from './corrections.ts';
import { identifierMappingProblem } from './identifiers.ts';
import { isAmount, NUMERIC_DATE_FORMATS } from './spelling.ts';

/** The directives of strptime: all that are allowed, and those that give each part of a date. */
const KNOWN_DIRECTIVE = /%-?[aAbBcdfgGhHIjmMnpSTuUVwWxXyYzZ%]/g;
const YEAR = /%-?[YyGcx]/;
const MONTH = /%-?[mbBh]/;
const DAY = /%-?d/;

const dateFormatProblem = (format: string, timeZone: string | undefined): string | undefined => {
  const numericFormat = NUMERIC_DATE_FORMATS.get(format);
  if (numericFormat)
    return numericFormat.instant && timeZone === undefined
      ? 'the day of an instant depends on the place; set mapping.timeZone'
      : undefined;
  if (/%[zZ]./.test(format)) return '%z can only stand at its end';
  const hasUnknownDirective = format.replaceAll(KNOWN_DIRECTIVE, '').includes('%');
  const lacksYearOrMonth = !YEAR.test(format) || (DAY.test(format) && !MONTH.test(format));
  return hasUnknownDirective || lacksYearOrMonth
    ? 'write the year as %Y, the month as %m and the day as %d, as in %d.%m.%Y'
    : undefined;
};

const isTimeZone = (timeZone: string): boolean => {
  try {
    return Boolean(new Intl.DateTimeFormat('en', { timeZone }));
  } catch {
    return false;
  }
};

/** A mapping calls an attribute by its full name, or by its short one. */
export const attributeCalled = (known: readonly ImportAttribute[], called: string): ImportAttribute | undefined =>
  known.find(({ name, local }) => name === called && local === undefined) ??
  known.find(({ field }) => field === called);

const entryProblem = (
  mapped: Mapping['attributes'][number],
  { type, identifier, places }: ImportAttribute,
  timeZone: string | undefined,
): string | undefined => {
  const { attribute, dateFormat } = mapped;
  if (type === 'decimal' && mapped.scale !== undefined)
    return `attribute ${attribute} has ${places} places in the catalogue, so it takes no scale`;
  if (isAmount(mapped) && type !== 'integer' && type !== 'decimal')
    return `attribute ${attribute} is no number, so it takes neither scale nor decimal, round or currency`;
  if (mapped.latestYear !== undefined && !dateFormat?.includes('%y'))
    return `attribute ${attribute} takes latestYear only with a dateFormat that has %y`;
  const unfit = identifierMappingProblem(identifier, mapped);
  if (unfit !== undefined) return `attribute ${attribute} ${unfit}`;
  if (dateFormat === undefined) return undefined;
  const problem = dateFormatProblem(dateFormat, timeZone);
  return problem === undefined ? undefined : `dateFormat ${dateFormat} of attribute ${attribute}: ${problem}`;
};

export const mappingProblem = (
  domain: string,
  known: readonly ImportAttribute[],
  mapping: Mapping,
): string | undefined => {
  const { attributes, key, keyWith, timeZone, where = [] } = mapping;
  const hasBothOrNeither = where.some(({ is, isNot }) => Boolean(is) === Boolean(isNot));
  if (hasBothOrNeither) return 'each condition of mapping.where needs one of is and isNot';
  if (keyWith?.length && key === undefined) return 'mapping.keyWith needs mapping.key';
  if (timeZone !== undefined && !isTimeZone(timeZone))
    return `mapping.timeZone: there is no ${timeZone}; write it as America/New_York`;
  const seen = new Set<ImportAttribute>();
  for (const mapped of attributes) {
    const attribute = attributeCalled(known, mapped.attribute);
    if (!attribute || seen.has(attribute))
      return `the mapping's attribute ${mapped.attribute} is not of ${domain}, or there twice`;
    seen.add(attribute);
    const problem = entryProblem(mapped, attribute, timeZone);
    if (problem !== undefined) return problem;
  }
  return correctionsProblem(mapping);
};
