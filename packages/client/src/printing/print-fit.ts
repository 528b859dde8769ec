/** Prints a fit, for `fit` and for `result`. */
import { textsOf } from '@scs/protocol/core';
import type { FitSpec } from '@scs/protocol/plan';
import { parseFormula } from '@scs/planner';
import { FittedModel } from '@scs/planner/formats';
import type { PlainFit } from '../api/fit.ts';
import { ScsError, UsageError } from '../errors.ts';
import { fitCsv } from '../fit/output/csv.ts';
import { fitLines } from '../fit/output/text.ts';
import { allNotesOfFit, fitIn, fitWarnings, plainFit, type FitAnswer } from '../fit/answer.ts';
import { printJson, type Printer } from './printer.ts';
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

export const fitJson = (answer: FitAnswer, now: Date): object => ({
  trial: answer.trial,
  ...plainFit(answer, now),
  allNotes: allNotesOfFit(answer, now),
});

/** A file may be passed on, so it gets none of a trial's exact numbers. */
const TRIAL_FIELDS = new Set(['withoutNoise', 'heldOut', 'runs', 'allNotes']);

/** Takes the JSON of a fit that has a model. The fit becomes the file's card. */
export const onnxOfFit = (fit: Pick<PlainFit, 'model'>): Uint8Array => {
  const card = Object.fromEntries(Object.entries(fit).filter(([field]) => !TRIAL_FIELDS.has(field)));
  return fittedOnnx(FittedModel.parse(fit.model), card);
};

/** Throws ScsError. */
export const printFit = (printer: Printer, format: FitFormat, given: FitAnswer): void => {
  const { out, outBytes, err, now, onNotes, isBrief, tool, notesFor } = printer;
  const answer = notesFor ? fitIn(notesFor, given) : given;
  checkFitFormat(answer.fit, format);
  onNotes?.(allNotesOfFit(answer, now()));
  if (format === 'text') return out(fitLines(answer, now(), { isBrief, tool }).join('\n'));
  if (format === 'json') return printJson(printer, fitJson(answer, now()));
  for (const warning of textsOf(fitWarnings(answer))) err(warning);
  if (format === 'csv') return out(fitCsv(answer));
  const { model } = answer.statistics;
  if (!model) throw new ScsError('NoModel', 'The fit gave no model.');
  if (format === 'model') return out(JSON.stringify(model));
  outBytes(onnxOfFit(plainFit(answer, now())));
};
