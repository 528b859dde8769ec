/**
 * Explains the errors of PostgreSQL and libpq. Their messages may quote rows, so only names from
 * the query are passed on.
 */
import type { PostgresSource } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';
import { errorKindIn } from './engine.ts';

/** Captures the messages that quote only the query: a wrong name, a missing right, bad syntax. */
const ABOUT_THE_QUERY =
  /ERROR: +((column|relation|schema) [\w." -]{1,130} does not exist|column reference "[^"]{1,63}" is ambiguous|permission denied for [a-z ]{1,20} \w{1,63}|syntax error at (end of input|or near "[^"\n]{1,40}"))/;
const ROW_SECURITY_TABLE = /would be affected by row-level security policy for table "([^\n]{1,63})"/;
const CONNECTION_LOST =
  /terminating connection|server closed|no connection|could not (receive|send)|SSL (SYSCALL|error|connection has been closed)|connection (not open|reset)/;
/** Captures the words of libpq and the server for a connection that may work later. */
const AWAY =
  /could not translate host name|Connection refused|timeout expired|Connection timed out|No route to host|the database system is [a-z ]{1,40}/;
/** In every language, two spaces follow the severity of the server's messages. */
const FROM_THE_SERVER = /\S: {2}\S/;

/** PostgreSQL says this only when it is asked whether row security filters a query. */
export class RowSecurity extends ImportError {}

const serverOf = ({ host, port }: PostgresSource): string => `PostgreSQL at ${host}:${port}`;

/** Says which setting or credential made a connection fail, if one did. */
const whyRefused = (source: PostgresSource, message: string): string | undefined => {
  const { database, secret, sslMode } = source;
  const server = serverOf(source);
  if (/password authentication failed|no password supplied/.test(message))
    return `${server} does not take the username and password of Secret ${secret}; the password is wrong or has expired`;
  if (/is not permitted to log in|role "[^"]*" does not exist/.test(message))
    return `the role of Secret ${secret} may not log in`;
  if (/pg_hba\.conf/.test(message))
    return `${server} does not admit this role from the Vault's address with sslMode ${sslMode} (pg_hba.conf)`;
  if (/database "[^"]*" does not exist/.test(message)) return `${server} has no database ${database}`;
  if (/permission denied for database/.test(message))
    return `the role of Secret ${secret} lacks CONNECT on database ${database}`;
  if (/does not support SSL/.test(message)) return `${server} has no TLS; turn it on there, or set sslMode: disable`;
  if (/channel binding/.test(message))
    return `${server} does not log in by SCRAM over TLS, which channelBinding demands`;
  if (/does not match host name/.test(message))
    return `the certificate of ${server} has another name; use that as host`;
  if (/certificate verify failed|root certificate/.test(message))
    return `the certificate of ${server} is not trusted or has expired; put its authority into Secret ${secret} as ca.crt`;
  return undefined;
};

const connectionError = (source: PostgresSource, message: string): ImportError => {
  const refusal = whyRefused(source, message);
  if (refusal !== undefined) return new ImportError('DatabaseRefused', refusal);
  const unavailable = (why: string): ImportError => new ImportError('SourceUnavailable', `${serverOf(source)} ${why}`);
  if (/too many|remaining connection slots/.test(message)) return unavailable('has no connection free');
  const words = AWAY.exec(message)?.[0];
  if (words !== undefined) return unavailable(`does not answer (${words})`);
  return unavailable(message.includes('FATAL:') ? 'refuses the connection; its log says why' : 'does not answer');
};

const queryError = (source: PostgresSource, message: string): ImportError => {
  const server = serverOf(source);
  const secured = ROW_SECURITY_TABLE.exec(message)?.[1];
  if (secured !== undefined)
    return new RowSecurity('QueryFailed', `row security of table ${secured} decides which rows the role sees`);
  const fault = ABOUT_THE_QUERY.exec(message)?.[1];
  if (fault !== undefined) return new ImportError('QueryFailed', `PostgreSQL says: ${fault}`);
  if (/read-only transaction|data-modifying statement|multiple commands/.test(message))
    return new ImportError('QueryFailed', 'the query must be one SELECT that changes nothing');
  if (/conflict with recovery/.test(message))
    return new ImportError(
      'QueryFailed',
      `${server} is a standby, and cancelled the query to go on with its replay; set hot_standby_feedback = on there, or raise max_standby_streaming_delay`,
    );
  const cancelledBy = /canceling statement due to ([a-z ]{1,30})/.exec(message)?.[1];
  if (cancelledBy === 'statement timeout')
    return new ImportError('QueryFailed', `${server} cancelled the query; look at the role's statement_timeout`);
  if (cancelledBy !== undefined)
    return new ImportError('QueryFailed', `${server} cancelled the query (${cancelledBy})`);
  if (CONNECTION_LOST.test(message)) return new ImportError('SourceUnavailable', `${server} went away during the read`);
  if (FROM_THE_SERVER.test(message))
    return new ImportError('QueryFailed', `the query failed; the log of ${server} says why`);
  return new ImportError(
    'QueryFailed',
    `the copy failed (${errorKindIn(message)}); if a mapped column has an unusual type, cast it to text`,
  );
};

export const explainPostgres =
  (source: PostgresSource) =>
  (message: string): ImportError =>
    /Unable to connect to Postgres/.test(message) ? connectionError(source, message) : queryError(source, message);
