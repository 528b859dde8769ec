/** For tests: writes the planner's intermediate forms as docs/design/planner.md shows them. */
import { aggregateText, cellLines, expressionText, indented, operatorText } from '../plan-text.ts';
import type { RelationTree } from '../algebra/relation.ts';
import type { Binding } from '../bind/scope.ts';
import type { Grouping } from '../model.ts';

/** Each operator stands above its inputs. */
export const treeLines = ({ operator, inputs }: RelationTree): string[] => [
  operator.op === 'carried' || 'kind' in operator ? operator.op : operatorText(operator),
  ...indented(inputs.flatMap(treeLines)),
];

export const bindingLines = (bindings: readonly Binding[]): string[] =>
  bindings.map(({ name, value }) => `${name.padEnd(10)}${value.type.padEnd(9)}${expressionText(value.expression)}`);

export const groupingLines = (grouping: Grouping): string[] => [
  ...cellLines(grouping.dimensions),
  ...grouping.sums.map(({ of, maxNorm }, i) => `sum ${i}: ${aggregateText(of)}, norm at most ${maxNorm}`),
];
