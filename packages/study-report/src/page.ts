/** The report as one HTML file. It has no script, and loads nothing. */
import { distinctNotes, textsOf, type Note } from '@scs/protocol/core';
import { hasMarks, markConfusable, MARKS_EXPLAINED } from '@scs/client/sql';
import type { StudyResult } from '@scs/client/study';
import { EMPTY, marginCell, NOISE_AND_SAMPLING } from './cells.ts';
import { chartOf, sentenceOf } from './findings.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { lossText, methodsOf } from './methods.ts';
import { budgetTable, repeatsTable } from './overview.ts';
import { REHEARSAL_MARK, type Cell, type Picture, type ReportedStep, type Row, type Table } from './section.ts';
import { styleSheet } from './style.ts';
import { svgElement } from './svg.ts';

const POLICY = "default-src 'none'; style-src 'unsafe-inline'";
const DAY = new Intl.DateTimeFormat('en-GB', { dateStyle: 'long', timeZone: 'UTC' });
/** A longer table may break across pages. */
const UNBROKEN_ROWS = 14;
/** With more letters in a row's numbers, a printed table must wrap them. */
const ROOMY_LETTERS = 85;

const BANNER = markup`<p class="banner"><b>${REHEARSAL_MARK}.</b> This report comes from local files, and shows
<span class="truth">the numbers without noise in green italics</span>. Guard it as you guard those files.</p>`;

const VERIFYING = markup`<p>Anybody can edit this file. <code>kubectl symphony verify -f FOLDER</code> compares it with
the proofs in its folder. That needs the analyst's keys, and no network.</p>`;

const cellContent = ({ text, margin, truth }: Cell): Content => [
  truth ? markup`<span class="number">${text} <span class="truth">${truth}</span></span>` : text,
  margin && markup` <span class="margin">${margin}</span>`,
];

const unbroken = (text: string): string => text.replace('95 % CI', '95\u00A0%\u00A0CI');

const tableElement = ({ headings: [first, ...headings], rows }: Table): Markup => {
  const lengths = headings.map((_, i) =>
    Math.max(0, ...rows.map(({ cells: { [i]: cell = EMPTY } }) => cell.text.length + (cell.margin?.length ?? 0))),
  );
  const isCrowded = lengths.reduce((sum, length) => sum + length + 3, 0) > ROOMY_LETTERS;
  const hasMargins = headings.map((_, i) => !isCrowded && rows.some(({ cells }) => cells[i]?.margin));
  // A text without a margin ends where its column's numbers do.
  const spacing = (i: number, cell?: Cell): Content => hasMargins[i] && !cell?.margin && markup` class="spaced"`;
  const rowElement = ({ label, isIndented, cells }: Row): Markup => {
    if (cells.length === 0) return markup`<tr><th colspan="${headings.length + 1}"><b>${label}</b></th></tr>\n`;
    const data = headings.map((_, i) => markup`<td${spacing(i, cells[i])}>${cellContent(cells[i] ?? EMPTY)}</td>`);
    return markup`<tr${isIndented && markup` class="indented"`}><th scope="row">${unbroken(label)}</th>${data}</tr>\n`;
  };
  const heads = headings.map((heading, i) => markup`<th scope="col"${spacing(i)}>${unbroken(heading)}</th>`);
  return markup`<table class="${isCrowded ? 'crowded' : 'roomy'}"><thead><tr><th scope="col">${first}</th>${heads}</tr></thead>
<tbody>${rows.map(rowElement)}</tbody></table>`;
};

/** Without a title, a table or a figure gets no number. */
const exhibitElement = (exhibit: Table | Picture, { rehearsal }: StudyResult, title?: string): Markup => {
  const isLong = 'rows' in exhibit && exhibit.rows.length > UNBROKEN_ROWS;
  const mark = rehearsal && markup`<span class="mark">${REHEARSAL_MARK}</span> `;
  const caption = title ? markup`<b>${title}.</b> ${exhibit.caption}` : markup`<b>${exhibit.caption}</b>`;
  return markup`<figure${isLong && markup` class="long"`}><figcaption>${mark}${caption}</figcaption>
<div class="wide" tabindex="0">${'svg' in exhibit ? svgElement(exhibit.svg, exhibit.caption) : tableElement(exhibit)}</div>
<p class="notes">${exhibit.notes.join(' ')}</p></figure>\n`;
};

const warningList = (warnings: readonly Content[]): Content =>
  warnings.length > 0 && markup`<ul class="warnings">${warnings.map((one) => markup`<li>${one}</li>`)}</ul>\n`;

const header = ({ title, purpose, rehearsal }: StudyResult, now: Date): Markup => markup`<header>${rehearsal && BANNER}
<p class="kicker">Study report, ${DAY.format(now)}</p>
<h1>${title}</h1>
${purpose.split(/\n\s*\n/).map((paragraph) => markup`<p class="purpose">${paragraph}</p>`)}</header>`;

const facts = ({ vaults, steps, spent, rehearsal }: StudyResult): Markup => {
  const flow = steps.find((step) => step.kind === 'flow');
  const fact = (name: string, value: Content): Markup => markup`<div><dt>${name}</dt><dd>${value}</dd></div>`;
  return markup`<dl>${fact('Sites', vaults.length)}${flow && fact('People in the cohort', cellContent(marginCell(flow.answer.included)))}
${fact(rehearsal ? 'Privacy loss if a group ran it' : 'Total privacy loss', lossText(spent.privacyLoss))}</dl>`;
};

/** Only the tables show a comparison's ratio, so the warning about it stands there. */
const warningsOfFindings = ({ findings, warnings }: ReportedStep): readonly Note[] =>
  findings ? warnings.filter(({ code }) => code !== 'no-ratio') : [];

const findingElement = (reported: ReportedStep): Content => {
  const { step, findings } = reported;
  if (!findings) return undefined;
  const isTrusted = step.kind !== 'fit' || step.answer.statistics.trusted;
  const chart = isTrusted && chartOf(findings);
  return markup`<article id="finding-${step.name}"><h3><a href="#step-${step.name}">${step.title}</a></h3>
${isTrusted ? findings.items.map((item) => markup`<p>${sentenceOf(findings, item)}</p>`) : markup`<p>This step gave no result that can be trusted.</p>`}
${warningList(textsOf(warningsOfFindings(reported)))}
${chart && markup`<div class="wide" tabindex="0">${svgElement(chart.svg, chart.caption)}</div>`}
${isTrusted && findings.notes.length > 0 && markup`<p class="notes">${findings.notes.join(' ')}</p>`}</article>\n`;
};

const READING = markup`<p class="notes">Brackets hold 95 % confidence intervals. ${NOISE_AND_SAMPLING} An inconclusive result does not
show that there is no effect. A regression is shown by its first variable. Nothing is adjusted for multiple comparisons.</p>`;

const results = (study: StudyResult, steps: readonly ReportedStep[]): Markup[] => {
  const kindOf = (exhibit: Table | Picture): string => ('svg' in exhibit ? 'Figure' : 'Table');
  const byKind = Map.groupBy(
    steps.flatMap(({ exhibits }) => exhibits),
    kindOf,
  );
  const numbered = (exhibit: Table | Picture): Markup =>
    exhibitElement(exhibit, study, `${kindOf(exhibit)} ${byKind.get(kindOf(exhibit))!.indexOf(exhibit) + 1}`);
  return steps.map((reported) => {
    const { step, warnings, lead, exhibits } = reported;
    const shownWithFinding = warningsOfFindings(reported);
    return markup`<section id="step-${step.name}"><h3>${step.title}</h3>
${shownWithFinding.length > 0 && markup`<p class="mark"><a href="#finding-${step.name}">Its finding has a warning.</a></p>`}
${warningList(textsOf(distinctNotes(warnings, shownWithFinding)))}${lead && markup`<p>${lead}</p>`}
${exhibits.length > 0 ? exhibits.map(numbered) : markup`<p>This step gave no estimates.</p>`}</section>\n`;
  });
};

/** A warning that all steps have concerns the whole study. */
const sharedWarnings = ([first, ...others]: readonly ReportedStep[]): Note[] => {
  if (!first || others.length === 0) return [];
  return first.warnings.filter((note) => others.every(({ warnings }) => distinctNotes([note], warnings).length === 0));
};

/**
 * Shows the SQL and the study's file. The file has prose too, so it is marked only if its SQL gives
 * a reason.
 */
const sources = ({ definitions, file }: StudyResult): Markup => {
  const isMarked = definitions.some(([, sql]) => hasMarks(sql));
  return markup`<h3>The SQL that ran</h3>
${warningList(isMarked ? [MARKS_EXPLAINED] : [])}
${definitions.map(([name, sql]) => markup`<p class="notes">${name}</p><pre>${sql}</pre>\n`)}
<h3>The study's file</h3>
<p class="notes">SHA-256 <code>${file.digest}</code></p>
<pre>${isMarked ? file.text.replaceAll(/[^\t\r\n]+/g, markConfusable) : file.text}</pre>`;
};

export const reportPage = (study: StudyResult, reported: readonly ReportedStep[], now: Date): string => {
  const { title, rehearsal } = study;
  const general = [...study.warnings, ...sharedWarnings(reported)];
  const steps = reported.map((step) => ({ ...step, warnings: distinctNotes(step.warnings, general) }));
  return markup`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="content-security-policy" content="${POLICY}">
<title>${rehearsal && `${REHEARSAL_MARK}. `}${title}</title>
<style>${styleSheet(rehearsal && REHEARSAL_MARK)}</style></head>
<body><main>${header(study, now)}
${steps.some(({ findings }) => findings) && markup`<h2>Findings</h2>${steps.map(findingElement)}${READING}`}
${general.length > 0 && markup`<h2>Warnings on all results</h2>${warningList(textsOf(general))}`}
${rehearsal?.repeats && exhibitElement(repeatsTable(rehearsal.repeats), study)}
<h2>Results</h2>
${results(study, steps)}
<h2>Methods</h2>
${facts(study)}
${methodsOf(study, steps).map(([heading, text]) => markup`<p><b>${heading}.</b> ${text}</p>\n`)}
<h2>Appendix</h2>
${exhibitElement(budgetTable(study), study)}
${!rehearsal && VERIFYING}
${sources(study)}
</main></body></html>
`.source;
};
