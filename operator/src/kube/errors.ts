/**
 * Errors from the API server. This is the only place that parses a reply's `Status`. The codes from
 * `NotFound` to `Invalid` are final, those from `TooManyRequests` to `Network` are worth a retry,
 * and `Aborted` means that our caller cancelled.
 */
export type ApiErrorCode =
  | 'NotFound'
  | 'AlreadyExists'
  | 'Conflict'
  | 'Gone'
  | 'Forbidden'
  | 'Unauthorized'
  | 'BadRequest'
  | 'Invalid'
  | 'Unsupported'
  | 'TooLarge'
  | 'TooManyRequests'
  | 'Timeout'
  | 'Unavailable'
  | 'Internal'
  | 'Network'
  | 'Malformed'
  | 'Aborted';

export class ApiError extends Error {
  readonly code: ApiErrorCode;
  /** The HTTP status, or 0 if no reply came. */
  readonly status: number;
  /** The server's `Status.reason`, or else the code. */
  readonly reason: string;
  /** How long the server asks us to wait. */
  readonly retryAfterMs: number | undefined;

  constructor(
    code: ApiErrorCode,
    status: number,
    message: string,
    detail: { reason?: string | undefined; retryAfterMs?: number | undefined; cause?: unknown } = {},
  ) {
    super(message.slice(0, 1024), detail.cause === undefined ? undefined : { cause: detail.cause });
    this.name = 'ApiError';
    this.code = code;
    this.status = status;
    this.reason = (detail.reason ?? code).slice(0, 128);
    this.retryAfterMs = detail.retryAfterMs;
  }
}

export const isApiError = (thrown: unknown, ...codes: readonly ApiErrorCode[]): thrown is ApiError =>
  thrown instanceof ApiError && (codes.length === 0 || codes.includes(thrown.code));

/** Returns a `catch` handler that swallows these codes and throws everything else again. */
export const ignoring =
  (...codes: readonly [ApiErrorCode, ...ApiErrorCode[]]) =>
  (thrown: unknown): undefined => {
    if (!isApiError(thrown, ...codes)) throw thrown;
  };

/** API errors that need a person. An admission webhook that is down gives `Internal`. */
export const REFUSALS = ['Invalid', 'BadRequest', 'TooLarge', 'Forbidden', 'Internal'] as const;

const transientCodes: readonly ApiErrorCode[] = ['TooManyRequests', 'Timeout', 'Unavailable', 'Internal', 'Network'];

/** Returns whether the same request may succeed later without intervention. */
export const isTransient = (thrown: unknown): boolean => isApiError(thrown, ...transientCodes);

const codeByReason: Readonly<Record<string, ApiErrorCode>> = {
  AlreadyExists: 'AlreadyExists',
  Conflict: 'Conflict',
  Expired: 'Gone',
  Gone: 'Gone',
  NotFound: 'NotFound',
  Forbidden: 'Forbidden',
  Unauthorized: 'Unauthorized',
  Invalid: 'Invalid',
  BadRequest: 'BadRequest',
  TooManyRequests: 'TooManyRequests',
  Timeout: 'Timeout',
  ServerTimeout: 'Unavailable',
  ServiceUnavailable: 'Unavailable',
  InternalError: 'Internal',
  RequestEntityTooLarge: 'TooLarge',
  MethodNotAllowed: 'Unsupported',
  NotAcceptable: 'Unsupported',
  UnsupportedMediaType: 'Unsupported',
};

const codeByStatus: Readonly<Record<number, ApiErrorCode>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'Unsupported',
  406: 'Unsupported',
  408: 'Timeout',
  409: 'Conflict',
  410: 'Gone',
  413: 'TooLarge',
  415: 'Unsupported',
  422: 'Invalid',
  429: 'TooManyRequests',
  502: 'Unavailable',
  503: 'Unavailable',
  504: 'Timeout',
};

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const nonEmptyText = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' ? value : undefined;
const positive = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isFinite(value) && value > 0 ? value : undefined;

/** Caps Retry-After, so that a server cannot stall us indefinitely. */
const MAX_RETRY_AFTER_MS = 60_000;

/** API servers give `Retry-After` in seconds, and never as a date. */
const WHOLE_SECONDS = /^\d{1,9}$/;

/** Returns the wait that the header asks for, or else the one in `Status.details`. */
function retryAfterMsOf(header: string | undefined, details: Readonly<Record<string, unknown>>): number | undefined {
  const hasHeader = header !== undefined && WHOLE_SECONDS.test(header);
  const seconds = hasHeader ? Number(header) : positive(details['retryAfterSeconds']);
  return seconds === undefined ? undefined : Math.min(seconds * 1000, MAX_RETRY_AFTER_MS);
}

function tryParseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined; // A proxy may not reply in JSON, and the HTTP status is enough.
  }
}

/** Server-side apply answers a schema mismatch with a bare 500. A retry cannot fix that. */
const isSchemaMismatch = (statusCode: number, message: string | undefined): boolean =>
  statusCode === 500 && message?.startsWith('failed to create typed patch object') === true;

function codeOf(statusCode: number, reason: string | undefined, message: string | undefined): ApiErrorCode {
  if (isSchemaMismatch(statusCode, message)) return 'Invalid';
  const listed = codeByReason[reason ?? ''] ?? codeByStatus[statusCode];
  if (listed) return listed;
  return statusCode >= 500 || statusCode === 0 ? 'Internal' : 'BadRequest';
}

/** Converts a `metav1.Status` from a reply's body or from a watch's ERROR event. */
export function errorFromStatus(status: unknown, httpStatus = 0, retryAfterHeader?: string): ApiError {
  const fields = isRecord(status) ? status : {};
  const details = isRecord(fields['details']) ? fields['details'] : {};
  const statusCode = httpStatus !== 0 ? httpStatus : (positive(fields['code']) ?? 0);
  const reason = nonEmptyText(fields['reason']);
  const message = nonEmptyText(fields['message']);
  const code = codeOf(statusCode, reason, message);
  const retryAfterMs = retryAfterMsOf(retryAfterHeader, details);
  return new ApiError(code, statusCode, message ?? `the API server answered ${statusCode}`, { reason, retryAfterMs });
}

/** Converts an HTTP error reply. */
export const errorFromReply = (httpStatus: number, body: string, retryAfterHeader?: string): ApiError =>
  errorFromStatus(tryParseJson(body), httpStatus, retryAfterHeader);

/** Builds the error for a missing or partial reply. The request may have taken effect. */
export function networkError(cause: unknown): ApiError {
  const code = isRecord(cause) ? nonEmptyText(cause['code']) : undefined;
  const suffix = code === undefined ? '' : ` (${code})`;
  return new ApiError('Network', 0, `no answer from the API server${suffix}`, { cause });
}
