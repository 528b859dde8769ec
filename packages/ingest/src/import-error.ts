/**
 * The reason why a file was not imported. The message names the column and row, but never a value.
 */
import type { ErrorCode, Note } from '@scs/protocol/core';
import { CodedError } from '@scs/runtime';

export class ImportError extends CodedError<ErrorCode> {
  /** The notes that refuse the file. Unlike the message, they may quote it. */
  causes: readonly Note[] = [];

  withCauses(causes: readonly Note[]): this {
    this.causes = causes;
    return this;
  }
}

export interface RowFault {
  /** The part of a table that has the row, if the table has several files. */
  readonly part?: string;
  readonly column: string;
  /** Rows count from 1 below the header. */
  readonly row: number;
  /** The line in the file, once it is looked up. */
  readonly line?: number;
  readonly problem: string;
}
/** Adds the line number if it is not simply the row number plus one. */
export const describeRowPosition = ({ row, line = row + 1 }: Pick<RowFault, 'row' | 'line'>): string =>
  `, row ${row}${line === row + 1 ? '' : ` (line ${line})`}`;
export const describeRowFault = (fault: RowFault): string =>
  `column ${fault.column}${describeRowPosition(fault)}: ${fault.problem}`;

/** A refusal caused by one row. It keeps the position as data, so later steps can refine it. */
export class RowError extends ImportError {
  readonly fault: RowFault;
  constructor(code: ErrorCode, fault: RowFault) {
    const part = fault.part === undefined ? '' : `${fault.part}: `;
    super(code, `${part}${code === 'NothingMapped' ? 'no row maps; ' : ''}${describeRowFault(fault)}`);
    this.fault = fault;
  }
}

/** No line of the file has the wanted names. Records and consents need different advice. */
export class HeaderError extends ImportError {
  readonly problem: string;
  constructor(problem: string, advice: string) {
    super('ColumnMissing', `${problem}; ${advice}`);
    this.problem = problem;
  }
}
