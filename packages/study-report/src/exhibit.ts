/** A table or a picture as an HTML figure, with its caption and its notes. */
import type { StudyResult } from '@scs/client/study';
import { EMPTY } from './cells.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { REHEARSAL_MARK, type Cell, type Picture, type Row, type Table } from './section.ts';
import { pictureElement } from './svg.ts';

/** A longer table may break across pages. */
const UNBROKEN_ROWS = 14;
/** With more letters in a row's numbers, a printed table must wrap them. */
const ROOMY_LETTERS = 85;
/** The space around a column counts as so many letters. */
const PADDING_LETTERS = 3;

export const cellContent = ({ text, margin, truth }: Cell): Content => [
  truth ? markup`<span class="number">${text} <span class="truth">${truth}</span></span>` : text,
  margin && markup` <span class="margin">${margin}</span>`,
];

const unbroken = (text: string): string => text.replace('95 % CI', '95\u00A0%\u00A0CI');

const lettersIn = ({ text, margin = '' }: Cell): number => text.length + margin.length;

/** The width of the table's numbers in letters, if none is wrapped. */
const widthInLetters = (rows: readonly Row[], columns: number): number => {
  let letters = 0;
  for (let column = 0; column < columns; column++) {
    const widest = Math.max(0, ...rows.map(({ cells }) => lettersIn(cells[column] ?? EMPTY)));
    letters += widest + PADDING_LETTERS;
  }
  return letters;
};

/** Pads a cell that has no margin such as "±12", so that it lines up with numbers that have one. */
const SPACED = markup` class="spaced"`;

/** A row without cells is a heading across the table. `hasMargins` has one item for each column. */
const rowElement = ({ label, isIndented, cells }: Row, hasMargins: readonly boolean[]): Markup => {
  if (cells.length === 0) return markup`<tr><th colspan="${hasMargins.length + 1}"><b>${label}</b></th></tr>\n`;
  const data = hasMargins.map((columnHasMargins, i) => {
    const cell = cells[i] ?? EMPTY;
    const spacing = columnHasMargins && !cell.margin ? SPACED : '';
    return markup`<td${spacing}>${cellContent(cell)}</td>`;
  });
  const indentation = isIndented ? markup` class="indented"` : '';
  return markup`<tr${indentation}><th scope="row">${unbroken(label)}</th>${data}</tr>\n`;
};

const tableElement = ({ headings: [first, ...headings], rows }: Table): Markup => {
  const isCrowded = widthInLetters(rows, headings.length) > ROOMY_LETTERS;
  const hasMargins = headings.map((_, i) => !isCrowded && rows.some(({ cells }) => cells[i]?.margin));
  const heads = headings.map(
    (heading, i) => markup`<th scope="col"${hasMargins[i] ? SPACED : ''}>${unbroken(heading)}</th>`,
  );
  return markup`<table class="${isCrowded ? 'crowded' : 'roomy'}"><thead><tr><th scope="col">${first}</th>${heads}</tr></thead>
<tbody>${rows.map((row) => rowElement(row, hasMargins))}</tbody></table>`;
};

/** Without a title, a table or a figure gets no number. */
export const exhibitElement = (exhibit: Table | Picture, { rehearsal }: StudyResult, title?: string): Markup => {
  const isLong = 'rows' in exhibit && exhibit.rows.length > UNBROKEN_ROWS;
  const attributes = isLong ? markup` class="long"` : '';
  const mark = rehearsal ? markup`<span class="mark">${REHEARSAL_MARK}</span> ` : '';
  const caption = title ? markup`<b>${title}.</b> ${exhibit.caption}` : markup`<b>${exhibit.caption}</b>`;
  const body =
    'svg' in exhibit
      ? pictureElement(exhibit.svg, exhibit.caption)
      : markup`<div class="wide" tabindex="0">${tableElement(exhibit)}</div>`;
  return markup`<figure${attributes}><figcaption>${mark}${caption}</figcaption>
${body}
<p class="notes">${exhibit.notes.join(' ')}</p></figure>\n`;
};
