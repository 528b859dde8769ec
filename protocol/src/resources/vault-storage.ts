/** The parts of a Vault's spec for its journal, backups and data sources (rules B8, K4). */
import * as z from 'zod';
import { normalizations } from '../catalogue/catalogue.ts';
import { usages } from '../governance/policy.ts';
import { ActorReference, Address, Decimal, TimeZone } from '../core/schemas.ts';
import { column, consentFields, corrections, SubjectNaming } from './deliveries.ts';
import { fileFormats, IcebergCatalog, PostgresSource, Schedule, serviceUrl, tableFormats } from './source-reading.ts';
import { consentKinds } from './matching.ts';

const region = z
  .string()
  .regex(/^[a-z0-9-]{1,40}$/)
  .max(40)
  .describe('Region that requests are signed for.');
const endpoint = z
  .string()
  .regex(/^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?$/)
  .max(253)
  .describe("Other than Amazon's: https, or http to a Service of the cluster.");

export const S3Location = z.object({
  bucket: z
    .string()
    .regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/)
    .max(63)
    .describe('Bucket.'),
  prefix: z
    .string()
    .regex(/^[A-Za-z0-9._/-]*$/)
    .max(200)
    .default('')
    .describe('The prefix of object names.'),
  region,
  endpoint: endpoint.optional(),
});
export type S3Location = z.infer<typeof S3Location>;

export const AzureLocation = z.object({
  account: z
    .string()
    .regex(/^[a-z0-9]{3,24}$/)
    .max(24)
    .describe('Storage account.'),
  container: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$/)
    .max(63)
    .describe('Container.'),
  prefix: S3Location.shape.prefix,
  endpoint: serviceUrl.optional().describe('URL of the account, if it is not https://ACCOUNT.blob.core.windows.net.'),
});
export type AzureLocation = z.infer<typeof AzureLocation>;
const azure = AzureLocation.optional().describe('Container in Azure Blob Storage, in place of `s3`.');

export const Segments = z.object({
  s3: S3Location.optional().describe('Bucket of the copies. It never holds a key.'),
  azure,
});
export type BucketPlace = S3Location | AzureLocation;
/** Returns the bucket that a part of a Vault's spec names, in either kind of store. */
export const bucketPlaceOf = (part?: z.infer<typeof Segments>): BucketPlace | undefined => part?.s3 ?? part?.azure;

const volumeClaim = (what: string) =>
  z.string().min(1).max(253).optional().describe(`PersistentVolumeClaim of ${what}.`);

export const Encryption = z.object({
  kms: z
    .object({
      keyId: z
        .string()
        .regex(/^[A-Za-z0-9:/_-]+$/)
        .max(300)
        .describe('Id, ARN or alias/NAME of the key.'),
      region,
      endpoint: endpoint.optional(),
    })
    .describe("KMS that speaks AWS KMS's protocol; its key wraps the data key and never leaves it."),
});
export const Resources = z.object({
  memoryMiB: z
    .int()
    .min(1024)
    .max(262_144)
    .default(2048)
    .describe('Memory that the Vault may use, scratch included; its database takes half of it.'),
  scratchMiB: z
    .int()
    .min(64)
    .max(1024)
    .default(256)
    .describe('Memory-backed scratch, in which the Vault writes and merges one range of a snapshot at a time.'),
  rangeRecords: z
    .int()
    .min(100)
    .max(16_000_000)
    .optional()
    .describe(
      "Records at which a range of a snapshot is cut; 2 million if left out. A slice's pods take one range at a time.",
    ),
});
/** Settings of the claim that the agent makes where the manifest names neither claim nor bucket. */
const ownClaim = (size: string) => ({
  size: z
    .string()
    .max(16)
    .optional()
    .describe(`Size of the claim that the agent makes, as a Kubernetes quantity; ${size} if absent.`),
  storageClassName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe('Class of the claim that the agent makes; that of spec.storage if absent.'),
});
export const Journal = z.object({
  volumeClaim: volumeClaim('the copy, on storage that backups and failures of the first do not share'),
  s3: S3Location.optional().describe('Bucket of the copy. The Vault refuses a store that ignores If-None-Match.'),
  azure,
  ...ownClaim('that of spec.storage'),
  rebuildAt: z
    .int()
    .min(1)
    .optional()
    .describe(
      "Rebuilds a lost copy from the Vault's volume, which you vouch is the latest. Give the entry that JournalLost names.",
    ),
  lost: z
    .boolean()
    .default(false)
    .describe('Declares the copy lost for good: budgets count as spent and consents as revoked (rule B8).'),
});
export const Backup = z.object({
  enabled: z.boolean().optional().describe('With false, no backups are made, and a lost volume loses all records.'),
  volumeClaim: volumeClaim('the backups'),
  s3: S3Location.optional().describe('Bucket of the backups.'),
  azure,
  ...ownClaim('that of spec.storage for each backup kept, and one more,'),
  everyHours: z.int().min(1).max(168).default(24).describe('Hours between two backups.'),
  keep: z.int().min(1).max(100).default(7).describe('Backups kept; older ones are removed.'),
  restore: z
    .string()
    .regex(/^(latest|[0-9]{8}T[0-9]{6}Z)$/)
    .max(16)
    .optional()
    .describe('Backup that a Vault with an empty volume begins with: "latest" or its id.'),
});
export type Backup = z.infer<typeof Backup>;
/** Returns the settings of a Vault's backups, or undefined if its owner has opted out. */
export const backupsOf = ({ backup }: { readonly backup?: Backup | undefined }): Backup | undefined =>
  backup?.enabled === false ? undefined : Backup.parse(backup ?? {});

const CsvOptions = z.object({
  delimiter: z
    .string()
    .regex(/^[^"\r\n]$/)
    .max(1)
    .optional()
    .describe('Between cells. Without it, the first rows show it.'),
  encoding: z
    .string()
    .min(1)
    .max(40)
    .optional()
    .describe('The character encoding of files without a byte order mark, such as windows-1252; absent = UTF-8.'),
  columns: z
    .array(column('Name of a column.'))
    .min(1)
    .max(500)
    .optional()
    .describe('Names of the columns, for files without a header.'),
});
const filterValues = (what: string) =>
  z.array(z.string().max(200).describe('A value.')).min(1).max(50).optional().describe(what);
const RowFilter = z.object({
  column: column('Column that decides.'),
  is: filterValues('Values of the rows that are read, in any letter case; "" is an empty cell.'),
  isNot: filterValues('Values of the rows that are left out.'),
});
const tableColumns = (what: string) => z.array(column('A column of the table.')).max(500).optional().describe(what);
export const Mapping = z.object({
  subject: column("Column of the subject's name.").default('subject'),
  producer: Address.optional().describe(
    'Producer of all records; without it, `producerColumn` says, or else it is the enterprise.',
  ),
  producerColumn: column("Column of the producer's address.").default('producer'),
  key: column(
    'Column that names a record among those of its subject; a row that repeats a record is left out.',
  ).optional(),
  keyWith: z
    .array(column('Name of a column.'))
    .max(8)
    .optional()
    .describe("Columns that name a record together with `key`, such as the number of a receipt's line."),
  ...corrections,
  cumulative: z
    .boolean()
    .optional()
    .describe('Files repeat what earlier files had: records that are held already, with equal values, are left out.'),
  missing: z
    .array(z.string().max(254).describe('A marker.'))
    .max(20)
    .optional()
    .describe('Markers of a missing value, besides an empty cell. Without it: NULL, NaN and the like.'),
  verbatim: z
    .boolean()
    .optional()
    .describe("Stores texts as a database has them: spaces stay, and neither '' nor the word NULL is missing."),
  timeZone: TimeZone.optional().describe(
    'Where instants (timestamps and texts in UTC, Unix times) have their day and time, such as Europe/Berlin.',
  ),
  computed: z
    .array(
      z.object({
        column: column("Name of the column. It replaces the file's column of that name."),
        sql: z
          .string()
          .min(1)
          .max(2000)
          .describe("SQL expression over the file's cells of one row, such as hb / 0.6206."),
      }),
    )
    .max(100)
    .optional()
    .describe("Columns that are computed from each row. The other settings name them like the file's own."),
  where: z.array(RowFilter).max(8).optional().describe('Conditions that a row must all meet to be read.'),
  sheet: z
    .string()
    .min(1)
    .max(100)
    .optional()
    .describe('Sheet of a workbook; the first that has the columns if absent.'),
  csv: CsvOptions.optional().describe('Options for reading CSV files.'),
  attributes: z
    .array(
      z.object({
        attribute: z.string().min(1).max(100).describe('Canonical attribute, or its short name in the table file.'),
        column: column('Column that it is read from.'),
        dateFormat: z
          .string()
          .regex(/^[^\r\n]+$/)
          .max(40)
          .optional()
          .describe(
            'The date format. For text, a strptime pattern such as %d.%m.%Y. For numbers: excel, unix-days, unix-seconds, unix-millis, unix-micros, unix-nanos. Without it: YYYY-MM-DD.',
          ),
        latestYear: z
          .int()
          .min(2000)
          .max(2099)
          .optional()
          .describe('Latest year that two digits (%y) stand for. Without it: 2068.'),
        missing: z
          .array(z.string().max(254).describe('A marker.'))
          .max(100)
          .optional()
          .describe('Further markers of a missing value in this column, such as -99.'),
        scale: z
          .int()
          .min(0)
          .max(6)
          .optional()
          .describe('For amounts: the decimal places that become part of the whole number. With 2, $12.50 is 1250.'),
        decimal: z
          .enum(['point', 'comma'])
          .optional()
          .describe('For amounts: the decimal mark. The other one may group thousands.'),
        round: z
          .boolean()
          .optional()
          .describe(
            'For amounts: rounds the places beyond `scale`, a half away from zero. Without it they do not map.',
          ),
        currency: z
          .string()
          .min(1)
          .max(3)
          .optional()
          .describe('For amounts: the sign that they may have, such as $, EUR or %. Those with another do not map.'),
        hashed: z
          .enum([...normalizations, 'exact'])
          .optional()
          .describe(
            'For identifiers hashed with SHA-256, in hex or Base64: the normalization that was applied first, or exact for a code.',
          ),
        countryCode: SubjectNaming.shape.countryCode.describe(
          'For phone numbers: the calling code of those that are written without one, such as 65.',
        ),
        values: z
          .array(
            z.object({
              from: z.string().max(200).describe('Value in the file.'),
              to: z.string().max(200).describe('Value that it stands for.'),
            }),
          )
          .max(200)
          .default([])
          .describe('A mapping of values. If it has entries, any other value is invalid.'),
        keepOthers: z.boolean().optional().describe('Reads the cells that `values` does not name as they are.'),
      }),
    )
    .max(508)
    .default([])
    .describe('Attributes whose column has another name, format or other values.'),
  clampOutside: tableColumns('Columns whose values outside their range count as its nearer end.'),
  dropOutside: tableColumns('Columns whose values outside their range or list count as missing.'),
  accept: z
    .array(z.string().min(1).max(250).describe('A doubt as a refusal names it, such as missing-codes:age.'))
    .max(500)
    .optional()
    .describe('Doubts that refuse no file, because the files are right as they are.'),
  others: z
    .enum(['ignore', 'report'])
    .optional()
    .describe(
      'The action for unmapped columns: ignore them, or report their name, type and coverage band, in public (S3).',
    ),
  unmatched: z
    .enum(['refuse', 'skip'])
    .default('refuse')
    .describe('The action for an invalid record: refuse the file, or skip it and count it by column and reason.'),
});
export type Mapping = z.infer<typeof Mapping>;

export const ConsentMapping = z.object({
  ...consentFields,
  csv: CsvOptions.optional().describe('Options for reading CSV files.'),
});
export type ConsentMapping = z.infer<typeof ConsentMapping>;

export const Source = z.object({
  name: z
    .string()
    .min(1)
    .max(63)
    .optional()
    .describe('Names the source in reports, and for `mapping.replaces`; without it, its path does.'),
  domain: z.string().min(1).max(100).optional().describe('Domain that the records belong to.'),
  consents: ConsentMapping.optional().describe('How columns become consents, in place of `domain` and `mapping`.'),
  takenBack: z
    .array(z.string().min(1).max(512).describe('A file, as "vault imports" names it.'))
    .max(20)
    .optional()
    .describe('Files whose import is taken back, and which are not read while they are listed.'),
  format: z
    .enum([...fileFormats, ...tableFormats])
    .optional()
    .describe('Format of the files, or of the table.'),
  path: z
    .string()
    .min(1)
    .max(512)
    .optional()
    .describe(
      'File or table under the import volume, or under the prefix; a / at the end: all files of that format there and below.',
    ),
  s3: S3Location.optional().describe('Bucket that the file is in, instead of the import volume.'),
  azure,
  catalog: IcebergCatalog.optional().describe('REST catalog that names the current version of an Iceberg table.'),
  postgres: PostgresSource.optional().describe('Query of a PostgreSQL database, in place of `format` and `path`.'),
  schedule: Schedule.optional().describe(
    'When it is read; without it, at each start and after each change, and for consents also daily.',
  ),
  overdueAfterHours: z
    .int()
    .min(1)
    .max(10_000)
    .optional()
    .describe(
      'For consents: hours that a due read may go without success, before the Vault takes no new Task; 24 if absent.',
    ),
  whole: z
    .boolean()
    .optional()
    .describe(
      "For consents: each file, or the table, has everybody's latest decision, revocations included. A newer export then replaces a refused one.",
    ),
  waived: z
    .array(z.string().min(1).max(20).describe("An ID from the Vault's status."))
    .max(20)
    .optional()
    .describe('For consents: refused deliveries that the Vault no longer waits for.'),
  grant: z
    .array(z.enum(consentKinds).describe('A usage, or matching.'))
    .min(1)
    .max(consentKinds.length)
    .optional()
    .describe(
      "Usages for which the people of this source's records count while it is stated here, unless they object to any usage or were erased. It needs `basis`.",
    ),
  basis: z
    .string()
    .max(200)
    .regex(/^ *[^ \t\r\n][^\t\r\n]*$/)
    .optional()
    .describe('The legal basis of `grant`, in one line. Each subject is shown it.'),
  mapping: Mapping.optional().describe(
    'How columns become canonical attributes; without it they are named after them.',
  ),
});
export type Source = z.infer<typeof Source>;

export const Quota = z.object({
  actor: ActorReference.optional().describe(
    'Name or address of the actor that it limits; without it: each actor that no other quota names.',
  ),
  usage: z.enum(usages).optional().describe('Usage category that it limits; without it: all together.'),
  openTasks: z.int().min(0).max(100_000).optional().describe('Tasks that hold a reservation at a time.'),
  tasksPerDay: z.int().min(0).max(1_000_000).optional().describe('Reservations in 24 hours.'),
  microRhoPerDay: Decimal.optional().describe('Micro-rho reserved in 24 hours.'),
});
export type Quota = z.infer<typeof Quota>;
