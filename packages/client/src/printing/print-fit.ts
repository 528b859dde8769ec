/** Prints a fit, for `fit` and for `result`. */
import { textsOf } from '@scs/protocol/core';
import type { FitSpec } from '@scs/protocol/plan';
import { parseFormula } from '@scs/planner';
import { ScsError, UsageError } from '../errors.ts';
import { fitCsv } from '../fit/output/csv.ts';
import { fitLines } from '../fit/output/text.ts';
import { allNotesOfFit, fitIn, fitWarnings, plainFit, type FitAnswer } from '../fit/answer.ts';
import type { Printer } from './printer.ts';
import { fittedOnnx } from '../model/onnx.ts';

export const FIT_FORMATS = ['text', 'json', 'csv', 'model', 'onnx'] as const;
export type FitFormat = (typeof FIT_FORMATS)[number];

/** Throws UsageError. */
export const checkFitFormat = ({ kind, formula }: FitSpec, format: FitFormat): void => {
  const { features = [], interactions = [] } = formula === undefined ? {} : parseFormula(formula);
  if ((kind === 'survival' || kind === 'cox') && (format === 'model' || format === 'onnx'))
    throw new UsageError('Survival curves and hazard ratios score nobody. Use -o text, json or csv.');
  if (
    (kind === 'poisson' || interactions.length > 0 || features.includes('vault')) &&
    (format === 'model' || format === 'onnx')
  )
    throw new UsageError("A model's file holds no rates, no interactions and no term vault. Use -o text, json or csv.");
  if (kind === 'trees' && format === 'csv')
    throw new UsageError('Trees are no table. Use -o text, json, model or onnx.');
};

export const fitJson = (answer: FitAnswer, now: Date): string =>
  JSON.stringify({ trial: answer.trial, ...plainFit(answer, now), allNotes: allNotesOfFit(answer, now) }, null, 2);

/** Throws ScsError. */
export const printFit = (
  { out, outBytes, err, now, onNotes, isBrief, tool, notesFor }: Printer,
  format: FitFormat,
  given: FitAnswer,
): void => {
  const answer = notesFor ? fitIn(notesFor, given) : given;
  checkFitFormat(answer.fit, format);
  onNotes?.(allNotesOfFit(answer, now()));
  if (format === 'text') return out(fitLines(answer, now(), { isBrief, tool }).join('\n'));
  if (format === 'json') return out(fitJson(answer, now()));
  for (const warning of textsOf(fitWarnings(answer))) err(warning);
  if (format === 'csv') return out(fitCsv(answer));
  const { model } = answer.statistics;
  if (!model) throw new ScsError('NoModel', 'The fit gave no model.');
  if (format === 'model') return out(JSON.stringify(model));
  // A file may be passed on, and a trial's numbers without noise must not go with it.
  const { withoutNoise: _, ...card } = plainFit(answer, now());
  outBytes(fittedOnnx(model, card));
};
