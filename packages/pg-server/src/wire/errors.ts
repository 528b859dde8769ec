/** Errors and notices as PostgreSQL's clients know them. */

/** The codes that this server gives itself, by their names in PostgreSQL's manual (appendix A). */
export const SQLSTATE = {
  successfulCompletion: '00000',
  warning: '01000',
  connectionFailure: '08006',
  protocolViolation: '08P01',
  featureNotSupported: '0A000',
  dataException: '22000',
  characterNotInRepertoire: '22021',
  invalidParameterValue: '22023',
  readOnlySqlTransaction: '25006',
  noActiveSqlTransaction: '25P01',
  inFailedSqlTransaction: '25P02',
  invalidSqlStatementName: '26000',
  invalidPassword: '28P01',
  invalidCursorName: '34000',
  invalidSavepointSpecification: '3B001',
  syntaxErrorOrAccessRuleViolation: '42000',
  insufficientPrivilege: '42501',
  syntaxError: '42601',
  undefinedObject: '42704',
  duplicateCursor: '42P03',
  duplicatePreparedStatement: '42P05',
  insufficientResources: '53000',
  tooManyConnections: '53300',
  configurationLimitExceeded: '53400',
  programLimitExceeded: '54000',
  objectNotInPrerequisiteState: '55000',
  queryCanceled: '57014',
  adminShutdown: '57P01',
  systemError: '58000',
  internalError: 'XX000',
} as const;

/** The fields of an ErrorResponse or a NoticeResponse. */
export interface Diagnostic {
  readonly code: string;
  readonly message: string;
  readonly detail?: string | undefined;
  readonly hint?: string | undefined;
  /** Counts characters of the statement from one. */
  readonly position?: number | undefined;
}

export interface Notice extends Diagnostic {
  readonly severity: 'NOTICE' | 'WARNING';
}

export const notice = (message: string): Notice => ({
  severity: 'NOTICE',
  code: SQLSTATE.successfulCompletion,
  message,
});
export const warning = (message: string): Notice => ({ severity: 'WARNING', code: SQLSTATE.warning, message });

export class SqlStateError extends Error {
  readonly diagnostic: Diagnostic;
  constructor(diagnostic: Diagnostic) {
    super(diagnostic.message);
    this.diagnostic = diagnostic;
  }
}

export const sqlError = (state: keyof typeof SQLSTATE, message: string, hint?: string): SqlStateError =>
  new SqlStateError({ code: SQLSTATE[state], message, hint });
