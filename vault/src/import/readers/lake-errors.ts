/** Explains DuckDB's errors about a table. Their messages may quote rows, so only codes are passed on. */
import { ImportError } from '@scs/ingest';
import { errorKindIn } from './engine.ts';

/** A file's name may hold any word, such as `part-503` or `timeout=1`. */
const LOCATIONS = /\b[a-z3]+:\/\/[^\s'"]+|(?<=[\s'"])\/[^\s'"]+/g;
/** DuckDB writes a status and a code in the first of these ways, and the Delta kernel in the second. */
const HTTP_STATUS = /^(?:HTTP|IO) Error: .*?HTTP ([45]\d\d)\b|^IO Error: .*?status code: ([45]\d\d)\b/;
const STORE_CODE = /\)\n\n([A-Za-z]{1,60}): |<Code>([A-Za-z]{1,60})<\/Code>/;
const NETWORK_FAILURE = /Could not (establish|connect|resolve)|Connection error|timed? ?out|error sending/i;
/** Finds the name in a message such as `features: [Unknown("name")]`. */
const FEATURE_NAME = /[Ff]eatures?:? \W{0,2}(?:Unknown\(")?([\w-]{1,40})['"]/;
const GONE = 'a file of this version is gone; it may have been cleaned up';

const whyRefused = (status: number, message: string): string => {
  const code = STORE_CODE.exec(message)?.slice(1).find(Boolean);
  if (code === 'AccessDenied') return 'the credentials lack the permission s3:GetObject on its files';
  if (status === 404) return GONE;
  const advice = status === 403 && !code ? '; check that the credentials have s3:GetObject on its files' : '';
  return `its bucket answers ${code ?? status}${advice}`;
};

const whyUnreadable = (message: string): string => {
  if (/Permission Error/.test(message)) return "it refers to files outside of its folder, which a Vault doesn't read";
  if (/Permission denied/.test(message)) return "the Vault's user may not read one of its files (EACCES)";
  if (/No such file|not found|No files found/i.test(message)) return GONE;
  if (/unsupported|not implemented|not supported|unknown feature/i.test(message)) {
    const feature = FEATURE_NAME.exec(message)?.[1];
    if (feature) return `it uses the feature ${feature}, which DuckDB 1.5.5 can't read`;
    return "it uses a feature that DuckDB 1.5.5 can't read";
  }
  return `DuckDB fails on it (${errorKindIn(message)}); its log or one of its files may be damaged`;
};

/** `sessionEnd` is when the credentials of the read expire, if they are a role's. */
export const explainLake = (text: string, sessionEnd?: Date): ImportError => {
  if (sessionEnd && sessionEnd.getTime() <= Date.now())
    return new ImportError(
      'SourceUnavailable',
      "the read has outlasted its role's session; raise the role's maximum session duration, up to 12 hours",
    );
  const message = text.replaceAll(LOCATIONS, '');
  const status = Number(HTTP_STATUS.exec(message)?.slice(1).find(Boolean) ?? 0);
  if (status >= 500 || status === 429) return new ImportError('SourceUnavailable', `its bucket answers ${status}`);
  // The Delta kernel names its limit `retry_timeout` beside a status too.
  if (!status && NETWORK_FAILURE.test(message))
    return new ImportError('SourceUnavailable', 'its bucket does not answer');
  const why = status ? whyRefused(status, message) : whyUnreadable(message);
  return new ImportError('TableUnreadable', `the table can't be read: ${why}`);
};
