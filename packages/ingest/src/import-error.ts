/**
 * The reason why a file was not imported. The message names the column and row, but never a value.
 */
import type { ErrorCode } from '@scs/protocol/core';
import { CodedError } from '@scs/runtime';

export class ImportError extends CodedError<ErrorCode> {}
