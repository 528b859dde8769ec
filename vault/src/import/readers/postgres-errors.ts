/**
 * Explains the errors of PostgreSQL and libpq. Their messages may quote rows, so only names from
 * the query are passed on.
 */
import type { PostgresSource } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';

const ABOUT_THE_QUERY =
  /ERROR: +((column|relation|schema) [\w." -]{1,130} does not exist|column reference "[^"]{1,63}" is ambiguous|permission denied for [a-z ]{1,20} \w{1,63}|syntax error at (end of input|or near "[^"\n]{1,40}"))/;

/** PostgreSQL says this only when it is asked whether row security filters a query. */
export class RowSecurity extends ImportError {}

export const explainPostgres =
  ({ host, port, database, secret, sslMode }: PostgresSource) =>
  (message: string): ImportError => {
    const server = `PostgreSQL at ${host}:${port}`;
    const refusals = [
      [
        /password authentication failed|no password supplied/,
        `${server} does not take the username and password of Secret ${secret}; the password is wrong or has expired`,
      ],
      [/is not permitted to log in|role "[^"]*" does not exist/, `the role of Secret ${secret} may not log in`],
      [
        /pg_hba\.conf/,
        `${server} does not admit this role from the Vault's address with sslMode ${sslMode} (pg_hba.conf)`,
      ],
      [/database "[^"]*" does not exist/, `${server} has no database ${database}`],
      [/permission denied for database/, `the role of Secret ${secret} lacks CONNECT on database ${database}`],
      [/does not support SSL/, `${server} has no TLS; turn it on there, or set sslMode: disable`],
      [/channel binding/, `${server} does not log in by SCRAM over TLS, which channelBinding demands`],
      [/does not match host name/, `the certificate of ${server} has another name; use that as host`],
      [
        /certificate verify failed|root certificate/,
        `the certificate of ${server} is not trusted or has expired; put its authority into Secret ${secret} as ca.crt`,
      ],
    ] as const;
    const isConnecting = /Unable to connect to Postgres/.test(message);
    const [, refusal] = (isConnecting && refusals.find(([sign]) => sign.test(message))) || [];
    if (refusal !== undefined) return new ImportError('DatabaseRefused', refusal);
    if (isConnecting) {
      const why = /too many|remaining connection slots/.test(message) ? 'has no connection free' : 'does not answer';
      return new ImportError('SourceUnavailable', `${server} ${why}`);
    }
    const secured = /would be affected by row-level security policy for table "([^\n]{1,63})"/.exec(message)?.[1];
    if (secured !== undefined)
      return new RowSecurity('QueryFailed', `row security of table ${secured} decides which rows the role sees`);
    const fault = ABOUT_THE_QUERY.exec(message)?.[1];
    if (fault !== undefined) return new ImportError('QueryFailed', `PostgreSQL says: ${fault}`);
    if (/read-only transaction|data-modifying statement|multiple commands/.test(message))
      return new ImportError('QueryFailed', 'the query must be one SELECT that changes nothing');
    if (/canceling statement/.test(message))
      return new ImportError('QueryFailed', `${server} cancelled the query; look at the role's statement_timeout`);
    if (
      /terminating connection|server closed|no connection|could not (receive|send)|SSL (SYSCALL|error|connection has been closed)|connection (not open|reset)/.test(
        message,
      )
    )
      return new ImportError('SourceUnavailable', `${server} went away during the read`);
    return new ImportError(
      'QueryFailed',
      // In every language, two spaces follow the severity of the server's messages.
      /\S: {2}\S/.test(message)
        ? `the query failed; the log of ${server} says why`
        : "the query ran, but the Vault can't read one of its values; cast the mapped columns of unusual types to text",
    );
  };
