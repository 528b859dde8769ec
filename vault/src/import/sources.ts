/** Reads a source of any kind, by the reader of that kind (`readers/`). */
import { kindOfSource, type Source, type SourceKind } from '@scs/protocol/resources';
import { CloudError } from '@scs/runtime/cloud';
import { causeList, ImportError, prefixed, type FileFormat } from '@scs/ingest';
import { namingOf } from '../store/subjects/spellings.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { sourceNameOf } from './delivery/delivery.ts';
import { takeBackListed } from './delivery/undo.ts';
import { checkSource, CONSENT_READING, deliver, type ImportResult, type Progress } from './import.ts';
import { deltaTable } from './readers/delta.ts';
import { readFiles } from './readers/files.ts';
import { icebergTable } from './readers/iceberg.ts';
import { readLake } from './readers/lake.ts';
import { readPostgres } from './readers/postgres.ts';
import {
  digestOf,
  ReplicaBehind,
  type Reading,
  type ReadOutcome,
  type SourceLocations,
  type SourceReader,
} from './readers/reader.ts';
import { trackDelivery, type ConsentRead } from './refused/debts.ts';
import { noteGoneFiles } from './refused/gone-files.ts';

const READERS: Readonly<Record<SourceKind, (source: Source) => SourceReader>> = {
  postgres: ({ postgres }) => readPostgres(postgres!),
  delta: () => readLake(deltaTable),
  iceberg: () => readLake(icebergTable),
  files: ({ format }) => readFiles(format as FileFormat),
};
const readerOf = (source: Source): SourceReader => {
  const kind = kindOfSource(source);
  if (!kind) throw new ImportError('MappingInvalid', 'a source needs format and path, or postgres');
  return READERS[kind.name](source);
};

export interface ReadOptions {
  readonly store: VaultStore;
  readonly places: SourceLocations;
  readonly progress: Progress;
  readonly others?: readonly Source[];
  readonly signal?: AbortSignal;
  readonly now?: () => number;
  /** Reads all rows of a database or table, and stores the difference. */
  readonly isComparing?: boolean;
  /** Lets the read remove most of the source's records. */
  readonly isConfirmed?: boolean;
  readonly wasRead?: boolean;
  readonly isDaily?: boolean;
  /** With this, a refused delivery stays due. */
  readonly consentRead?: ConsentRead | undefined;
  /** Called after each delivery, even if a later one fails. */
  readonly onDelivery?: (name: string, result: ImportResult, isComparing: boolean) => void;
}

/** Returns a fault that can wait for the end of the read, under `name`. Throws any other. */
const deferrableFault = (error: unknown, name: string, source: Source): ImportError => {
  if (error instanceof CloudError && error.code === 'CloudMissing' && !name.endsWith('/'))
    throw new ImportError('FileMissing', `${name} is not in its bucket`);
  if (!(error instanceof ImportError)) throw error;
  const fault = new ImportError(error.code, `${name}: ${error.message}`);
  if (fault.code === 'NothingMapped' || source.consents) return fault;
  throw fault;
};

/**
 * Returns the scope under which a source of consents remembers how far it was read. It changes with
 * the mapping and with the kind of the subjects' names, because the same rows then mean other
 * consents, and must be read again.
 */
const consentScopeOf = async (store: VaultStore, { consents }: Source): Promise<string> => {
  const naming = await store.database.read(namingOf);
  return `consents ${digestOf([consents, naming, CONSENT_READING])}`;
};

/**
 * Reads a source once. Throws CloudError, or an ImportError that names the file. A file or folder
 * without usable rows does not block the others, and is reported at the end. The same holds for any
 * refused file of consents, because the later ones may have revocations (C4).
 */
export const readSource = async (source: Source, options: ReadOptions): Promise<ReadOutcome> => {
  const {
    isComparing = false,
    isConfirmed = false,
    wasRead = false,
    isDaily = false,
    others = [],
    now = Date.now,
  } = options;
  const { store, places, progress, signal = new AbortController().signal, onDelivery, consentRead } = options;
  const faults: ImportError[] = [];
  const throwFirstFault = (): void => {
    if (faults[0]) throw faults[0];
  };
  const reading: Reading = {
    scope: source.domain ?? (await consentScopeOf(store, source)),
    store,
    source,
    places,
    others,
    signal,
    now,
    isComparing,
    isConfirmed,
    wasRead,
    isDaily,
    named: async (name, work) => {
      const say = prefixed(`${name}: `, progress);
      try {
        return await work(say);
      } catch (error) {
        // The status has the causes without their values. Only the owner's command gets these lines.
        if (error instanceof ImportError) for (const line of causeList(error)) say(line);
        faults.push(deferrableFault(error, name, source));
        return undefined;
      }
    },
    deliver: async (file, say, delivery) => {
      const { name = '', version } = delivery;
      const importFile = (): Promise<ImportResult> => deliver(store, source, file, say, { ...delivery, isConfirmed });
      const described = { ...delivery, name, file, mapping: source.consents, isTable: version !== undefined };
      const result = await (consentRead
        ? trackDelivery(store, { ...described, ...consentRead }, say, importFile)
        : importFile());
      onDelivery?.(name, result, isComparing);
      return result;
    },
  };
  await reading.named(sourceNameOf(source), (say) => {
    // Reject an invalid mapping before downloading anything.
    checkSource(store, source);
    return takeBackListed(store, source, say);
  });
  throwFirstFault();
  const outcome = await readerOf(source)(reading);
  throwFirstFault();
  const behind = outcome?.behind;
  if (behind) throw new ReplicaBehind(`${sourceNameOf(source)}: ${behind.message}`, behind.completeUntil);
  if (consentRead) await noteGoneFiles(reading, consentRead, progress);
  return outcome!;
};
