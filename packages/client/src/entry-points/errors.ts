/** The errors alone, for code that every start of the plugin loads. `core.ts` has them too. */
export { ScsError, UsageError } from '../errors.ts';
