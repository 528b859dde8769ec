/**
 * Writes a Task's plan for people. The plan is what runs, and the masters never read the SQL text
 * beside it. So everybody but the submitter is shown this in the text's place (ADR 0105).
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
} from '@scs/protocol/sql';
import { asCodePoints, markQuoted } from './marks.ts';

/** The submitter chooses names and texts, so none may steer a terminal or pass for another. */
const quoted = (text: string, quote: string): string => {
  const escaped = markQuoted(text.replaceAll('\\', asCodePoints));
  return `${quote}${escaped.replaceAll(quote, quote + quote)}${quote}`;
};
const nameText = (name: string): string => (/^[a-z_][a-z\d_.]*$/.test(name) ? name : quoted(name, '"'));
const namesText = (names: readonly string[]): string => names.map(nameText).join(', ');
const constantText = (value: Constant): string => {
  if (typeof value !== 'string') return value === null ? 'NULL' : String(value);
  return /^-?\d[\d.-]*$/.test(value) ? value : quoted(value, "'");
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

export const aggregateText = (of: Aggregate | Contribution): string => {
  const value = 'value' in of && of.value ? expressionText(of.value) : '';
  const edges = of.fn === 'histogram' ? `, edges (${constantsText(of.edges)})` : '';
  const bits =
    of.fn === 'sketch'
      ? `, ${of.buckets} buckets`
      : of.fn === 'spelling'
        ? `, ${of.fingerprints.length} fingerprints`
        : '';
  return `${of.fn}(${value}${edges}${bits})${of.filter ? ` where ${expressionText(of.filter)}` : ''}`;
};

type WithoutInputs<Of> = Of extends unknown ? Omit<Of, 'input' | 'left' | 'right'> : never;
type Operator = WithoutInputs<Relation | JoinerRelation>;

const directionText = ({ descending, nullsFirst }: Record<'descending' | 'nullsFirst', boolean>): string =>
  `${descending ? ' descending' : ''}${nullsFirst ? ' nulls first' : ''}`;

const pairText = ({ kind, on, order, matched }: Extract<Operator, { op: 'pair' }>): string => {
  const keys = order.map((key) => nameText(key.column) + directionText(key));
  return [
    `pair ${kind} on ${expressionText(on)}`,
    ...(keys.length > 0 ? [`order (${keys.join(', ')})`] : []),
    `${nameText(matched)} = matched`,
  ].join(', ');
};

const windowText = ({ partition, order, functions }: Extract<Operator, { op: 'window' }>): string => {
  const keys = order.map((key) => expressionText(key.value) + directionText(key));
  const calls = functions.map(({ name, fn, value, filter, frame: { start, end, peers } }) => {
    const rows = `${peers ? 'peers' : 'rows'} ${start ?? 'first'} to ${end ?? 'last'}`;
    const call = `${fn}(${value ? expressionText(value) : ''})${value || fn === 'count' ? ` of ${rows}` : ''}`;
    return `${nameText(name)} = ${call}${filter ? ` where ${expressionText(filter)}` : ''}`;
  });
  const by = ['person', ...partition.map(expressionText)].join(', ');
  return `window by (${by}) order (${keys.join(', ')}) ${calls.join(', ')}`.trimEnd();
};

const productText = ({ on, limit, paired }: Extract<Operator, { op: 'product' }>): string =>
  [
    `product on (${['person', ...on.map(({ left, right }) => `${nameText(left)} = ${nameText(right)}`)].join(', ')})`,
    ...(limit === undefined ? [] : [`limit ${limit}`]),
    ...(paired === undefined ? [] : [`and each row alone, ${nameText(paired)} = paired`]),
  ].join(', ');

export const operatorText = (operator: Operator): string => {
  switch (operator.op) {
    case 'scan':
      return `scan${operator.table === undefined ? '' : ` of ${nameText(operator.table)}:`} ${namesText(operator.columns)}`.trimEnd();
    case 'filter':
      return `filter ${expressionText(operator.where)}`;
    case 'project': {
      const columns = operator.columns.map(({ name, value }) => [nameText(name), expressionText(value)]);
      return `project ${columns.map(([name, text]) => (text === name ? name : `${name} = ${text}`)).join(', ')}`;
    }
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
    case 'anybody':
      return 'one row for each person';
    case 'carried': {
      const { carry, side, vault, clipped } = operator;
      return [
        `partial aggregate ${carry} of side ${side}`,
        ...(vault === undefined ? [] : [`${nameText(vault)} = its Vault`]),
        ...(clipped === undefined ? [] : [`${nameText(clipped)} = groups were left out`]),
      ].join(', ');
    }
  }
};

const relationLines = (relations: readonly (Relation | JoinerRelation)[]): string[] =>
  relations.map((relation, i) => {
    if ('left' in relation) return `#${i} of #${relation.left} and #${relation.right}: ${operatorText(relation)}`;
    return `#${i}${'input' in relation ? ` of #${relation.input}:` : ''} ${operatorText(relation)}`;
  });

const MAX_LISTED_CELLS = 24;
export const cellLines = (dimensions: readonly Dimension[]): string[] =>
  dimensions.map(({ value, cells }) => {
    const more = cells.length > MAX_LISTED_CELLS ? ` and ${cells.length - MAX_LISTED_CELLS} more` : '';
    return `cells ${expressionText(value)}: ${constantsText(cells.slice(0, MAX_LISTED_CELLS))}${more}`;
  });

const releasedLines = (statement: Statement): string[] => {
  if (statement.kind === 'lengths')
    return statement.histograms.map(({ of, weight }) => `people by the norm of ${aggregateText(of)}, weight ${weight}`);
  const { sums, scaledDown, losses = [], clipped } = statement;
  return [
    ...sums.map(({ of, length, weight }) => `${aggregateText(of)}, bound ${constantText(length)}, weight ${weight}`),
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

const summaryOf = (plan: SignedPlan): string => {
  const tables = (isJoin(plan) ? plan.sides : [plan]).flatMap((part) =>
    tablesIn(part).map((table) => {
      const scans = part.relations
        .filter((one) => one.op === 'scan')
        .filter((one) => (one.table ?? part.domain) === table);
      const read = new Set(scans.flatMap(({ columns }) => columns));
      return `${nameText(table)}${read.size > 0 ? ` (${namesText([...read])})` : ''}`;
    }),
  );
  if (givesRows(plan)) return `a row for each person from ${tables.join(' and ')}`;
  const cells = plan.statements.reduce((total, statement) => total + cellCount(statement), 0);
  const what = isJoin(plan) ? `join by ${nameText(plan.identifier)} of` : 'report on';
  return `${what} ${tables.join(' and ')}, in ${cells === 1 ? 'one cell' : `${cells.toLocaleString('en-US')} cells`}`;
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
