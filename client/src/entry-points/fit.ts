/** Planning, quoting and printing a model that is fitted to a statement. */
export { fitWarnings, notesOn, plainFit, type FitAnswer } from '../fit/answer.ts';
export { clippedFit } from '../fit/clip.ts';
export { subjectsNeededFor } from '../fit/forecast.ts';
export { lookalikeOf } from '../fit/joined/answer.ts';
export { askLookalike, quoteLookalike } from '../fit/joined/ask.ts';
export { fitColumnNames, planLookalike } from '../fit/joined/plan.ts';
export type { FittedModel, ModelTree } from '../fit/model-file.ts';
export { fitCsv } from '../fit/output/csv.ts';
export { fitExplainLines, fitExplanationOf, forecastColumns, peopleNeededText } from '../fit/output/explain.ts';
export { estimateText } from '../fit/output/figures.ts';
export { fitLines, fitTables, fitTitle, summaryLines } from '../fit/output/text.ts';
export { fitSpecOf, planFit } from '../fit/plan-fit.ts';
export { fitQuoteOf, fitTerms, type FitQuote, type TrainingQuote } from '../fit/quote.ts';
export { fitInProcess, withoutNoise } from '../fit/rounds.ts';
export { fitOfProof } from '../fit/task-fit.ts';
export { extentOf, termName } from '../fit/terms.ts';
