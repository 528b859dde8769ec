/**
 * Reading of files and of their cells, for the Vault's imports and the plugin's `import
 * --check`.
 */
export {
  hasOneRowPerSubject,
  importAttributesOf,
  tableOfFile,
  type ImportAttribute,
  type ValueLimit,
} from './attributes.ts';
export {
  COMMONEST_VALUES,
  findingKinds,
  findingLine,
  foldValue,
  limitFinding,
  NEGLIGIBLE,
  precisionFinding,
  printable,
  type Finding,
  type Tally,
} from './findings.ts';
export { zoneOffsets } from './times.ts';
export { cellReader } from './cells.ts';
export {
  sourceLines,
  assertLossesAllowed,
  refusalForLosses,
  checkFile,
  describeLoss,
  SAMPLE_ROWS,
  SHOWN_RECORDS,
  type DryRunResult,
  type FileCheck,
  type RejectedRows,
} from './check.ts';
export {
  asciiNameOf,
  columnFinder,
  foldColumnName,
  isDeletionName,
  NAMINGS,
  signedNameOf,
  sqlNameOf,
  uniqueNameOf,
  wordsOf,
} from './column-names.ts';
export { csvLayout, csvRows, escapeForRegex, MAX_ROW_LENGTH, parseCsv, type CsvLayout } from './formats/csv.ts';
export {
  describeExpected,
  fieldsOf,
  formatColumnNames,
  hasFractions,
  INSTANT_TYPE,
  isAttribute,
  isFloat,
  isInteger,
  isTime,
  matchColumns,
  MAX_NAME_LENGTH,
  MAX_TEXT_LENGTH,
  maxExactInteger,
  movesEveryOffset,
  NOT_BOOLEAN,
  NOT_MISSING,
  NOT_ROUNDED,
  notRoundedMessage,
  partitionsOf,
  problemOf,
  shortYearMessage,
  typeFor,
  unreadColumns,
  wantedColumns,
  type CellProblem,
  type FileColumn,
  type ImportField,
} from './fields.ts';
export {
  columnsNamed,
  consentFieldsOf,
  consentNotes,
  EARLIEST_TIME,
  EMPTY_CELLS,
  NO_END,
  REAL_TIME_EXPECTED,
  STATE_EXPECTED,
  statesOf,
  TIME_EXPECTED,
  UNIX_TIMES,
  untimedGrant,
  usageReadings,
  ZONE_EXPECTED,
  type UsageReading,
} from './consent-mapping.ts';
export { checkConsentFile, type ConsentTrial } from './consent-check.ts';
export { proposeConsents } from './consent-proposal.ts';
export { changedKeyFault, lastRowFault, parsePeriod, replacesProblem } from './corrections.ts';
export { meantPhoneNumber } from './legacy/former-phone-numbers.ts';
export { plainPhonePatterns } from './phone-numbers.ts';
export {
  CODES,
  describeSubjects,
  formerSubject,
  guessSubjectKind,
  NAMING_RULES,
  normalizeSubject,
} from './subject-names.ts';
export { bytesReading, CONTROL_CHARACTER, inspectParquet } from './formats/parquet.ts';
export type { FileRows } from './formats/rows.ts';
export { textRows } from './formats/text-rows.ts';
export {
  formerIdentifier,
  MAX_SHARING_SUBJECTS,
  placeholderDigests,
  readIdentifier,
  sharedIdentifierFault,
  type IdentifierReading,
} from './identifiers.ts';
export { HeaderError, ImportError, RowError } from './import-error.ts';
export { ADVISE_MAPPING, importNote, type ImportNote } from './import-note.ts';
export { LOGGED, ownerOnly, prefixed, saySentence, sentence, type Progress, type Sentence } from './progress.ts';
export {
  absentNotes,
  cellNote,
  columnNotes,
  currenciesNote,
  deletionNote,
  filteredNote,
  matchRateText,
  secondRowFault,
  sharedKeyFault,
  type CellNote,
} from './notes.ts';
export { propose, type MappingProposal, type ProposalTarget } from './propose.ts';
export { HEADER_ROWS, lacksHeader, secondHeaderProblem } from './guess/header.ts';
export { missingCodeNotes } from './guess/missing-codes.ts';
export {
  doubtAbout,
  guessSubject,
  isKeyHeading,
  isPersonHeading,
  isSubjectHeading,
  repeatedReferences,
} from './guess/person-column.ts';
export { examplesOf, isPresent, rowsOf, type CountedValue, type FirstRows, type Profile } from './guess/profile.ts';
export {
  dateReading,
  habitsOf,
  markedReading,
  MAX_PLACES,
  numberReading,
  serialReading,
  SERIALS,
  type DateReading,
  type Habits,
  type NumberReading,
  type Reading,
  type WrittenColumn,
} from './guess/readings.ts';
export {
  toYamlFlow,
  mergedSettings,
  settingText,
  type MappedAttribute,
  type MappingPreset,
  type Spelling,
} from './guess/settings.ts';
export { currencyColumns, isCurrencyName, lacksDecimalMark, unmovedInstants, withDecimalMark } from './remarks.ts';
export {
  DOUBTFUL_MARKERS,
  formsOf,
  ADDRESS,
  ambiguousPattern,
  amountPattern,
  beyondDigits,
  COMPACT_DAY,
  COUNT,
  CURRENCY_SIGN,
  dayMarkers,
  FALSE_WORDS,
  FLOAT_ABSOLUTE_TOLERANCE,
  FLOAT_RELATIVE_TOLERANCE,
  floatPattern,
  FORMULA,
  INTEGER_AS_FLOAT,
  INTEGER_PATTERN,
  isAmount,
  isFlag,
  ISO_DAY,
  ISO_TIME,
  MARKERS,
  NEGATIVE,
  normalizeName,
  NUMERIC_DATE_FORMATS,
  NUMERIC_OFFSET,
  OFFSET_AT_END,
  offsetPatterns,
  PLACEHOLDER_DAYS,
  ROUNDED,
  SHORTENED,
  SPACES,
  TIME_OF_DAY,
  TRUE_WORDS,
  withoutOffset,
} from './spelling.ts';
export {
  conversionAdvice,
  formatOfFile,
  isEmptyFile,
  MAX_FILE_BYTES,
  readFileChunks,
  readFileStart,
  readTextChunks,
  unreadableFileError,
  type FileFormat,
} from './formats/text.ts';
export { tableFieldsOf } from './table-fields.ts';
export { withPathInCommand } from './formats/conversions.ts';
