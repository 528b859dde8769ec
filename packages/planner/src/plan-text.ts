/**
 * Writes a Task's plan for people. The plan is what runs, and the masters never read the SQL text beside it. So
 * everybody but the submitter is shown this in the text's place (docs/design/governance.md, "Owners see the plan").
 */
import {
  cellCount,
  decodeSignedPlan,
  givesRows,
  isJoin,
  PlanError,
  tablesIn,
  type Aggregate,
  type Constant,
  type Contribution,
  type Dimension,
  type Expression,
  type JoinerRelation,
  type Relation,
  type SignedPlan,
  type Statement,
  type Sum,
  type WindowFunction,
} from '@scs/protocol/sql';
import { asCodePoints, markQuoted } from './marks.ts';

const PLAIN_NAME = /^[a-z_][a-z\d_.]*$/;
const NUMBER_OR_DATE = /^-?\d[\d.-]*$/;

/** The submitter chooses names and texts, so none may steer a terminal or pass for another. */
const quoted = (text: string, quote: string): string => {
  const escaped = markQuoted(text.replaceAll('\\', asCodePoints));
  return `${quote}${escaped.replaceAll(quote, quote + quote)}${quote}`;
};
const nameText = (name: string): string => (PLAIN_NAME.test(name) ? name : quoted(name, '"'));
const namesText = (names: readonly string[]): string => names.map(nameText).join(', ');
const constantText = (value: Constant): string => {
  if (typeof value !== 'string') return value === null ? 'NULL' : String(value);
  return NUMBER_OR_DATE.test(value) ? value : quoted(value, "'");
};
const constantsText = (values: readonly Constant[]): string => values.map(constantText).join(', ');

export const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

export const expressionText = (expression: Expression): string => {
  if (expression.op === 'column') return nameText(expression.name);
  if (expression.op === 'constant') return constantText(expression.value);
  if ('args' in expression) return `${expression.op}(${expression.args.map(expressionText).join(', ')})`;
  const value = expressionText(expression.value);
  if (expression.op === 'in') return `${value} in (${constantsText(expression.list)})`;
  if (expression.op === 'dateTrunc') return `dateTrunc(${expression.period}, ${value})`;
  if (expression.op === 'datePart') return `datePart(${expression.part}, ${value})`;
  return `lookup(${value}, from (${constantsText(expression.from)}) to (${constantsText(expression.to)}))`;
};

const whereText = (filter: Expression | undefined): string => (filter ? ` where ${expressionText(filter)}` : '');

const furtherArgumentsText = (of: Aggregate | Contribution): string => {
  if (of.fn === 'histogram') return `, edges (${constantsText(of.edges)})`;
  if (of.fn === 'sketch') return `, ${of.buckets} buckets`;
  if (of.fn === 'spelling') return `, ${of.fingerprints.length} fingerprints`;
  return '';
};

export const aggregateText = (of: Aggregate | Contribution): string => {
  const value = 'value' in of && of.value ? expressionText(of.value) : '';
  return `${of.fn}(${value}${furtherArgumentsText(of)})${whereText(of.filter)}`;
};

type WithoutInputs<Of> = Of extends unknown ? Omit<Of, 'input' | 'left' | 'right'> : never;
type Operator = WithoutInputs<Relation | JoinerRelation>;

const directionText = ({ descending, nullsFirst }: Record<'descending' | 'nullsFirst', boolean>): string =>
  `${descending ? ' descending' : ''}${nullsFirst ? ' nulls first' : ''}`;

const pairText = ({ kind, on, order, matched }: Extract<Operator, { op: 'pair' }>): string => {
  const keys = order.map((key) => nameText(key.column) + directionText(key));
  const parts = [`pair ${kind} on ${expressionText(on)}`];
  if (keys.length > 0) parts.push(`order (${keys.join(', ')})`);
  parts.push(`${nameText(matched)} = matched`);
  return parts.join(', ');
};

const frameText = ({ start, end, peers }: WindowFunction['frame']): string =>
  `${peers ? 'peers' : 'rows'} ${start ?? 'first'} to ${end ?? 'last'}`;

const windowFunctionText = ({ name, fn, value, filter, frame }: WindowFunction): string => {
  const argument = value ? expressionText(value) : '';
  const ofFrame = value || fn === 'count' ? ` of ${frameText(frame)}` : '';
  return `${nameText(name)} = ${fn}(${argument})${ofFrame}${whereText(filter)}`;
};

const windowText = ({ partition, order, functions }: Extract<Operator, { op: 'window' }>): string => {
  const keys = order.map((key) => expressionText(key.value) + directionText(key));
  const calls = functions.map(windowFunctionText);
  const by = ['person', ...partition.map(expressionText)].join(', ');
  return `window by (${by}) order (${keys.join(', ')}) ${calls.join(', ')}`.trimEnd();
};

const productText = ({ on, limit, paired }: Extract<Operator, { op: 'product' }>): string => {
  const equalities = on.map(({ left, right }) => `${nameText(left)} = ${nameText(right)}`);
  const parts = [`product on (${['person', ...equalities].join(', ')})`];
  if (limit !== undefined) parts.push(`limit ${limit}`);
  if (paired !== undefined) parts.push(`and each row alone, ${nameText(paired)} = paired`);
  return parts.join(', ');
};

const projectText = ({ columns }: Extract<Operator, { op: 'project' }>): string => {
  const texts = columns.map((column) => {
    const name = nameText(column.name);
    const value = expressionText(column.value);
    return value === name ? name : `${name} = ${value}`;
  });
  return `project ${texts.join(', ')}`;
};

const carriedText = ({ carry, side, vault, clipped }: Extract<Operator, { op: 'carried' }>): string => {
  const parts = [`partial aggregate ${carry} of side ${side}`];
  if (vault !== undefined) parts.push(`${nameText(vault)} = its Vault`);
  if (clipped !== undefined) parts.push(`${nameText(clipped)} = groups were left out`);
  return parts.join(', ');
};

export const operatorText = (operator: Operator): string => {
  switch (operator.op) {
    case 'scan': {
      const ofTable = operator.table === undefined ? '' : ` of ${nameText(operator.table)}:`;
      return `scan${ofTable} ${namesText(operator.columns)}`.trimEnd();
    }
    case 'filter':
      return `filter ${expressionText(operator.where)}`;
    case 'project':
      return projectText(operator);
    case 'aggregate': {
      const aggregates = operator.aggregates.map((one) => `${nameText(one.name)} = ${aggregateText(one)}`);
      return `aggregate by (${namesText(['person', ...operator.keys])}) ${aggregates.join(', ')}`.trimEnd();
    }
    case 'join': {
      const on = operator.on.map(
        ({ left, right, orNull }) => `${nameText(left)} ${orNull ? 'same as' : '='} ${nameText(right)}`,
      );
      return `left join on (${['person', ...on].join(', ')}), ${nameText(operator.matched)} = matched`;
    }
    case 'window':
      return windowText(operator);
    case 'product':
      return productText(operator);
    case 'pair':
      return pairText(operator);
    case 'union':
      return `union of (${namesText(operator.columns)})`;
    case 'anybody':
      return 'one row for each person';
    case 'carried':
      return carriedText(operator);
  }
};

const relationLines = (relations: readonly (Relation | JoinerRelation)[]): string[] =>
  relations.map((relation, i) => {
    if ('left' in relation) return `#${i} of #${relation.left} and #${relation.right}: ${operatorText(relation)}`;
    if ('input' in relation) return `#${i} of #${relation.input}: ${operatorText(relation)}`;
    return `#${i} ${operatorText(relation)}`;
  });

const MAX_LISTED_CELLS = 24;
export const cellLines = (dimensions: readonly Dimension[]): string[] =>
  dimensions.map(({ value, cells }) => {
    const more = cells.length > MAX_LISTED_CELLS ? ` and ${cells.length - MAX_LISTED_CELLS} more` : '';
    return `cells ${expressionText(value)}: ${constantsText(cells.slice(0, MAX_LISTED_CELLS))}${more}`;
  });

const sumLine = ({ of, length, weight, limitedBy, sharedBound }: Sum): string =>
  [
    `${aggregateText(of)}, bound ${constantText(length)}, weight ${weight}`,
    ...(limitedBy === undefined ? [] : [`limited by sum ${limitedBy}`]),
    ...(sharedBound === undefined ? [] : [`shared bound ${sharedBound}`]),
  ].join(', ');

const releasedLines = (statement: Statement): string[] => {
  if (statement.kind === 'lengths')
    return statement.histograms.map(({ of, weight }) => `people by the norm of ${aggregateText(of)}, weight ${weight}`);
  const { sums, scaledDown, losses = [], clipped } = statement;
  return [
    ...sums.map(sumLine),
    ...scaledDown.map((one) => `people scaled down in sums (${one.sums.join(', ')}), weight ${one.weight}`),
    ...losses.map(({ sum, weight }) => `loss by clipping in each cell of sum ${sum}, weight ${weight}`),
    ...(clipped ? [`people in #${clipped.input}, weight ${clipped.weight}`] : []),
  ];
};

const statementLines = (statement: Statement): string[] => [
  `${statement.kind} of #${statement.input}`,
  ...indented([...cellLines(statement.dimensions), ...releasedLines(statement)]),
];

export const planLines = (plan: SignedPlan): string[] => {
  if (givesRows(plan)) {
    const { input, columns } = plan.rows;
    return [
      ...relationLines(plan.relations),
      `a row for each person of #${input}`,
      ...indented(columns.map(expressionText)),
    ];
  }
  const mainLines = [...relationLines(plan.relations), ...plan.statements.flatMap(statementLines)];
  if (!isJoin(plan)) return mainLines;
  const sides = plan.sides.flatMap(({ domain, relations, carries }, side) => [
    `side ${side}, in the slices of ${nameText(domain)}`,
    ...indented(relationLines(relations)),
    ...indented(carries.map(({ input, limit }, i) => `partial aggregate ${i}: #${input}, limit ${limit}`)),
  ]);
  return [...sides, 'in the joiner', ...indented(mainLines)];
};

/** Each table with the columns that the plan scans, as in "retail.purchase (age_group, spend)". */
const tableTexts = (plan: SignedPlan): string[] => {
  const parts = isJoin(plan) ? plan.sides : [plan];
  return parts.flatMap((part) =>
    tablesIn(part).map((table) => {
      const scans = part.relations
        .filter((one) => one.op === 'scan')
        .filter((one) => (one.table ?? part.domain) === table);
      const read = new Set(scans.flatMap(({ columns }) => columns));
      return read.size > 0 ? `${nameText(table)} (${namesText([...read])})` : nameText(table);
    }),
  );
};

const summaryOf = (plan: SignedPlan): string => {
  const tables = tableTexts(plan).join(' and ');
  if (givesRows(plan)) return `a row for each person from ${tables}`;
  const cells = plan.statements.reduce((total, statement) => total + cellCount(statement), 0);
  const what = isJoin(plan) ? `join by ${nameText(plan.identifier)} of` : 'report on';
  const cellsText = cells === 1 ? 'one cell' : `${cells.toLocaleString('en-US')} cells`;
  return `${what} ${tables}, in ${cellsText}`;
};

export interface PlanDescription {
  /** For example "report on retail.purchase (age_group, spend), in 3 cells". */
  readonly summary: string;
  readonly lines: readonly string[];
}

/** `sqlPlan` is that of any Task, also of one that the masters refuse. */
export const describePlan = (sqlPlan: string): PlanDescription => {
  try {
    const plan = decodeSignedPlan(sqlPlan);
    return { summary: summaryOf(plan), lines: planLines(plan) };
  } catch (error) {
    if (error instanceof PlanError) return { summary: 'report whose plan is not valid', lines: [] };
    throw error;
  }
};
