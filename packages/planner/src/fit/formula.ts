/**
 * Reads a model's formula, in the notation that R and patsy share:
 *
 *   formula   outcome ~ sum
 *   outcome   name | Surv(name, name)
 *   sum       product + product ...
 *   product   atom | atom * atom | atom : atom | offset(log(name))
 *   atom      name | C(name) | C(name, ref = value) | (sum)
 */
import type { FitSpec } from '@scs/protocol/plan';
import { UsageError } from '../errors.ts';

export interface Formula {
  readonly roles: Pick<FitSpec, 'label' | 'time' | 'event'>;
  readonly features: readonly string[];
  /** The features that are categories whatever their type, each with any reference value. */
  readonly categories: ReadonlyMap<string, string | undefined>;
  readonly interactions: readonly (readonly [string, string])[];
}

/** One name, or two that interact. */
type Term = readonly string[];

/** A quoted text or name, a number, a word, or any other single character. */
const TOKEN = /'(?:[^']|'')*'|"[^"]*"|`[^`]*`|-?\d+(?:\.\d+)?(?![\p{L}_])|[\p{L}\p{M}\p{N}_]+|\S/gu;
const IS_NAME = /^([\p{L}_]|["`].)/u;
const IS_VALUE = /^([\p{L}\p{N}_]|['"-].)/u;
const CATEGORY_CALLS = ['C', 'factor', 'relevel'];

const unquoted = (token: string): string => {
  if (token.startsWith("'")) return token.slice(1, -1).replaceAll("''", "'");
  return /^["`]/.test(token) ? token.slice(1, -1) : token;
};

class Parser {
  readonly categories = new Map<string, string | undefined>();
  readonly roles: { label?: string; time?: string; event?: string } = {};
  readonly #tokens: RegExpExecArray[];

  constructor(text: string) {
    this.#tokens = [...text.matchAll(TOKEN)];
  }

  #error(message: string): UsageError {
    const [next] = this.#tokens;
    return new UsageError(
      `In the formula, at ${next ? `"${next[0]}" (character ${next.index + 1})` : 'its end'}: ${message}`,
    );
  }

  #sees(...texts: string[]): boolean {
    return texts.every((text, i) => this.#tokens[i]?.[0] === text);
  }

  #expect(...texts: string[]): void {
    for (const text of texts) {
      if (!this.#sees(text)) throw this.#error(`expected "${text}".`);
      this.#tokens.shift();
    }
  }

  #word(pattern: RegExp, what: string): string {
    if (!pattern.test(this.#tokens[0]?.[0] ?? '')) throw this.#error(`expected ${what}.`);
    return unquoted(this.#tokens.shift()![0]);
  }

  #name(): string {
    if (this.#tokens[1]?.[0] === '(')
      throw this.#error('a formula computes nothing. Do that in the statement, as in ln(dose) AS log_dose.');
    return this.#word(IS_NAME, "a column's name");
  }

  #reference(): string {
    this.#expect(',');
    const isWrapped = this.#sees('Treatment', '(');
    if (isWrapped) this.#expect('Treatment', '(');
    if (this.#sees('ref', '=') || this.#sees('reference', '=')) this.#tokens.splice(0, 2);
    const value = this.#word(IS_VALUE, "a reference value, as in C(sex, ref = 'M')");
    if (isWrapped) this.#expect(')');
    return value;
  }

  #category(): string {
    this.#tokens.splice(0, 2);
    const name = this.#name();
    const earlier = this.categories.get(name);
    const reference = this.#sees(',') ? this.#reference() : earlier;
    if (earlier !== undefined && earlier !== reference) throw this.#error(`${name} has two reference values.`);
    this.categories.set(name, reference);
    this.#expect(')');
    return name;
  }

  #atom(): Term[] {
    if (CATEGORY_CALLS.some((call) => this.#sees(call, '('))) return [[this.#category()]];
    if (!this.#sees('(')) return [[this.#name()]];
    this.#expect('(');
    const terms = this.#sum();
    this.#expect(')');
    return terms;
  }

  #offset(): Term[] {
    if (this.roles.time !== undefined) throw this.#error('the model has a time already.');
    this.#expect('offset', '(', 'log', '(');
    this.roles.time = this.#name();
    this.#expect(')', ')');
    return [];
  }

  #product(): Term[] {
    if (this.#sees('offset', '(')) return this.#offset();
    let terms = this.#atom();
    while (this.#sees('*') || this.#sees(':')) {
      const tooMany = this.#error(
        'an interaction has two different columns. Compute any other product in the statement.',
      );
      const [operator] = this.#tokens.shift()!;
      const others = this.#atom();
      const products = terms.flatMap((term) => others.map((other) => [...term, ...other]));
      if (products.some((term) => term.length > 2 || term[0] === term[1])) throw tooMany;
      terms = operator === '*' ? [...terms, ...others, ...products] : products;
    }
    return terms;
  }

  #sum(): Term[] {
    const terms = [this.#product()];
    while (this.#sees('+')) {
      this.#expect('+');
      terms.push(this.#product());
    }
    return terms.flat();
  }

  formula(): Term[] {
    if (this.#sees('Surv', '(')) {
      this.#expect('Surv', '(');
      this.roles.time = this.#name();
      this.#expect(',');
      this.roles.event = this.#name();
      this.#expect(')');
    } else this.roles.label = this.#name();
    this.#expect('~');
    const terms = this.#sum();
    if (this.#tokens.length > 0) throw this.#error('expected "+", "*" or ":".');
    return terms;
  }
}

/** Throws UsageError. */
export const parseFormula = (text: string): Formula => {
  const parser = new Parser(text);
  const terms = parser.formula();
  const features = [...new Set(terms.filter((term) => term.length === 1).flat())];
  const interactions = terms.filter((term) => term.length === 2).map(([first, second]) => [first!, second!] as const);
  const bare = interactions.find((pair) => pair.some((name) => !features.includes(name)));
  if (bare)
    throw new UsageError(
      `In the formula, ${bare.join(':')} needs both columns as terms too. Write ${bare.join(' * ')}.`,
    );
  return { roles: parser.roles, features, categories: parser.categories, interactions };
};
