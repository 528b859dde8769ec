/** How a Vault takes receipts (class `parse`, rules T1, K1, K4). */
import * as z from 'zod';
import { Address } from '../core/schemas.ts';
import { S3Location } from './vault-storage.ts';

export const ReceiptsSpec = z.object({
  readers: z.int().min(1).max(64).default(1).describe('Reader slices. Each reads one picture at a time, on one core.'),
  perPersonPerDay: z.int().min(0).max(2000).default(50).describe('Pictures that one person may upload in 24 hours.'),
  limit: z
    .int()
    .min(0)
    .max(1_000_000_000)
    .optional()
    .describe('Receipts that the Vault holds at most; a million if absent.'),
  pictureDays: z
    .int()
    .min(1)
    .max(36_500)
    .optional()
    .describe(
      "Days after which a receipt's picture is deleted, while its records stay. Without it, pictures stay too.",
    ),
  digestSecret: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      "Secret whose entry `key` the group's Vaults share to find duplicates. Without it, receipts earn no quality rewards.",
    ),
  folders: z
    .array(
      z.object({
        path: z
          .string()
          .min(1)
          .max(512)
          .describe('Folder on the import volume or under the prefix, with one folder for each subject.'),
        s3: S3Location.optional().describe('Bucket that the folder is in, instead of the import volume.'),
        producer: Address.optional().describe('Account that earns by these receipts; the enterprise if absent.'),
      }),
    )
    .max(32)
    .default([])
    .describe('Folders of pictures and PDFs, in which the Vault looks for new files every ten minutes.'),
});
export type ReceiptsSpec = z.infer<typeof ReceiptsSpec>;
