/**
 * Finds the mutants that each test reaches. The result only chooses tests, so an outdated one can
 * miss a kill but never invent one. It is kept until the test file or a source beside it changes.
 */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { TestModule } from 'vitest/node';
import type { Mutant } from './mutants.ts';
import type { Runner } from './runner.ts';

export interface TestReach {
  readonly file: string;
  readonly id: string;
  readonly cpuSeconds: number;
  /** The file's imports and hooks take this long, once in each run. */
  readonly setUpSeconds: number;
  /** The keys of mutants, with those that the file's set-up reaches. */
  readonly reached: ReadonlySet<string>;
}
type Stored = Omit<TestReach, 'reached'> & { readonly reached: readonly string[] };

const CACHE = 'build/reach';
/** Every measuring run loads all instrumented sources, so any quick test will do for `atLoad`. */
const QUICK_TEST = 'tools/scripts/strength/change.test.ts';

export class Reach {
  readonly #runner: Runner;
  readonly #mutants: readonly Mutant[];
  readonly #keys: ReadonlyMap<number, string>;
  readonly #scope: readonly string[];

  /** `scope` names the instrumented targets. A result for other targets lacks these mutants. */
  constructor(runner: Runner, mutants: readonly Mutant[], scope: readonly string[]) {
    this.#scope = scope;
    this.#runner = runner;
    this.#mutants = mutants;
    this.#keys = new Map(mutants.map(({ id, key }) => [id, key]));
    mkdirSync(CACHE, { recursive: true });
  }

  /** Lists the mutants that run while their modules load. */
  async atLoad(): Promise<ReadonlySet<string>> {
    this.#runner.restart();
    const module = await this.#measure(QUICK_TEST);
    if (!module) throw new Error('The instrumented sources do not load.');
    return new Set(this.#keysOf(module.meta().reachedAtLoad));
  }

  /** Lists a test file's passing tests, each with the mutants that it reaches. Caches the list. */
  async of(file: string): Promise<TestReach[]> {
    const beside = this.#mutants.filter((mutant) => dirname(mutant.file) === dirname(file)).map(({ key }) => key);
    const path = join(CACHE, hash('sha256', [...this.#scope, file, readFileSync(file, 'utf8'), ...beside].join('\n')));
    if (!existsSync(path)) {
      console.log(`measuring ${file}`);
      const module = await this.#measure(file);
      if (!module) return [];
      writeFileSync(path, JSON.stringify(this.#testsOf(file, module)));
    }
    const tests = JSON.parse(readFileSync(path, 'utf8')) as Stored[];
    return tests.map((test) => ({ ...test, reached: new Set(test.reached) }));
  }

  async #measure(file: string): Promise<TestModule | undefined> {
    const measured = [...new Set(this.#mutants.map((mutant) => resolve(mutant.file)))];
    const { passed, module } = await this.#runner.run({ file, measured, expectedSeconds: 120 });
    if (!passed) console.log(`${file} fails without a mutant. Only its passing tests are used.`);
    for (const { message } of module?.errors() ?? []) console.log(message);
    return module?.meta().usage ? module : undefined;
  }

  #testsOf(file: string, module: TestModule): Stored[] {
    const setUp = module.meta().usage!;
    return Array.from(module.children.allTests('passed'), (test) => {
      const { cpuSeconds, reached } = test.meta().usage!;
      const keys = this.#keysOf([...setUp.reached, ...reached]);
      return { file, id: test.id, cpuSeconds, setUpSeconds: setUp.cpuSeconds, reached: keys };
    });
  }

  #keysOf(ids: readonly number[] = []): string[] {
    return ids.flatMap((id) => this.#keys.get(id) ?? []);
  }
}
