/**
 * Declares the parts of V8's WebAssembly API that programs need. TypeScript has them only for
 * browsers.
 */
import { refuse } from './binary.ts';

interface Global {
  readonly value: number;
}
/** The exports that `meter` gives a module. */
export interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly input: Global;
  readonly output: Global;
  readonly parameters?: Global;
  /** The remaining fuel and stack. A value is negative if the program ran out. */
  readonly fuel: Global;
  readonly stack: Global;
  /** Resets the globals and runs the program. Returns the number of pairs in a sparse output. */
  readonly enter: (records: number) => number;
}
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Exports };
};

const orRefused = <T>(what: string, make: () => T): T => {
  try {
    return make();
  } catch (error) {
    const cause = error instanceof Error ? error.message.replace(/^WebAssembly\.\w+\(\): /, '') : '';
    return refuse(`${what}: ${printable(cause, 160)}.`);
  }
};

/**
 * Shortens a text, and replaces all but printable ASCII. A module's author chooses its names, and
 * they end up in terminals and logs.
 */
export const printable = (text: string, maxLength: number): string =>
  text.slice(0, maxLength).replaceAll(/[^ -~]/g, '?');

export const compileModule = (bytes: Uint8Array): object =>
  orRefused('The module is not valid WebAssembly', () => new WebAssembly.Module(bytes));
export const instantiateModule = (module: object): Exports =>
  orRefused('The module cannot be loaded', () => new WebAssembly.Instance(module).exports);
