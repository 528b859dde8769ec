/** For tests: writes the planner's intermediate forms as docs/internals/planner.md shows them. */
import {
  isJoin,
  type Aggregate,
  type Constant,
  type Contribution,
  type Expression,
  type JoinerRelation,
  type Relation,
  type ReportPlan,
  type Statement,
} from '@scs/protocol/sql';
import type { RelationTree } from '../planner/algebra/relation.ts';
import type { Binding } from '../planner/bind/scope.ts';
import type { Grouping } from '../planner/model.ts';

const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);
const constantText = (value: Constant): string => (value === null ? 'NULL' : String(value));

const expressionText = (expression: Expression): string => {
  if (expression.op === 'column') return expression.name;
  if (expression.op === 'constant') return constantText(expression.value);
  if (expression.op === 'in') return `${expressionText(expression.value)} in (${expression.list.join(', ')})`;
  if ('args' in expression) return `${expression.op}(${expression.args.map(expressionText).join(', ')})`;
  throw new Error(`No example has used ${expression.op} so far. Give it a text here.`);
};

const aggregateText = (of: Aggregate | Contribution): string => {
  const value = 'value' in of && of.value ? expressionText(of.value) : '';
  return `${of.fn}(${value})${of.filter ? ` where ${expressionText(of.filter)}` : ''}`;
};

const operatorText = (operator: RelationTree['operator']): string => {
  if (operator.op === 'scan') return `scan ${operator.columns.join(', ')}`.trimEnd();
  if (operator.op === 'filter') return `filter ${expressionText(operator.where)}`;
  if (operator.op === 'pair') return `pair ${operator.kind} on ${expressionText(operator.on)}`;
  if (operator.op === 'project') {
    const columns = operator.columns.map(({ name, value }) => {
      const text = expressionText(value);
      return text === name ? name : `${name} = ${text}`;
    });
    return `project ${columns.join(', ')}`;
  }
  if (operator.op !== 'aggregate') return operator.op;
  const aggregates = operator.aggregates.map((one) => `${one.name} = ${aggregateText(one)}`);
  return `aggregate by (${['person', ...operator.keys].join(', ')}) ${aggregates.join(', ')}`.trimEnd();
};

/** Each operator stands above its inputs. */
export const treeLines = ({ operator, inputs }: RelationTree): string[] => [
  operatorText(operator),
  ...indented(inputs.flatMap(treeLines)),
];

export const bindingLines = (bindings: readonly Binding[]): string[] =>
  bindings.map(({ name, value }) => `${name.padEnd(10)}${value.type.padEnd(9)}${expressionText(value.expression)}`);

const cellLines = ({ dimensions }: Pick<Grouping, 'dimensions'>): string[] =>
  dimensions.map(({ value, cells }) => `cells ${expressionText(value)}: ${cells.map(constantText).join(', ')}`);

export const groupingLines = (grouping: Grouping): string[] => [
  ...cellLines(grouping),
  ...grouping.sums.map(({ of, maxNorm }, i) => `sum ${i}: ${aggregateText(of)}, norm at most ${maxNorm}`),
];

const relationLines = (relations: readonly (Relation | JoinerRelation)[]): string[] =>
  relations.map((relation, i) => {
    if (relation.op === 'carried') return `#${i} partial aggregate ${relation.carry} of side ${relation.side}`;
    if ('left' in relation) return `#${i} of #${relation.left} and #${relation.right}: ${operatorText(relation)}`;
    return `#${i}${'input' in relation ? ` of #${relation.input}:` : ''} ${operatorText(relation)}`;
  });

const statementLines = (statement: Statement): string[] => {
  const sums = statement.kind === 'sums' ? statement.sums : [];
  return [
    `${statement.kind} of #${statement.input}`,
    ...indented(cellLines(statement)),
    ...indented(sums.map(({ of, length, weight }) => `${aggregateText(of)}, bound ${length}, weight ${weight}`)),
  ];
};

export const planLines = (plan: ReportPlan): string[] => {
  const own = [...relationLines(plan.relations), ...plan.statements.flatMap(statementLines)];
  if (!isJoin(plan)) return own;
  const sides = plan.sides.flatMap(({ domain, relations, carries }, side) => [
    `side ${side}, in the slices of ${domain}`,
    ...indented(relationLines(relations)),
    ...indented(carries.map(({ input, limit }, i) => `partial aggregate ${i}: #${input}, limit ${limit}`)),
  ]);
  return [...sides, 'in the joiner', ...indented(own)];
};
