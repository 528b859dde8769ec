/**
 * Reading of files and of their cells, for the Vault's imports and the plugin's `import
 * --check`.
 */
export * from './attributes.ts';
export * from './findings.ts';
export * from './times.ts';
export { cellReader } from './cells.ts';
export * from './check.ts';
export * from './column-names.ts';
export * from './csv.ts';
export * from './fields.ts';
export * from './consent-mapping.ts';
export * from './consent-check.ts';
export * from './consent-proposal.ts';
export { changedKeyMessage, lastRowNote, parsePeriod, replacesProblem } from './corrections.ts';
export { meantPhoneNumber } from './legacy/former-phone-numbers.ts';
export { plainPhonePatterns } from './phone-numbers.ts';
export * from './subject-names.ts';
export { bytesReading, CONTROL_CHARACTER, inspectParquet } from './formats/parquet.ts';
export type { FileRows } from './formats/rows.ts';
export * from './formats/text-rows.ts';
export * from './identifiers.ts';
export { ImportError } from './import-error.ts';
export * from './notes.ts';
export { propose, type MappingProposal, type ProposalTarget } from './propose.ts';
export * from './guess/header.ts';
export * from './guess/missing-codes.ts';
export * from './guess/person-column.ts';
export { examplesOf, isPresent, rowsOf, type CountedValue, type FirstRows, type Profile } from './guess/profile.ts';
export * from './guess/readings.ts';
export * from './guess/settings.ts';
export * from './remarks.ts';
export * from './spelling.ts';
export * from './text.ts';
export * from './table-fields.ts';
