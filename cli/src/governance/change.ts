/** Builds a change from the options of `propose`. The caller validates its schema. */
import * as z from 'zod';
import { tryChanges, type Catalogue, type CatalogueChange } from '@scs/protocol/catalogue';
import { MAX_CATALOGUE_CHANGES, Seat } from '@scs/protocol/governance';
import { tableOf, tablesOf } from '@scs/protocol/sql';
import { parseYaml, ScsError, UsageError } from '@scs/client/core';
import { rulesInForce, tryFindGenesis } from '@scs/client/cluster';
import { isTableFile, parseTableFile } from '@scs/client/tables';
import { readApproval } from './approval.ts';
import {
  invalidFileError,
  isCatalogueChange,
  readChanges,
  type ParsedCatalogueChanges,
} from '../genesis/catalogue-file.ts';
import { optionsHelp, type Invocation, type InvocationOf, type Options } from '../shell/command.ts';
import { readManifestFile } from '../shell/manifest-file.ts';
import { ALLOW_OPTION, parseAllowOption, parseRetireOption } from '../source/allowed.ts';
import { catalogueChangesIn, listProposals } from './objects.ts';

export const CHANGE_OPTIONS = {
  set: { value: 'NAME=VALUE', help: 'a parameter of the policy; group policy --parameters lists them' },
  ...ALLOW_OPTION,
  retire: {
    value: 'HEX',
    help: 'a measurement or host data that is no longer allowed. These three repeat and combine',
  },
  protocol: { value: 'VERSION', help: 'the version of the protocol to move to. It combines with the three above' },
  replenish: { value: 'USAGE', help: 'spent privacy budgets of that usage come back' },
  dismiss: { value: 'ADDRESS', help: 'that enterprise finishes its tasks and leaves, or that submitter asks no more' },
  'close-epoch': {
    help: 'the open epoch ends as soon as this is accepted. From version 5 on it combines with the first three,\nand with a change of the catalogue',
  },
  file: {
    short: 'f',
    value: 'FILE',
    help: 'a table file, a change such as { kind: catalogue, ... }, or what masters replace propose wrote',
  },
} satisfies Options;

const parseSetOption = (pairs: readonly string[]): Readonly<Record<string, string>> => {
  const set = new Map<string, string>();
  for (const pair of pairs) {
    const [, name, value] = /^([^=]+)=(.+)$/.exec(pair) ?? [];
    if (!name || !value) throw new UsageError(`--set takes NAME=VALUE, such as windows.challenge=10m, not ${pair}.`);
    if (set.has(name)) throw new UsageError(`--set names ${name} twice.`);
    set.set(name, value);
  }
  return Object.fromEntries(set);
};

/** Combines --set, --allow and --retire. Undefined if none of them is given. */
const policyChange = ({ texts }: Invocation<'set' | 'allow' | 'retire'>): object | undefined => {
  const set = texts('set');
  const parts = {
    ...(set.length > 0 && { set: parseSetOption(set) }),
    ...parseAllowOption(texts('allow')),
    ...parseRetireOption(texts('retire')),
  };
  return Object.keys(parts).length > 0 ? { kind: 'policy', ...parts } : undefined;
};

export interface ProposedChange {
  readonly change: unknown;
  /**
   * Present for a file of catalogue changes. Throws a ScsError that lists the file's faults, if
   * any.
   */
  readonly checkFile?: () => Promise<void>;
}

/**
 * Returns the catalogue in force plus the changes that wait for the epoch's end, or undefined if no
 * group is reachable.
 */
const nextCatalogue = async (
  invocation: Invocation,
): Promise<{ catalogue: Catalogue; isCurrent: boolean } | undefined> => {
  const genesis = await tryFindGenesis(invocation);
  if (!genesis) return undefined;
  const { catalogue, isCurrent } = await rulesInForce(invocation, genesis);
  const accepted = isCurrent
    ? (await listProposals(invocation)).filter(({ status }) => status?.state === 'accepted')
    : [];
  const staged = accepted.flatMap(catalogueChangesIn);
  return { catalogue: tryChanges(catalogue, staged).catalogue, isCurrent };
};
/**
 * Lists the tables (domains) that get a stored field with `directlyQueryable`, but still have no
 * column in SQL. That setting makes no column of a number.
 */
const addedWithoutColumns = (base: Catalogue, changes: readonly CatalogueChange[]): readonly string[] => {
  const { catalogue } = tryChanges(base, changes);
  const domains = changes.flatMap((change) =>
    change.kind === 'addCanonical' && change.attribute.directlyQueryable ? [change.attribute.domain] : [],
  );
  return [...new Set(domains)].filter(
    (domain) => tableOf(catalogue, domain) && !tablesOf(catalogue).some(({ name }) => name === domain),
  );
};

/**
 * Throws a ScsError that lists the file's faults. If only the genesis' catalogue is known, which
 * may be out of date, a well-formed file gets a warning instead.
 */
const checkCatalogueFile = async (
  invocation: Invocation,
  file: string,
  { changes, isWellFormed, faultsOn }: ParsedCatalogueChanges,
): Promise<void> => {
  const next = await nextCatalogue(invocation);
  const faults = faultsOn(next?.catalogue);
  if (faults.length > 0 && (next?.isCurrent || !isWellFormed)) throw invalidFileError(file, 'ProposalInvalid', faults);
  if (faults.length > 0)
    invocation.err(
      `Warning: no cluster shows the catalogue in force. Against that of the genesis, ${file} has faults:\n${faults.join('\n')}`,
    );
  if (!next) return;
  for (const domain of addedWithoutColumns(next.catalogue, changes))
    invocation.err(
      `Warning: SQL will see no table ${domain}, because directlyQueryable makes no column of a number. A table file makes one of each line.`,
    );
};

const catalogueChange = async (
  invocation: Invocation<never, 'close-epoch'>,
  file: string,
  parsed: ParsedCatalogueChanges,
): Promise<ProposedChange> => {
  const { changes, isWellFormed } = parsed;
  const checkFile = (): Promise<void> => checkCatalogueFile(invocation, file, parsed);
  // `changes` lacks the malformed entries, so such a file must fail here, with all its faults. The
  // caller decides when to check a well-formed file.
  if (!isWellFormed) await checkFile();
  if (changes.length > MAX_CATALOGUE_CHANGES)
    throw new ScsError(
      'ProposalInvalid',
      `${file} makes ${changes.length} changes, and a proposal takes ${MAX_CATALOGUE_CHANGES}. A table of a table file counts as one, and an active attribute as three. Split the file.`,
    );
  const closing = invocation.flag('close-epoch') && { closeEpoch: true };
  return { change: { kind: 'catalogue', changes, ...closing }, checkFile };
};

const fromFile = async (invocation: Invocation<'file', 'close-epoch'>): Promise<ProposedChange> => {
  const { file, yaml: text } = await readManifestFile(invocation);
  if (isTableFile(text)) return catalogueChange(invocation, file, parseTableFile(text));
  const yaml = parseYaml(text, file, 'ProposalInvalid');
  const content = yaml.value;
  if (isCatalogueChange(content)) return catalogueChange(invocation, file, readChanges(yaml));
  const isReplacement = z.object({ type: z.literal('master.replace') }).safeParse(content).success;
  if (!isReplacement) return { change: content };
  const { terms, signature } = Seat.parse(readApproval(content, file).statement);
  return { change: { kind: 'master', terms: { ...terms, generation: Number(terms.generation) }, signature } };
};

/** Returns the one change that the options describe. Throws UsageError and ScsError. */
export const changeOf = async (invocation: InvocationOf<typeof CHANGE_OPTIONS>): Promise<ProposedChange> => {
  const usage = invocation.text('replenish');
  const version = invocation.text('protocol');
  const dismissed = invocation.text('dismiss');
  const fileChange = invocation.text('file') === undefined ? undefined : await fromFile(invocation);
  const policy = policyChange(invocation);
  const closeEpoch = invocation.flag('close-epoch');

  const changes: ProposedChange[] = [];
  if (fileChange) changes.push(fileChange);
  if (usage !== undefined) changes.push({ change: { kind: 'replenish', usage } });
  if (dismissed !== undefined) changes.push({ change: { kind: 'dismiss', enterprise: dismissed } });
  // A change of the policy absorbs --protocol and --close-epoch, and a change of the catalogue
  // absorbs --close-epoch. Otherwise each of these options is a change of its own.
  if (policy) {
    const change = {
      ...policy,
      ...(version !== undefined && { protocol: Number(version) }),
      ...(closeEpoch && { closeEpoch }),
    };
    changes.push({ change });
  } else {
    if (version !== undefined) changes.push({ change: { kind: 'protocol', version: Number(version) } });
    if (closeEpoch && !isCatalogueChange(fileChange?.change)) changes.push({ change: { kind: 'closeEpoch' } });
  }

  if (changes.length !== 1)
    throw new UsageError(`A proposal makes one kind of change:\n${optionsHelp(CHANGE_OPTIONS)}`);
  return changes[0]!;
};
