/** Writing an opened result as text, CSV, JSON or a model. */
export { factRows, modelRows, reachRows } from '../spec-train/card-lines.ts';
export type { ModelCard } from '../spec-train/card.ts';
export { checkFitFormat, FIT_FORMATS, fitJson, onnxOfFit, printFit, type FitFormat } from '../printing/print-fit.ts';
export { cardOfResult } from '../printing/print-model.ts';
export { readResult, type ReadingOptions } from '../printing/read-result.ts';
export { printResult, resultFileOf } from '../printing/print-result.ts';
export { importCountsOf, type ImportCount } from '../result/facts.ts';
export { modelImportNotes, readImportCounts } from '../sql/later-imports.ts';
export { laterImports } from '../sql/asking/stored/validity.ts';
