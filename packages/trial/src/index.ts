/**
 * SQL over local files, as a group would answer it. `trial.ts` asks and compares with the truth,
 * `local-data/file-records.ts` reads the files, and `local-group.ts` is the group.
 */
export { LocalSnapshot } from '@scs/executor';
export { dummyRecords } from './dummy/dummy-records.ts';
export { optimiseKernelsEagerly } from './eager-kernels.ts';
export { checkConsentFile, checkRecordFile } from './import/check.ts';
export type { FileMapping } from './files/settings.ts';
export { fileRecords, type FileOptions, type FileRecords } from './local-data/file-records.ts';
export { KeptRecords } from './local-data/kept-records.ts';
export { LocalGroup, type LocalRunner, type RunnerOptions } from './local-group.ts';
export { productionPolicy, studyPolicy } from './policy.ts';
export type { TrialRecords } from './records.ts';
export type { LocalTerms, LocalVault } from './resolve.ts';
export { inferFromFiles, inferFromFolders } from './local-data/from-files.ts';
export type { InferredTable } from './infer/index.ts';
export { withSharedName } from './table-names.ts';
export { isAboutOutsideValues, Trial, type TrialOptions } from './trial.ts';
export { privateFolder } from './files/private-folder.ts';
export { Rehearsal } from './rehearsal.ts';
export { trialFitter } from './fit.ts';
export { clippedTruth } from './misses.ts';
export { isDatabaseUrl } from './postgres/address.ts';
export { checkDatabase } from './import/check-database.ts';
export { sourceAdvice } from './postgres/sources.ts';
export { trialAudience } from './audience.ts';
