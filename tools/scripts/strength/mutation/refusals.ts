/**
 * Finds each reason to refuse in a source, by its syntax, so that mutation tests can switch the
 * reasons off one at a time. `if (isLate || !isSigned) throw ...` has two reasons: `isLate` and
 * `!isSigned`. Each refuses nothing when it is forced to `false`, which is its passing value.
 *
 * A function that returns nothing may be refusing or taking a shortcut. The two look alike, so both
 * are found.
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
export type Reason = readonly [node: SyntaxNode, passingValue: boolean | undefined];

/** The forms in which this project's statements and expressions refuse. */
const REFUSALS = [
  // A throw, except a rethrow or one of `Unprepared`
  /^throw (?!error;|new Unprepared)/,
  // A call of a helper: return fault(...)
  /^(return )?(\w*([fF]ault|[rR]efus|Unknown)\w*|forbids|\w+edBefore)\(/,
  // A failure's value: return { ok: false, ... }
  /^(return )?\{\s+(ok: false|code\b|\.\.\.refused)/,
  // A code: NOT_ACCEPTED, TASK_EXPIRED or 'Unlisted'
  /^(return )?(NOT_\w+|\w+ED|'[A-Z][a-z]\w+');?$/,
  // A returned text or warning: return 'too much'
  /^return (['"`]|log\.warn)/,
  // A sentence, which has four lower-case words in a row
  /^['"`].* [a-z]+ [a-z]+ [a-z]+ [a-z]+ /,
  // A final state
  /'(rejected|refused|declined|expired)'/,
];
const RETURNS_NOTHING = /^return( undefined| false)?;$/;
const EXITS_EARLY = /^(return|continue)\b/;
/** `return noiseRefusal(...)` looks like a refusal, but only hands over to another check. */
const GOES_ON_CHECKING = /^return \w+Refusal\(/;
/** Matches calls such as `planRefusal(...)` and `await this.#requireRoom(...)`. */
const CALLS_A_CHECK = /^(await )?(this\.#)?(\w+(Refusal|Problem|Fault)|(require|check)[A-Z]\w+)\(/;

/** Lists all nodes of a tree, each before its children. */
const nodesIn = (value: unknown): SyntaxNode[] => {
  if (Array.isArray(value)) return value.flatMap(nodesIn);
  if (typeof value !== 'object' || value === null || !('type' in value)) return [];
  return [value as SyntaxNode, ...nodesIn(Object.values(value))];
};

const statementsOf = (node: SyntaxNode): readonly SyntaxNode[] =>
  node.type === 'BlockStatement' ? (node.body as readonly SyntaxNode[]) : [node];

class ReasonFinder {
  readonly #nodes: readonly SyntaxNode[];
  readonly #source: string;

  constructor(program: object, source: string) {
    this.#nodes = nodesIn(program);
    this.#source = source;
  }

  findAll(): Reason[] {
    return this.#nodes.flatMap((node) => {
      if (node.type === 'IfStatement') return this.#reasonsInIf(node);
      if (node.type === 'ConditionalExpression') return this.#reasonsInTernary(node);
      if (node.type === 'ExpressionStatement') return this.#reasonsInCall(node.expression!);
      if (node.operator === '??') return [...this.#reasonsInCall(node.left!), ...this.#reasonsInCall(node.right!)];
      return [];
    });
  }

  #reasonsInIf(node: SyntaxNode): Reason[] {
    const condition = node.test!;
    const lastStatement = statementsOf(node.consequent!).at(-1)!;
    const lastText = this.#textOf(lastStatement);

    // if (isLate) throw ...;
    if (this.#refuses(lastStatement) && !GOES_ON_CHECKING.test(lastText)) return this.#split(condition, false);
    // if (problem !== undefined) return problem;
    const testedValue = this.#textOf(condition).replace(' !== undefined', '');
    if (lastText === `return ${testedValue};`) return this.#split(condition, false);
    // if (fits) return; throw ...;
    if (EXITS_EARLY.test(lastText) && this.#refuses(this.#lastSiblingOf(node))) return this.#split(condition, true);
    // if (isLate) return;
    if (RETURNS_NOTHING.test(lastText)) return this.#split(condition, false);
    return [];
  }

  #reasonsInTernary({ test, consequent, alternate, start }: SyntaxNode): Reason[] {
    if (this.#refuses(consequent!)) return this.#split(test!, false);
    if (this.#refuses(alternate!)) return this.#split(test!, true);
    // return isSigned ? caller : undefined;
    const isReturned = this.#source.endsWith('return ', start);
    if (isReturned && this.#textOf(alternate!) === 'undefined') return this.#split(test!, true);
    return [];
  }

  /** The call of a check is switched off by putting `undefined` in its place. */
  #reasonsInCall(node: SyntaxNode): Reason[] {
    const isCheck = node.operator === undefined && CALLS_A_CHECK.test(this.#textOf(node));
    return isCheck ? [[node, undefined]] : [];
  }

  /**
   * Splits a condition into the parts that can each refuse alone. These are the sides of `a || b`
   * if it passes as false, and the sides of `a && b` if it passes as true.
   */
  #split(condition: SyntaxNode, passingValue: boolean): Reason[] {
    const separator = passingValue ? '&&' : '||';
    if (condition.operator === separator)
      return [...this.#split(condition.left!, passingValue), ...this.#split(condition.right!, passingValue)];
    const innerReasons = this.#splitBehindNegationOrName(condition, passingValue);
    return innerReasons.length > 1 ? innerReasons : [[condition, passingValue]];
  }

  /** Finds `a` and `b` in `const fits = a && b; if (!fits) ...`. */
  #splitBehindNegationOrName(condition: SyntaxNode, passingValue: boolean): Reason[] {
    if (condition.operator === '!') return this.#split(condition.argument!, !passingValue);
    const name = this.#textOf(condition);
    const declaration = this.#nodes.findLast(({ id, end }) => id && end < condition.start && this.#textOf(id) === name);
    return declaration?.init ? this.#split(declaration.init, passingValue) : [];
  }

  /** A ternary refuses if either of its arms does, also as the argument of a `return`. */
  #refuses(node: SyntaxNode): boolean {
    if (REFUSALS.some((form) => form.test(this.#textOf(node)))) return true;
    const value = node.argument ?? node;
    if (value.type !== 'ConditionalExpression') return false;
    return this.#refuses(value.consequent!) || this.#refuses(value.alternate!);
  }

  #lastSiblingOf(statement: SyntaxNode): SyntaxNode {
    const siblings = this.#nodes.map(statementsOf).find((statements) => statements.includes(statement))!;
    return siblings.at(-1)!;
  }

  #textOf(node: SyntaxNode): string {
    return this.#source.slice(node.start, node.end);
  }
}

export const reasonsToRefuse = (program: object, source: string): Reason[] =>
  new ReasonFinder(program, source).findAll();
