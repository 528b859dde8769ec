/** Has V8 optimise a trial's kernels, though the plugin turns that off for PostgreSQL's sake. */
import { setFlagsFromString } from 'node:v8';
import { wrapCompiling } from '@scs/executor';

/** With fewer records, optimising takes longer than it saves. */
const MIN_RECORDS = 50_000;

export const optimiseKernelsEagerly = (): void =>
  wrapCompiling((compile, records) => {
    if (records < MIN_RECORDS) return compile();
    // Without Liftoff's feedback, V8 aborts where it would inline a call.
    setFlagsFromString('--no-liftoff --no-wasm-lazy-compilation --no-wasm-inlining');
    try {
      return compile();
    } finally {
      setFlagsFromString('--liftoff --wasm-lazy-compilation --wasm-inlining');
    }
  });
