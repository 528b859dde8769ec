/**
 * The report as one HTML file. It has no script, and loads nothing. As in JSX, `markup` escapes
 * texts, joins lists, and writes nothing for false or undefined.
 */
import { distinctNotes, textsOf, type Note } from '@scs/protocol/core';
import { hasMarks, markConfusable, MARKS_EXPLAINED } from '@scs/client/sql';
import type { StudyResult } from '@scs/client/study';
import { marginCell, NOISE_AND_SAMPLING } from './cells.ts';
import { cellContent, exhibitElement } from './exhibit.ts';
import { chartOf, sentenceOf } from './findings.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { lossText, methodsOf } from './methods.ts';
import { budgetTable, repeatsTable } from './overview.ts';
import { REHEARSAL_MARK, type Picture, type ReportedStep, type Table } from './section.ts';
import { styleSheet } from './style.ts';
import { pictureElement } from './svg.ts';

const POLICY = "default-src 'none'; style-src 'unsafe-inline'";
const DAY = new Intl.DateTimeFormat('en-GB', { dateStyle: 'long', timeZone: 'UTC' });
const BLANK_LINE = /\n\s*\n/;

const BANNER = markup`<p class="banner"><b>${REHEARSAL_MARK}.</b> This report comes from local files, and shows
<span class="truth">the numbers without noise in green italics</span>. Guard it as you guard those files.</p>`;

const VERIFYING = markup`<p>Anybody can edit this file. <code>kubectl symphony verify -f FOLDER</code> compares it with
the proofs in its folder. That needs the analyst's keys, and no network.</p>`;

const warningList = (warnings: readonly Content[]): Content => {
  if (warnings.length === 0) return undefined;
  const items = warnings.map((one) => markup`<li>${one}</li>`);
  return markup`<ul class="warnings">${items}</ul>\n`;
};

const header = ({ title, purpose, rehearsal }: StudyResult, now: Date): Markup => {
  const paragraphs = purpose.split(BLANK_LINE).map((paragraph) => markup`<p class="purpose">${paragraph}</p>`);
  return markup`<header>${rehearsal && BANNER}
<p class="kicker">Study report, ${DAY.format(now)}</p>
<h1>${title}</h1>
${paragraphs}</header>`;
};

const facts = ({ vaults, steps, spent, rehearsal }: StudyResult): Markup => {
  const flow = steps.find((step) => step.kind === 'flow');
  const fact = (name: string, value: Content): Markup => markup`<div><dt>${name}</dt><dd>${value}</dd></div>`;
  const people = flow && fact('People in the cohort', cellContent(marginCell(flow.answer.included)));
  const loss = fact(rehearsal ? 'Privacy loss if a group ran it' : 'Total privacy loss', lossText(spent.privacyLoss));
  return markup`<dl>${fact('Sites', vaults.length)}${people}\n${loss}</dl>`;
};

/** Only the tables show a comparison's ratio, so the warning about it stands there. */
const warningsOfFindings = ({ findings, warnings }: ReportedStep): readonly Note[] =>
  findings ? warnings.filter(({ code }) => code !== 'no-ratio') : [];

const findingElement = (reported: ReportedStep): Content => {
  const { step, findings } = reported;
  if (!findings) return undefined;
  const isTrusted = step.kind !== 'fit' || step.answer.statistics.trusted;
  const sentences = isTrusted
    ? findings.items.map((item) => markup`<p>${sentenceOf(findings, item)}</p>`)
    : markup`<p>This step gave no result that can be trusted.</p>`;
  const chart = isTrusted ? chartOf(findings) : undefined;
  const picture = chart && pictureElement(chart.svg, chart.caption);
  const hasNotes = isTrusted && findings.notes.length > 0;
  const notes = hasNotes && markup`<p class="notes">${findings.notes.join(' ')}</p>`;
  return markup`<article id="finding-${step.name}"><h3><a href="#step-${step.name}">${step.title}</a></h3>
${sentences}
${warningList(textsOf(warningsOfFindings(reported)))}
${picture}
${notes}</article>\n`;
};

const READING = markup`<p class="notes">Brackets hold 95 % confidence intervals. ${NOISE_AND_SAMPLING} An inconclusive result does not
show that there is no effect. A regression is shown by its first variable. Nothing is adjusted for multiple comparisons.</p>`;

const stepSection = (reported: ReportedStep, exhibits: readonly Markup[]): Markup => {
  const { step, warnings, lead } = reported;
  const shownWithFinding = warningsOfFindings(reported);
  const linkToFinding = markup`<p class="mark"><a href="#finding-${step.name}">Its finding has a warning.</a></p>`;
  const otherWarnings = warningList(textsOf(distinctNotes(warnings, shownWithFinding)));
  const leadParagraph = lead && markup`<p>${lead}</p>`;
  const body = exhibits.length > 0 ? exhibits : markup`<p>This step gave no estimates.</p>`;
  return markup`<section id="step-${step.name}"><h3>${step.title}</h3>
${shownWithFinding.length > 0 && linkToFinding}
${otherWarnings}${leadParagraph}
${body}</section>\n`;
};

/** One section for each step. Tables and figures are each numbered through the whole report. */
const results = (study: StudyResult, steps: readonly ReportedStep[]): Markup[] => {
  const kindOf = (exhibit: Table | Picture): string => ('svg' in exhibit ? 'Figure' : 'Table');
  const byKind = Map.groupBy(
    steps.flatMap(({ exhibits }) => exhibits),
    kindOf,
  );
  const numbered = (exhibit: Table | Picture): Markup => {
    const kind = kindOf(exhibit);
    const number = byKind.get(kind)!.indexOf(exhibit) + 1;
    return exhibitElement(exhibit, study, `${kind} ${number}`);
  };
  return steps.map((reported) => stepSection(reported, reported.exhibits.map(numbered)));
};

/** A warning that all steps have concerns the whole study. */
const sharedWarnings = ([first, ...others]: readonly ReportedStep[]): Note[] => {
  if (!first || others.length === 0) return [];
  return first.warnings.filter((note) => others.every(({ warnings }) => distinctNotes([note], warnings).length === 0));
};

/**
 * Shows the SQL and the study's file. The file has prose too, so its confusable characters are
 * marked only if the SQL has such marks.
 */
const sources = ({ definitions, file }: StudyResult): Markup => {
  const isMarked = definitions.some(([, sql]) => hasMarks(sql));
  const statements = definitions.map(([name, sql]) => markup`<p class="notes">${name}</p><pre>${sql}</pre>\n`);
  // Tabs and line breaks stay as they are.
  const fileText = isMarked ? file.text.replaceAll(/[^\t\r\n]+/g, markConfusable) : file.text;
  return markup`<h3>The SQL that ran</h3>
${warningList(isMarked ? [MARKS_EXPLAINED] : [])}
${statements}
<h3>The study's file</h3>
<p class="notes">SHA-256 <code>${file.digest}</code></p>
<pre>${fileText}</pre>`;
};

export const reportPage = (study: StudyResult, reported: readonly ReportedStep[], now: Date): string => {
  const { title, rehearsal } = study;
  const general = [...study.warnings, ...sharedWarnings(reported)];
  const steps = reported.map((step) => ({ ...step, warnings: distinctNotes(step.warnings, general) }));
  const titlePrefix = rehearsal ? `${REHEARSAL_MARK}. ` : '';
  const hasFindings = steps.some((step) => step.findings);
  const findings = hasFindings && markup`<h2>Findings</h2>${steps.map(findingElement)}${READING}`;
  const warnings = general.length > 0 && markup`<h2>Warnings on all results</h2>${warningList(textsOf(general))}`;
  const methods = methodsOf(study, steps).map(({ heading, text }) => markup`<p><b>${heading}.</b> ${text}</p>\n`);
  return markup`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="content-security-policy" content="${POLICY}">
<title>${titlePrefix}${title}</title>
<style>${styleSheet(rehearsal && REHEARSAL_MARK)}</style></head>
<body><main>${header(study, now)}
${findings}
${warnings}
${rehearsal?.repeats && exhibitElement(repeatsTable(rehearsal.repeats), study)}
<h2>Results</h2>
${results(study, steps)}
<h2>Methods</h2>
${facts(study)}
${methods}
<h2>Appendix</h2>
${exhibitElement(budgetTable(study), study)}
${!rehearsal && VERIFYING}
${sources(study)}
</main></body></html>
`.source;
};
