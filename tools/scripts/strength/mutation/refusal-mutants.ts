/**
 * Gives each reason to refuse a mutant that switches it off, while Stryker walks the sources.
 *
 * In `if (a < b || isLate()) throw ...`, both sides of `||` are reasons, and their passing value is
 * `false`. Stryker itself makes a mutant that forces `a < b` to false, but none for the call. The
 * call is therefore rewritten as `true ? isLate() : false`, and Stryker flips that `true`.
 */
import { reasonsToRefuse, type SyntaxNode } from './refusals.ts';

interface Position {
  readonly line: number;
  readonly column: number;
}
export interface Location {
  readonly start: Position;
  readonly end: Position;
}
export interface Source {
  readonly name: string;
  readonly content: string;
}
interface BabelPath {
  readonly node: SyntaxNode & { readonly loc: Location };
  readonly parent: SyntaxNode;
}

/** Stryker forces the test of an `if` and these operators to a value, but no call and no name. */
const FORCED_OPERATORS = new Set(['===', '!==', '<', '<=', '>', '>=', '&&', '||']);
const isForcedByStryker = ({ node, parent }: BabelPath): boolean =>
  parent.type === 'IfStatement' || FORCED_OPERATORS.has(node.operator ?? '');

/** Turns `x` into `false ? true : x` if it passes as true, else into `true ? x : passingValue`. */
const addSwitch = (node: BabelPath['node'], passingValue: boolean | undefined): void => {
  const { loc } = node;
  const original = { ...node };
  const passing = { type: 'Identifier', name: String(passingValue), loc };
  Object.assign(node, {
    type: 'ConditionalExpression',
    test: { type: 'BooleanLiteral', value: !passingValue, loc },
    consequent: passingValue ? passing : original,
    alternate: passingValue ? original : passing,
  });
};

/** Babel's first line is 1, and Stryker's is 0. */
const toStrykerLocation = ({ start, end }: Location): Location => ({
  start: { line: start.line - 1, column: start.column },
  end: { line: end.line - 1, column: end.column },
});

const mutantKey = (file: string, { start, end }: Location, replacement: string): string =>
  [file, start.line, start.column, end.line, end.column, replacement].join();

/** The set of mutants that switch a refusal off. `visit` fills it. */
export class RefusalMutants {
  readonly #unvisited: Source[];
  readonly #mutantKeys = new Set<string>();
  #currentFile = '';
  /** The passing value of each reason in the current file. */
  #passingValues = new Map<SyntaxNode, boolean | undefined>();

  /** Stryker visits the sources in their order. */
  constructor(sources: readonly Source[]) {
    this.#unvisited = [...sources];
  }

  get size(): number {
    return this.#mutantKeys.size;
  }

  /** Stryker calls this for each node, before it mutates the node. */
  visit(path: BabelPath): void {
    const { node } = path;
    if (node.type === 'Program') this.#enterNextFile(node);
    if (!this.#passingValues.has(node)) return;
    const passingValue = this.#passingValues.get(node);
    // The mutant has this replacement whether Stryker forces the node or flips our switch.
    const replacement = passingValue ? 'true' : 'false';
    this.#mutantKeys.add(mutantKey(this.#currentFile, toStrykerLocation(node.loc), replacement));
    if (!isForcedByStryker(path)) addSwitch(node, passingValue);
  }

  /** Takes the location and the replacement as Stryker reports them. */
  has(file: string, location: Location, replacement: string): boolean {
    return this.#mutantKeys.has(mutantKey(file, location, replacement));
  }

  #enterNextFile(program: SyntaxNode): void {
    const { name, content } = this.#unvisited.shift()!;
    this.#currentFile = name;
    this.#passingValues = new Map(reasonsToRefuse(program, content));
  }
}
