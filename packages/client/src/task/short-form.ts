/**
 * A manifest with SQL may leave out its class, usage, budget, minimum and fee limit. This is the
 * short form, which has the defaults of the commands `sql`, `fit` and `audience`. The long form
 * states all five. In both, the default quorum is `all`.
 */
import * as z from 'zod';
import { BUDGET_PERCENT } from '@scs/protocol/resources';
import { onlyPredicts } from '@scs/protocol/plan';
import { ScsError } from '../errors.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The class of each kind of question, and its default usage. */
export const QUESTION_KINDS = {
  report: { class: 'query', usage: 'analytics' },
  fit: { class: 'train', usage: 'analytics' },
  prediction: { class: 'train', usage: 'training' },
  audience: { class: 'compute', usage: 'marketing' },
} as const;

export type Term = 'class' | 'usage' | 'epsilon' | 'minimum' | 'maxFee';

export interface ShortForm {
  /** Planning chooses these. */
  readonly omitted: ReadonlySet<Term>;
  /** In percent of the submitter's budget. */
  readonly budget: number | undefined;
}

const Section = z.record(z.string(), z.unknown()).default({});
/** An absent section is empty. A malformed one is undefined, and left for the schema to refuse. */
const sectionOf = (spec: Fields, name: string): Fields | undefined => Section.safeParse(spec[name]).data;

const omittedTerms = (spec: Fields): Term[] => {
  if (spec['sql'] === undefined) return [];
  const privacy = sectionOf(spec, 'privacy');
  const written: [Term, unknown][] = [
    ['class', spec['class']],
    ['usage', spec['usage']],
    ['epsilon', privacy?.['epsilon']],
    ['minimum', privacy?.['minimumResultCardinality']],
    ['maxFee', spec['maxFee']],
  ];
  return written.filter(([, value]) => value === undefined).map(([term]) => term);
};

export const isLongForm = (spec: Fields): boolean => omittedTerms(spec).length === 0;

/** A signed Task has a number instead, so the submitter signs the value that the masters use. */
export const asksAllVaults = (spec: Fields): boolean =>
  (sectionOf(spec, 'coordination')?.['quorum'] ?? 'all') === 'all';

const withDecimal = (fields: Fields, name: string): Fields => {
  const value = fields[name];
  if (typeof value !== 'number') return fields;
  // String() would write a small number with an exponent.
  return { ...fields, [name]: value.toLocaleString('en-US', { useGrouping: false, maximumFractionDigits: 20 }) };
};

/**
 * The spec with its quorum, and with its amounts as strings. A question's id hashes this, so any change would ask
 * stored questions again.
 */
export const canonicalSpec = (spec: Fields): Fields => {
  const privacy = sectionOf(spec, 'privacy');
  const coordination = sectionOf(spec, 'coordination');
  return {
    ...withDecimal(spec, 'maxFee'),
    ...(privacy && { privacy: withDecimal(privacy, 'epsilon') }),
    ...(coordination && { coordination: { quorum: 'all', ...coordination } }),
  };
};

const budgetIn = (spec: Fields, file: string): number | undefined => {
  const { budget, epsilon } = sectionOf(spec, 'privacy') ?? {};
  if (budget === undefined) return undefined;
  const invalid = (problem: string): ScsError =>
    new ScsError('ManifestInvalid', `${file}: spec.privacy.budget ${problem}.`);
  if (spec['sql'] === undefined) throw invalid('goes with spec.sql. Give spec.privacy.epsilon instead');
  if (epsilon !== undefined) throw invalid('replaces spec.privacy.epsilon. Remove one of them');
  const percent = typeof budget === 'string' && BUDGET_PERCENT.test(budget) && Number.parseFloat(budget);
  if (!percent) throw invalid('takes a share of your budget, such as 5%');
  return percent;
};

/** Returns undefined for the long form. Throws ScsError. */
export const shortFormOf = (spec: Fields, file: string): ShortForm | undefined => {
  const budget = budgetIn(spec, file);
  const omitted = new Set(omittedTerms(spec));
  if (omitted.has('epsilon') && spec['sqlPlan'] !== undefined)
    throw new ScsError(
      'ManifestInvalid',
      `${file} has spec.sqlPlan, which was made for one epsilon. Remove the plan, or give spec.privacy.epsilon.`,
    );
  return omitted.size > 0 ? { omitted, budget } : undefined;
};

const kindOf = (spec: Fields): keyof typeof QUESTION_KINDS => {
  if (spec['audience'] !== undefined) return 'audience';
  if (spec['fit'] === undefined) return 'report';
  return onlyPredicts(sectionOf(spec, 'fit')?.['kind']) ? 'prediction' : 'fit';
};

/**
 * Fills in the omitted terms. Those that follow from the quote get their smallest values, so a spec
 * that skipped planning can't overspend. Throws ScsError.
 */
export const asLongForm = (written: Fields, file: string): Fields => {
  const spec = canonicalSpec(written);
  if (!shortFormOf(written, file)) return spec;
  const privacy = sectionOf(spec, 'privacy');
  const { budget: _, ...limits } = privacy ?? {};
  return {
    ...QUESTION_KINDS[kindOf(spec)],
    maxFee: '0',
    ...spec,
    ...(privacy && { privacy: { epsilon: '0.000001', minimumResultCardinality: 1, ...limits } }),
  };
};
