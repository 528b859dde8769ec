/** The parts that the quotes of reports, fits and audiences share. */
import { distinctNotes, isStatementNote, msg, noteOf, type Note, type NoteCode } from '@scs/protocol/core';
import { resolveTerms } from '@scs/protocol/rules';
import type { TaskSpec } from '@scs/protocol/resources';
import type { ScsError } from '../../errors.ts';
import { leftOutWarnings, spendingObstacle, type Cost, type QuoteContext } from '../asking/quote-context.ts';

/** These complete a spec before it is signed. Neither plan nor price depends on them. */
export const PLACEHOLDER_SUBMITTER = { submitter: `0x${'0'.repeat(64)}`, resultKey: '0'.repeat(64) };
export const UNSIGNED = { ...PLACEHOLDER_SUBMITTER, deadlineSeconds: 600, maxFee: '1000000000' };
export type UnsignedSpec = Omit<TaskSpec, keyof typeof UNSIGNED>;

export interface Quote {
  readonly quoteContext: QuoteContext;
  /** The price, and the privacy budget of which `quoteContext` has the whole and the rest. */
  readonly cost: Cost;
  /** The error that asking would end with. */
  readonly obstacle: ScsError | undefined;
  /** All notes. A front end prints them, and adds none. */
  readonly warnings: readonly Note[];
  /** Whether earlier Tasks hold the whole answer, so that asking is free. */
  readonly isStored: boolean;
  /** Whether the forecast expects noise to drown all that is asked. */
  readonly isAllNoise?: boolean;
}

/** `own` are the notes of this kind of question. It is sure to cost `leastRho`. */
export const quoteAt = (cost: Cost, quoteContext: QuoteContext, own: readonly Note[], leastRho = cost.rho): Quote => ({
  quoteContext,
  cost,
  isStored: false,
  obstacle: quoteContext.ruleObstacle ?? spendingObstacle(cost, quoteContext),
  warnings: distinctNotes([...leftOutWarnings(quoteContext, leastRho), ...(quoteContext.termsNotes ?? []), ...own]),
});

/** For a caller that leaves the refusal to the masters. Assumed Vaults foretell none. */
export const withObstacleNoted = (quote: Quote): Quote => {
  const { obstacle, warnings, quoteContext } = quote;
  if (!obstacle || !quoteContext.availability) return quote;
  const note = noteOf('rejection-expected', msg`The task will be rejected. ${obstacle.wording}`);
  return { ...quote, warnings: [note, ...warnings] };
};

/** For a tool that states the threshold in another place. Nearly every minimum gets this note. */
export const withoutThreshold = (notes: readonly Note[]): Note[] =>
  notes.filter(({ code }) => code !== 'threshold-raised');

/** Resolves the Task as the masters will, if the catalogue has anything deprecated. */
export const deprecationsIn = (spec: UnsignedSpec, { catalogue, policy }: QuoteContext): Note[] => {
  if (!catalogue) return [];
  const attributes = [...catalogue.queryAttributes, ...catalogue.canonicalAttributes];
  if (attributes.every(({ state }) => state !== 'deprecated')) return [];
  const resolution = resolveTerms({ ...UNSIGNED, ...spec }, catalogue, policy, 0);
  return resolution.ok ? resolution.value.warnings.map((text) => noteOf('attribute-deprecated', text)) : [];
};

/**
 * The masters can read a Task's notes. So each of these must follow from its spec, the catalogue
 * and the Vaults' public offers, and never from a sealed rule, a result or an unsigned option.
 */
const LASTING: ReadonlySet<NoteCode> = new Set([
  'outside-period',
  'values-clamped',
  'values-dropped',
  'vaults-not-asked',
  'empty-audience-expected',
]);

/** The notes that affect the numbers' meaning, and that the result can't show by itself. */
export const lastingNotes = ({ warnings, quoteContext }: Pick<Quote, 'warnings' | 'quoteContext'>): Note[] => {
  // A join's result counts as complete without the Vaults that it leaves out.
  const keepsLacking = quoteContext.terms.joined !== undefined && !quoteContext.hasUnsignedChoice;
  return warnings.filter(({ code }) =>
    code === 'vaults-lacking' ? keepsLacking : LASTING.has(code) || isStatementNote(code),
  );
};
