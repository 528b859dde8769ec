/** Presents a fit and its forecast to the page, with the figures that the terminal prints. */
import { distinctNotes, textsOf } from '@scs/protocol/core';
import {
  briefFitWarnings,
  effectText,
  estimateText,
  fitTables,
  fitTitle,
  fitWarnings,
  forecastColumns,
  peopleNeededText,
  summaryLines,
  type FitAnswer,
  type FitQuote,
} from '@scs/client/fit';
import { printFit } from '@scs/client/results';
import { briefNotes, clippingOfFit } from '@scs/client/sql';
import type { ConsoleSettings } from '../settings.ts';
import type { CurveView, EffectsView, FitView, TextTable } from '../api-fit.ts';
import type { AnswerView, SqlEstimate } from '../api-sql.ts';
import { costView, notesView, originOf, warningTexts, withFieldNames } from './sql-view.ts';

const rowsOf = (columns: readonly { readonly cells: readonly string[] }[]): TextTable =>
  columns[0]?.cells.map((_, row) => columns.map(({ cells }) => cells[row] ?? '')) ?? [];

export const fitEstimateView = (quote: FitQuote): SqlEstimate => {
  const { forecast, warnings, cost, storedIn, isJoinStored } = quote;
  const isStored = isJoinStored ?? storedIn !== undefined;
  return {
    ...costView({ ...quote, isStored, cost: isStored ? { ...cost, price: 0n, rho: 0 } : cost }),
    findsBounds: false,
    statements: [{ cells: 0, errors: [], warnings: warningTexts(warnings) }],
    forecast: {
      peopleNeeded: peopleNeededText(forecast),
      intervals: rowsOf(forecastColumns(forecast)),
      assumes: forecast.assumes,
    },
  };
};

const filesOf = (answer: FitAnswer, { now }: Pick<ConsoleSettings, 'now'>): FitView['files'] => {
  const { coefficients, curves, lookalike, model } = answer.statistics;
  const formats = [
    ...(lookalike || coefficients.length + curves.length > 0 ? (['csv'] as const) : []),
    'json' as const,
    ...(model ? (['onnx', 'model'] as const) : []),
  ];
  return formats.map((format) => {
    const chunks: Uint8Array[] = [];
    const outBytes = (bytes: Uint8Array) => void chunks.push(bytes);
    const out = (text: string) => outBytes(Buffer.from(`${text}\n`));
    printFit({ now, out, outBytes, err: () => undefined }, format, answer);
    return { format, content: Buffer.concat(chunks).toString('base64') };
  });
};

export const RATIOS: Partial<Record<string, EffectsView['measure']>> = {
  logistic: 'odds ratio',
  cox: 'hazard ratio',
  poisson: 'rate ratio',
};

/** An intercept is no effect, and would dwarf the others. */
export const effectsOf = ({ fit: { kind }, statistics }: FitAnswer): EffectsView | undefined => {
  const effects = statistics.coefficients.slice(kind === 'cox' ? 0 : 1).map((one) => {
    const ratio = one.hazardRatio ?? one.oddsRatio ?? one.rateRatio;
    const span = ratio ?? one;
    const isBounded = Number.isFinite(ratio ? ratio.high / ratio.low : one.high - one.low);
    return { term: one.term, text: effectText(span, ratio !== undefined), span: isBounded ? span : undefined };
  });
  return effects.some(({ span }) => span) ? { measure: RATIOS[kind] ?? 'coefficient', effects } : undefined;
};

export const curvesOf = ({ statistics }: FitAnswer): CurveView[] =>
  statistics.curves.map(({ group, points }) => ({
    group,
    points: points.map(({ atRisk, ...point }) => ({
      ...point,
      atRisk: { value: atRisk.value, margin: atRisk.high - atRisk.value },
      text: estimateText(point),
    })),
  }));

export const fitAnswerView = (answer: FitAnswer, settings: Pick<ConsoleSettings, 'now'>): AnswerView => {
  const { fit, statistics, notes, tasks } = answer;
  const curves = curvesOf(answer);
  const shown = statistics.people ? notes : [];
  const warnings = briefFitWarnings(answer, 'console');
  const verdict = warnings.findIndex(({ severity }) => severity === 'critical');
  return {
    warnings: textsOf(warnings).map(withFieldNames),
    ...(verdict >= 0 && { verdict }),
    tables: [],
    fit: {
      title: fitTitle(fit, statistics.lookalike !== undefined),
      summary: summaryLines(answer, 'Fitted'),
      figure: curves.length > 0 ? { time: fit.time ?? '', curves } : effectsOf(answer),
      tables: fitTables(answer).map(({ title, columns, below }) => ({ title, rows: rowsOf(columns), below })),
      ...notesView(briefNotes(shown, { tool: 'console' }), clippingOfFit(shown), [
        ...distinctNotes(fitWarnings(answer), warnings),
        ...shown,
      ]),
      files: filesOf(answer, settings),
    },
    ...originOf({ ...answer, tables: [] }, settings.now()),
    tasks: tasks.map(({ task }) => task),
  };
};
