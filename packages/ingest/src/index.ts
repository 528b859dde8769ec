/**
 * Reading of files and of their cells, for the Vault's imports and the plugin's `import
 * --check`.
 */
export {
  hasOneRowPerSubject,
  importAttributesOf,
  longColumnLine,
  tableOfFile,
  type ImportAttribute,
} from './attributes.ts';
export { findingKinds, findingLine, foldValue, printable, type Finding, type Tally } from './findings.ts';
export {
  assertLossesAllowed,
  describeLoss,
  refusalForLosses,
  sourceLines,
  withoutGuessedOrder,
  type DryRunResult,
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
export { csvLayout, csvRows, parseCsv } from './formats/csv.ts';
export {
  fieldsOf,
  formatColumnNames,
  hasFractions,
  INSTANT_TYPE,
  isInteger,
  isTime,
  matchColumns,
  MAX_NAME_LENGTH,
  MAX_TEXT_LENGTH,
  partitionsOf,
  problemOf,
  unreadColumns,
  wantedColumns,
  type FileColumn,
  type ImportField,
} from './fields.ts';
export { consentFieldsOf } from './consent-mapping.ts';
export { checkConsentFile, type GivenConsentSettings } from './consent-check.ts';
export { proposeConsents } from './consent-proposal.ts';
export { changedKeyFault, cursorProblem, lastRowFault, parsePeriod, replacesProblem } from './corrections.ts';
export { meantPhoneNumber } from './legacy/former-phone-numbers.ts';
export {
  CODES,
  describeSubjects,
  formerSubject,
  guessSubjectKind,
  NAMING_RULES,
  normalizeSubject,
} from './subject-names.ts';
export { piecesOf, release, type FileBytes, type FilePlace, type ServedFile } from './formats/bytes.ts';
export { textRows } from './formats/text-rows.ts';
export { digestOf, hexOf, isSha256, normalFormOf, readIdentifier, type IdentifierReading } from './identifiers.ts';
export { hashingRules, type HashingRule } from './hashing-rules.ts';
export { hashesIn, hashingOf, TEST_VALUES, type Hashing, type TestedKind } from './hashing-test.ts';
export { callingCodes, isNationalNumber } from './phone-numbers.ts';
export { identifierDoubts, identifierFormatOf, identifierFormOf } from './guess/identifier.ts';
export { HeaderError, ImportError, RowError } from './import-error.ts';
export { ADVISE_MAPPING, importNote, type ImportNote } from './import-note.ts';
export { LOGGED, ownerOnly, prefixed, saySentence, sentence, type Progress, type Sentence } from './progress.ts';
export { deletionNote, matchRateText, secondRowFault, sharedKeyFault } from './notes.ts';
export { outsideColumnsOf } from './outside-columns.ts';
export { propose } from './propose.ts';
export { HEADER_ROWS, lacksHeader, secondHeaderProblem } from './guess/header.ts';
export { missingCodeNotes } from './guess/missing-codes.ts';
export {
  doubtAbout,
  guessSubject,
  isKeyHeading,
  isPersonHeading,
  mayNamePeople,
  isSubjectHeading,
  repeatedReferences,
} from './guess/person-column.ts';
export { partialKeyNote, personKeyOf, referringKey, wholeKeyColumn, type PersonKey } from './guess/person-key.ts';
export { isCause } from './gate/fates.ts';
export { FEW_ROWS, isMoreThanFew } from './gate/few.ts';
export { overlapNotes, overlapSql, type Overlap } from './gate/overlap.ts';
export { causeList, ownersMessage, passGate, refusalOfConsents, withFurtherCauses } from './gate/gate.ts';
export {
  crowdNotes,
  MIN_PLACEHOLDER_ROWS,
  placeholderNotes,
  placeholdersAmong,
  type CountedName,
} from './guess/placeholders.ts';
export { cellReader } from './cells.ts';
export { examplesOf, isPresent, rowsOf, type CountedValue, type Profile } from './guess/profile.ts';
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
export { mergedSettings, settingText, toYamlFlow, type MappingPreset, type Spelling } from './guess/settings.ts';
export { isCurrencyName } from './remarks.ts';
export { FALSE_WORDS, isAmount, isFlag, MARKERS, normalizeName, TRUE_WORDS } from './spelling.ts';
export {
  conversionAdvice,
  ConvertibleFileError,
  formatOfFile,
  isEmptyFile,
  isGzipFile,
  MAX_FILE_BYTES,
  readFileChunks,
  readTextChunks,
  type FileFormat,
} from './formats/text.ts';
export { asSubquery } from './source-query.ts';
export { tableFieldsOf } from './table-fields.ts';
export type { DatabaseType } from './fields.ts';
export { syncHeadings } from './exports/columns.ts';
