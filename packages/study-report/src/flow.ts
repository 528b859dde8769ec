/** The cohort's flow chart: those who remain run down the left, and the excluded branch off. */
import type { Estimate } from '@scs/client';
import type { Flow } from '@scs/client/study';
import { marginText, numberText } from './cells.ts';
import { dataOf, longCsv, type Datum } from './csv.ts';
import { markup, type Markup } from './markup.ts';
import type { Section } from './section.ts';
import { ACCENT, QUIET_INK, TINT, TRUTH_INK } from './style.ts';
import { inBothWidths, LINE_PX, textLines, WIDTH, wrapped, type Svg, type TextLine } from './svg.ts';

interface Column {
  readonly middle: number;
  readonly width: number;
}
type Columns = Readonly<Record<'main' | 'side', Column>>;
const WIDE: Columns = { main: { middle: 180, width: 340 }, side: { middle: 550, width: 320 } };
const NARROW: Columns = { main: { middle: 84, width: 166 }, side: { middle: 258, width: 162 } };
const GAP_PX = 38;

const heightOf = (lines: readonly TextLine[]): number => LINE_PX * lines.length + 16;

const box = (lines: readonly TextLine[], { middle, width }: Column, top: number, isCohort = false): Markup =>
  markup`<rect x="${middle - width / 2}" y="${top}" width="${width}" height="${heightOf(lines)}" rx="4"
fill="${isCohort ? TINT : 'white'}" stroke="${isCohort ? ACCENT : QUIET_INK}"/>${textLines(lines, middle, top + 8)}`;

/** One arrow leads down from `top` to the next box, and one to the side. */
const arrows = ({ main, side }: Columns, top: number, gap: number): Markup => {
  const edge = side.middle - side.width / 2;
  const branch = top + gap / 2;
  return markup`<path d="M${main.middle},${top}v${gap}M${main.middle},${branch}H${edge}" stroke="${QUIET_INK}"/>
<path d="M${main.middle},${top + gap}l-4,-8h8zM${edge},${branch}l-8,-4v8z" fill="${QUIET_INK}"/>`;
};

const flowChart = (flow: Flow, truth: Flow | undefined, columns: Columns): Svg => {
  const { main, side } = columns;
  const linesOf = (label: string, pick: (from: Flow) => Estimate | null | undefined): TextLine[] => {
    const count = pick(flow);
    const exact = truth && pick(truth);
    return [
      ...wrapped(label, side.width - 16).map((text) => ({ text })),
      { text: count ? `n = ${numberText(count.value)} ${marginText(count)}` : 'too few to show', isBold: true },
      ...(exact ? [{ text: `${numberText(exact.value)} without noise`, ink: TRUTH_INK }] : []),
    ];
  };
  const first = linesOf('Assessed for eligibility', ({ assessed }) => assessed);
  const content = [box(first, main, 1, flow.stages.length === 0)];
  let bottom = 1 + heightOf(first);
  for (const [i, { label }] of flow.stages.entries()) {
    const isLast = i === flow.stages.length - 1;
    const excluded = linesOf(`Excluded: not “${label}”`, ({ stages }) => stages[i]?.excluded);
    const remaining = linesOf(isLast ? `${label}\n(the study's cohort)` : label, ({ stages }) => stages[i]?.remaining);
    // A box at the side must not reach the next one.
    const gap = Math.max(GAP_PX, heightOf(excluded) - 2 * LINE_PX);
    content.push(
      arrows(columns, bottom, gap),
      box(excluded, side, bottom + (gap - heightOf(excluded)) / 2),
      box(remaining, main, bottom + gap, isLast),
    );
    bottom += gap + heightOf(remaining);
  }
  return { height: bottom + 1, content };
};

const flowData = ({ assessed, stages, included }: Flow): Datum[] => [
  ...dataOf({}, { assessed }),
  ...stages.flatMap(({ label, excluded, remaining }) => dataOf({ variable: label }, { excluded, remaining })),
  ...dataOf({}, { included }),
];

export const flowSection = (flow: Flow, truth: Flow | undefined): Section => {
  const notes = [
    'Each criterion applies to the people who met all earlier ones, and also excludes those for whom it is unknown. Counts are rounded, and so may not add up.',
    '± is the 95 % margin of the noise, and allows for any count that is not shown.',
    `A noised count below ${flow.threshold} is not shown.`,
  ];
  const svg = inBothWidths((width) => flowChart(flow, truth, width === WIDTH ? WIDE : NARROW));
  return {
    exhibits: [{ caption: 'Selection of the cohort', svg, notes }],
    methods: flow.methods,
    csv: longCsv(flowData, flow, truth),
  };
};
