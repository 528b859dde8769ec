/** Runs a Vault's `import --check` on this machine. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatOfFile, importAttributesOf, type GivenConsentSettings } from '@scs/ingest';
import { dryRunConsents, dryRunRecords, stagedRowsSql, type DryRun, type RecordCheck } from '@scs/ingest/staging';
import { stagingRules } from './import-file.ts';
import { inFile, Scratch } from '../files/scratch.ts';

export interface LocalFile {
  readonly path: string;
  /** The name in messages, if the file is a copy. */
  readonly name?: string;
  readonly encoding: string | undefined;
  readonly say: DryRun['say'];
  readonly progress: DryRun['say'];
  readonly signal: AbortSignal;
}
export type LocalCheck = Pick<RecordCheck, 'domain' | 'mapping' | 'preset' | 'onResult' | 'postgres'>;

const PROGRESS_MS = 10_000;

/** Runs `check` in a temporary database, with progress lines. Its errors name the file. */
const inScratch = async (
  { path, name = path, encoding, say, progress, signal }: LocalFile,
  check: (run: DryRun) => Promise<void>,
): Promise<void> => {
  using scratch = await Scratch.open(signal);
  using _ = setInterval(() => progress(`Still checking ${name}.`), PROGRESS_MS);
  try {
    await check({
      host: scratch,
      file: { path, format: await formatOfFile(path), encoding },
      name,
      say,
      connected: async (work, table) => {
        await scratch.makeRoomFor(table);
        return work(scratch.sql);
      },
      // Only a Vault knows which kind of names its subjects have.
      identify: (_, staged) => Promise.resolve({ staged, rows: stagedRowsSql(staged) }),
    });
  } catch (cause) {
    inFile(name)(cause);
  }
};

/** Throws ScsError with the code and the message with which a Vault would refuse the file. */
export const checkRecordFile = (file: LocalFile, catalogue: Catalogue, check: LocalCheck): Promise<void> =>
  inScratch(file, (run) =>
    dryRunRecords(run, {
      ...check,
      attributes: importAttributesOf(catalogue, check.domain),
      catalogue,
      rulesOf: (mapping) => stagingRules(catalogue, check.domain, mapping),
    }),
  );

/** Throws as `checkRecordFile` does. */
export const checkConsentFile = (file: LocalFile, check: GivenConsentSettings): Promise<void> =>
  inScratch(file, (run) => dryRunConsents(run, check));
