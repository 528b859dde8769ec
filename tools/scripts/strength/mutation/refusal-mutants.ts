/** Gives each reason to refuse a mutant that switches it off, while Stryker walks the sources. */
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
const FORCED_BY_STRYKER = /^([!=]==|[<>]=?|&&|\|\|)$/;

/** Turns `x` into `true ? x : off`, or `false ? off : x`. Stryker then flips that literal. */
const addSwitch = (node: BabelPath['node'], off: boolean | undefined): void => {
  const { loc } = node;
  const branches = [{ ...node }, { type: 'Identifier', name: String(off), loc }];
  const [consequent, alternate] = off ? branches.toReversed() : branches;
  const test = { type: 'BooleanLiteral', value: !off, loc };
  Object.assign(node, { type: 'ConditionalExpression', test, consequent, alternate });
};

/** Returns a key for a mutant. Babel's first line is 1, and Stryker's is 0. */
const nameOf = (file: string, { start, end }: Location, firstLine: number, replacement: string): string =>
  [file, start.line - firstLine, start.column, end.line - firstLine, end.column, replacement].join();

export class RefusalMutants {
  readonly #unvisited: Source[];
  readonly #names = new Set<string>();
  #file = '';
  #reasons = new Map<SyntaxNode, boolean | undefined>();

  /** Stryker visits the sources in their order. */
  constructor(sources: readonly Source[]) {
    this.#unvisited = [...sources];
  }

  get size(): number {
    return this.#names.size;
  }

  visit({ node, parent }: BabelPath): void {
    if (node.type === 'Program') {
      const { name, content } = this.#unvisited.shift()!;
      this.#file = name;
      this.#reasons = new Map(reasonsToRefuse(node, content));
    }
    if (!this.#reasons.has(node)) return;
    const off = this.#reasons.get(node);
    this.#names.add(nameOf(this.#file, node.loc, 1, String(off ?? false)));
    if (parent.type !== 'IfStatement' && !FORCED_BY_STRYKER.test(node.operator ?? '')) addSwitch(node, off);
  }

  has(file: string, location: Location, replacement: string): boolean {
    return this.#names.has(nameOf(file, location, 0, replacement));
  }
}
