/** Writes a study's result as a page, tables and figures. */
export { reportFiles } from './files.ts';
export { markup } from './markup.ts';
export { plotted, svgFile, WIDTH } from './svg.ts';
