/** SQL over local files, as a group would answer it. Start reading at `local-group.ts`. */
export { LocalSnapshot } from '@scs/executor';
export { LocalGroup, type LocalRunner, type RunnerOptions } from './local-group.ts';
export type { LocalTerms, LocalVault } from './resolve.ts';
export { inferFromFiles } from './infer/from-files.ts';
export type { InferredTable } from './infer/index.ts';
