/**
 * Runs before each test file: a property without a seed of its own tries the same cases in every
 * run. SCS_SEED chooses others.
 */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['SCS_SEED'] ?? 1) });
