/**
 * The reason why a file was not imported. The message names the column and row, but never a value.
 */
import { CodedError } from '@scs/runtime';

export type ImportCode =
  | 'FileMissing'
  | 'FileTooLarge'
  | 'FileChanged'
  | 'FormatInvalid'
  | 'DomainNotOffered'
  | 'ColumnMissing'
  | 'ColumnUnknown'
  | 'ColumnTwice'
  | 'ColumnTypeInvalid'
  | 'MappingInvalid'
  | 'ValueInvalid'
  | 'KeyNotUnique'
  | 'KeyChanged'
  | 'IdentifierShared'
  | 'PeriodShrinks'
  | 'SourceShrinks'
  | 'SourceAmbiguous'
  | 'UndoRefused'
  | 'NothingMapped'
  | 'ScheduleInvalid'
  | 'SourceUnavailable'
  | 'DatabaseRefused'
  | 'CatalogRefused'
  | 'QueryFailed'
  | 'CopyDiffers'
  | 'TableUnreadable'
  | 'TimeZoneUnknown';
export class ImportError extends CodedError<ImportCode> {}
