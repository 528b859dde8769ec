/** The page's tables and charts, for drawing without a browser. */
export { plotOptions, type Drawing } from '../page/answer/drawing.ts';
export { figureOf, kindsOf, NOISE_NOTE } from '../page/answer/figure.ts';
export { COLOURS, legend, widthOf } from '../page/answer/plot-parts.ts';
export { headingOf, isNoised, keyWriter, numberWriter } from '../page/answer/values.ts';
export { formatCount } from '../page/format.ts';
export { curvesOf, effectsOf, RATIOS } from '../src/sql/fit-view.ts';
export { answerView } from '../src/sql/sql-view.ts';
export { capitalizeFirst, humanize, titleOfColumns } from '../src/titles.ts';
