/** The parts of a Vault that say which database a source is, when it is read, and what came. */
import * as z from 'zod';
import { TimeZone } from '../core/schemas.ts';
import { column } from './deliveries.ts';

export const fileFormats = ['parquet', 'csv', 'jsonl', 'xlsx'] as const;
export const tableFormats = ['delta', 'iceberg'] as const;

const secretName = z
  .string()
  .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/)
  .max(200);

export const PostgresSource = z.object({
  host: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9.:-]*$/)
    .max(253)
    .describe('Name or address of the server.'),
  port: z.int().min(1).max(65_535).default(5432).describe('Port of the server.'),
  database: z.string().min(1).max(63).describe('Name of the database.'),
  secret: secretName.describe(
    'Secret with username and password of a role that only reads; and ca.crt, for an own authority.',
  ),
  sslMode: z
    .enum(['verify-full', 'verify-ca', 'require', 'disable'])
    .default('verify-full')
    .describe("How the connection is protected, as libpq's sslmode."),
  channelBinding: z
    .enum(['require'])
    .optional()
    .describe("Logs in only by SCRAM that is bound to TLS, as libpq's channel_binding."),
  query: z.string().min(1).max(10_000).describe('One SELECT.'),
  cursor: column(
    'Column of the query that grows with each new or changed row: a time or a whole number. Without it, each read takes all rows, and records whose rows are gone are deleted.',
  ).optional(),
  lookBack: z
    .int()
    .min(0)
    .max(1_000_000_000)
    .optional()
    .describe('How far behind the highest cursor each read begins: seconds of a time, or a number. 300 if absent.'),
  deletedRows: z
    .enum(['keep', 'remove'])
    .optional()
    .describe('What a comparison does with records whose rows are gone. Records that are read by a cursor need it.'),
});
export type PostgresSource = z.infer<typeof PostgresSource>;

export const serviceUrl = z
  .string()
  .regex(
    /^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/-]*)?$/,
  )
  .max(300);
export const IcebergCatalog = z.object({
  url: serviceUrl.describe('Address of the catalog, without /v1: https, or http to a Service of the cluster.'),
  table: z
    .string()
    .regex(/^[^.]+(\.[^.]+)+$/)
    .max(300)
    .describe('Namespace and name of the table, as shop.sales.'),
  warehouse: z.string().min(1).max(300).optional().describe('Warehouse. Polaris and Unity need it.'),
  secret: secretName
    .optional()
    .describe(
      "Secret with a token, or an OAuth client's id and secret as username and password; and ca.crt, for an own authority.",
    ),
  tokenUrl: serviceUrl
    .optional()
    .describe("Where the client gets its token; the catalog's /v1/oauth/tokens if absent."),
  scope: z.string().min(1).max(300).optional().describe('Scope of that token; catalog if absent.'),
  headers: z
    .array(
      z
        .string()
        .regex(/^[A-Za-z0-9-]+: [ -~]+$/)
        .max(300)
        .describe('A header, as "Polaris-Realm: sales".'),
    )
    .max(8)
    .optional()
    .describe('Further headers of each request. They are not secret.'),
});
export type IcebergCatalog = z.infer<typeof IcebergCatalog>;

export const Schedule = z.object({
  // A rule checks the form, so that a stored mistake fails only its own source.
  cron: z.string().max(100).describe('Minute, hour, day, month and weekday, as in a CronJob: "30 2 * * *".'),
  timeZone: TimeZone.optional().describe('Zone of those times, such as Europe/Berlin; UTC if absent.'),
  lateAfterHours: z
    .int()
    .min(1)
    .max(10_000)
    .optional()
    .describe('Hours without anything new, after which the source is late.'),
  compareAfterHours: z
    .int()
    .min(0)
    .max(10_000)
    .optional()
    .describe(
      'Hours after which a database or table that is read in parts is compared whole; 24 if absent, 0 for never.',
    ),
});
export type Schedule = z.infer<typeof Schedule>;

const time = (what: string) => z.string().max(32).describe(`${what}, RFC 3339.`);
export const MAX_SOURCES = 32;

/** More people may read a status than may see the records, so it has no counts. */
const Magnitude = z.enum(['none', 'some', 'thousands', 'millions']);

export const SourceStatus = z.object({
  name: z.string().max(520).describe('Name of the source, or its path.'),
  state: z
    .enum(['Waiting', 'Reading', 'Current', 'Failed'])
    .describe('Waiting: not read since it was changed, or its legal basis waits for consents.'),
  late: z.string().max(200).optional().describe('Why the source is late; absent if it is not.'),
  differs: z
    .string()
    .max(1024)
    .optional()
    .describe('Differences that the last full comparison could not repair, if any.'),
  message: z.string().max(1024).optional().describe('Why the last read failed, and what the source waits for.'),
  warning: z
    .string()
    .max(1024)
    .optional()
    .describe('Why revocations may be lost or a legal basis misses people, and the remedy.'),
  leftOut: z
    .object({
      erasedRows: Magnitude.optional().describe(
        "Rows of erased people that the source's imports have left out so far.",
      ),
      objectors: Magnitude.optional().describe(
        'People whom its legal basis does not cover, because they object to another usage.',
      ),
      uncovered: Magnitude.optional().describe(
        'People whom its legal basis does not cover, because they also have records without one.',
      ),
    })
    .optional()
    .describe(
      "What the Vault leaves out by people's wishes or for lack of a basis; never a count. `vault sources` has the counts.",
    ),
  lastReadTime: time('When the last read began that succeeded').optional(),
  nextReadTime: time('When the next read is due').optional(),
  overdueTime: time('For consents whose read fails or is slow: from when the Vault takes no new Task').optional(),
  lastDelivery: z
    .object({
      time: time('When it was stored'),
      what: z.string().max(600).describe('The files, or the version of the table.'),
      rows: Magnitude.describe('Rows that it added, replaced or deleted; never a count.'),
      hasNotes: z.boolean().describe('Whether "vault imports" has notes on it, or rows that were left out.'),
    })
    .optional()
    .describe('The last read that brought something new.'),
});
export type SourceStatus = z.infer<typeof SourceStatus>;
/** A Vault's report to its agent. `digest` identifies the sources that it has taken up. */
export const SourcesReport = z.object({ digest: z.string().max(64), sources: z.array(SourceStatus).max(MAX_SOURCES) });
export type SourcesReport = z.infer<typeof SourcesReport>;
