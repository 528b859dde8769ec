/** The report's look, on screen and on paper. It uses only fonts that the reader's machine has. */
import type { Markup } from './markup.ts';

export const INK = '#1d1d28';
export const QUIET_INK = '#5d5d6e';
export const WARNING_INK = '#a12b12';
export const TRUTH_INK = '#0b6e5c';
export const ACCENT = '#4b40c4';
export const TINT = '#f3f2fd';
export const SANS = 'Helvetica, Arial, sans-serif';

const RULES = `
* { box-sizing: border-box; }
html { background: #ececf1; color: ${INK}; font: 17px/1.5 Charter, Georgia, 'Times New Roman', serif; }
body { margin: 0; }
main { max-width: 860px; margin: 32px auto; padding: 60px 70px; background: white; box-shadow: 0 1px 6px #0002;
  overflow-wrap: break-word; }
h1 { margin: 0.25em 0 0.4em; font-size: 2.05rem; line-height: 1.15; text-wrap: balance; }
h2, h3, table, figcaption, dl, .notes, .kicker, .warnings, .banner { font-family: ${SANS}; }
h2 { margin: 2.4em 0 0.9em; padding-bottom: 0.35em; border-bottom: 1px solid #d5d5df; color: ${ACCENT};
  font-size: 0.82rem; letter-spacing: 0.09em; text-transform: uppercase; }
h3 { margin: 2em 0 0.4em; font-size: 1.02rem; line-height: 1.3; }
article p .truth { font-size: 0.85em; }
h2 + section h3, h2 + article h3 { margin-top: 0.8em; }
p { margin: 0.55em 0; orphans: 3; widows: 3; }
a { color: inherit; text-decoration-color: #b4b0e6; text-underline-offset: 0.2em; }
.kicker { margin: 0; color: ${QUIET_INK}; font-size: 0.78rem; }
.purpose { font-size: 1.1rem; }
dl { display: flex; flex-wrap: wrap; gap: 10px 44px; margin: 1.4em 0; padding: 14px 18px; background: ${TINT}; }
dt { color: ${QUIET_INK}; font-size: 0.72rem; }
dd { margin: 0; font-size: 0.92rem; font-weight: 600; }
.banner { margin: 0 0 2em; padding: 10px 14px; border: 2px solid; color: ${WARNING_INK}; font-size: 0.82rem; }
.warnings { margin: 0.8em 0; padding: 6px 14px; border-left: 3px solid ${WARNING_INK}; background: #fdf5f1;
  font-size: 0.78rem; list-style: none; }
.warnings li { margin: 0.3em 0; }
.mark { color: ${WARNING_INK}; font-size: 0.7rem; font-weight: 400; white-space: nowrap; }
figure { margin: 1em 0 1.6em; }
figcaption { margin-bottom: 0.6em; font-size: 0.8rem; }
figcaption .mark { float: right; margin-left: 1em; }
.wide { overflow-x: auto; clear: both; }
svg { display: block; clear: both; width: 100%; height: auto; }
.picture > svg + svg { display: none; }
table { width: 100%; border-collapse: collapse; border-block: 1.5px solid; font-size: 0.78rem; line-height: 1.3;
  font-variant-numeric: tabular-nums; }
th, td { padding: 0.36em 0.6em; text-align: right; vertical-align: baseline; }
th:first-child { padding-left: 0; text-align: left; }
tr > :last-child { padding-right: 0; }
thead th { border-bottom: 1px solid; vertical-align: bottom; }
tbody th { font-weight: 400; }
tbody tr:not(.indented) { border-top: 1px solid #e6e6ed; }
.indented th:first-child { padding-left: 1.2em; }
.margin { color: ${QUIET_INK}; font-size: 0.85em; font-weight: 400; }
.crowded { font-size: 0.7rem; }
.roomy td { white-space: nowrap; }
.roomy .margin { display: inline-block; min-width: 3.5em; padding-left: 0.15em; text-align: left; }
tr > .spaced { padding-right: 3.85em; }
tr > .spaced:last-child { padding-right: 3.25em; }
.truth { color: ${TRUTH_INK}; font-style: italic; }
.number { display: inline-block; vertical-align: top; }
.number .truth { display: block; font-size: 0.88em; }
.notes { color: ${QUIET_INK}; font-size: 0.72rem; line-height: 1.45; }
code, pre { font: 0.72rem/1.45 Menlo, Consolas, 'Liberation Mono', monospace; overflow-wrap: anywhere; }
pre { padding: 12px 14px; background: #f6f6f9; white-space: pre-wrap; }
@media screen and (max-width: 860px) {
  main { margin: 0; padding: 24px 16px; }
  td { white-space: nowrap; }
}
@media screen and (max-width: 560px) {
  .picture > svg:not(:last-child) { display: none; }
  .picture > svg + svg { display: block; }
}
@page { margin: 20mm 18mm; @bottom-center { content: counter(page) ' / ' counter(pages); font: 8pt ${SANS}; } }
@media print {
  html { background: none; font-size: 11pt; print-color-adjust: exact; }
  main { max-width: none; margin: 0; padding: 0; box-shadow: none; }
  a { text-decoration: none; }
  h2, h3, figcaption, h3 + p, section > p, section > .warnings, tr:has(th[colspan]) { break-after: avoid; }
  article, figure:not(.long), tr, dl, li, .notes, section > p, section > .warnings, pre { break-inside: avoid; }
  figure .notes { break-before: avoid; }
  .wide { overflow: visible; }
  svg { max-height: 200mm; }
}
`;

/** `mark` is a text of ours, which heads each printed page. */
export const styleSheet = (mark = ''): Markup => ({
  source: `${RULES}@page { @top-center { content: '${mark}'; color: ${WARNING_INK}; font: bold 9pt ${SANS}; } }\n`,
});
