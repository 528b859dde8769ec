/**
 * Finds each reason to refuse in a source, by its syntax. A function that returns nothing may be
 * refusing or taking a shortcut. The two look alike, so both are found.
 */

/** The fields that this file reads from Babel's tree. Each type of node has a few of them. */
export interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly operator?: string;
  readonly body?: SyntaxNode | readonly SyntaxNode[];
  readonly test?: SyntaxNode;
  readonly consequent?: SyntaxNode;
  readonly alternate?: SyntaxNode;
  readonly left?: SyntaxNode;
  readonly right?: SyntaxNode;
  readonly argument?: SyntaxNode;
  readonly expression?: SyntaxNode;
  readonly id?: SyntaxNode;
  readonly init?: SyntaxNode;
}
/** An expression, and the value with which it refuses nothing. */
export type Reason = readonly [node: SyntaxNode, off: boolean | undefined];

/**
 * The forms in which this project's statements and expressions refuse: a throw, a call of a helper,
 * a failure's value, a code, a sentence, or a final state.
 */
const REFUSALS = [
  /^throw (?!error;|new Unprepared)/,
  /^(return )?(\w*([fF]ault|[rR]efus|Unknown)\w*|forbids|\w+edBefore)\(/,
  /^(return )?\{\s+(ok: false|code\b|\.\.\.refused)/,
  /^(return )?(NOT_\w+|\w+ED|'[A-Z][a-z]\w+');?$/,
  /^return (['"`]|log\.warn)/,
  /^['"`].* [a-z]+ [a-z]+ [a-z]+ [a-z]+ /,
  /'(rejected|refused|declined|expired)'/,
];
const RETURNS_NOTHING = /^return( undefined| false)?;$/;
const CALLS_A_CHECK = /^(await )?(this\.#)?(\w+(Refusal|Problem|Fault)|(require|check)[A-Z]\w+)\(/;

const nodesIn = (value: unknown): SyntaxNode[] => {
  if (Array.isArray(value)) return value.flatMap(nodesIn);
  if (typeof value !== 'object' || value === null || !('type' in value)) return [];
  return [value as SyntaxNode, ...nodesIn(Object.values(value))];
};
const statementsOf = (node: SyntaxNode): SyntaxNode[] =>
  node.type === 'BlockStatement' ? [node.body!].flat() : [node];

export const reasonsToRefuse = (program: object, source: string): Reason[] => {
  const nodes = nodesIn(program);
  const text = (node: SyntaxNode): string => source.slice(node.start, node.end);
  const refuses = (node: SyntaxNode): boolean => {
    const { type, consequent, alternate } = node.argument ?? node;
    const arms = type === 'ConditionalExpression' ? [consequent!, alternate!] : [];
    return REFUSALS.some((form) => form.test(text(node))) || arms.some(refuses);
  };

  /** Each side of `a || b` is a reason of its own, also behind a negation or a constant's name. */
  const split = (node: SyntaxNode, off: boolean): Reason[] => {
    if (node.operator === (off ? '&&' : '||')) return [...split(node.left!, off), ...split(node.right!, off)];
    const named = nodes.findLast(({ id, end }) => id && end < node.start && text(id) === text(node))?.init;
    const inner = node.operator === '!' ? split(node.argument!, !off) : named && split(named, off);
    return inner && inner.length > 1 ? inner : [[node, off]];
  };

  const ofIf = (node: SyntaxNode): Reason[] => {
    const test = node.test!;
    const last = statementsOf(node.consequent!).at(-1)!;
    const passesOn = text(last) === `return ${text(test).replace(' !== undefined', '')};`;
    const goesOnChecking = /^return \w+Refusal\(/.test(text(last));
    if ((refuses(last) && !goesOnChecking) || passesOn) return split(test, false);
    const block = nodes.map(statementsOf).find((statements) => statements.includes(node))!;
    // An early exit before a final refusal is switched off by making its test true.
    const skipsRefusal = /^(return|continue)\b/.test(text(last)) && refuses(block.at(-1)!);
    if (skipsRefusal) return split(test, true);
    return RETURNS_NOTHING.test(text(last)) ? split(test, false) : [];
  };

  const ofChoice = ({ test, consequent, alternate, start }: SyntaxNode): Reason[] => {
    if (refuses(consequent!)) return split(test!, false);
    const returnsNothing = source.endsWith('return ', start) && text(alternate!) === 'undefined';
    return refuses(alternate!) || returnsNothing ? split(test!, true) : [];
  };

  const ofCall = (node: SyntaxNode): Reason[] =>
    node.operator === undefined && CALLS_A_CHECK.test(text(node)) ? [[node, undefined]] : [];

  return nodes.flatMap((node) => {
    if (node.type === 'IfStatement') return ofIf(node);
    if (node.type === 'ConditionalExpression') return ofChoice(node);
    if (node.type === 'ExpressionStatement') return ofCall(node.expression!);
    return node.operator === '??' ? [node.left!, node.right!].flatMap(ofCall) : [];
  });
};
