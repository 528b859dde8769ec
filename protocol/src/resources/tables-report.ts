/**
 * A Vault's report on its tables to its agent and its owners: unaccepted votes,
 * columns without data, and lost imports (rule S1).
 */
import * as z from 'zod';
import { someOf } from '../core/lists.ts';
import { OutsideColumns } from './outside-values.ts';

/** The imports that a restore lost, and that have neither returned nor been waived (B8). */
const MissingImports = z.object({
  count: z.int(),
  tables: z.array(z.string()),
  /** The first few, each by its file and time. */
  named: z.array(z.string()),
});
export type MissingImports = z.infer<typeof MissingImports>;

export const TablesReport = z.object({
  /** The group has voted for other tables than those that the owner has accepted. */
  isChangeWaiting: z.boolean(),
  /** The ways in which the policy in force allows more than the owner has accepted. */
  policyChanges: z.array(z.string()).optional(),
  /** By table, the columns that it does not supply. A table without any import has no entry. */
  unsupplied: z.record(z.string(), z.array(z.string())),
  /** By table, the columns that the mappings of its imports clamp or drop. */
  outside: z.record(z.string(), OutsideColumns).optional(),
  /** The unsupplied columns that the owner has yet to import or declare. */
  awaited: z.array(z.string()),
  missing: MissingImports.optional(),
  /** The import count. A Vault of release 10 has none. */
  imports: z.int().optional(),
});
export type TablesReport = z.infer<typeof TablesReport>;

export const HOW_TO_SUPPLY =
  'If one import lacked them by mistake, take it back with vault import --undo. Otherwise import the whole table with vault import --replace all, which deletes every record that its file lacks, or read a database with vault sources --compare. If the stored rows are complete as they are, list the fields that you supply in spec.domains[].fields.';

/** A condition of the Vault whose status is False. */
interface Notice {
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}

export const missingImportsNotice = ({ count, tables, named }: MissingImports, vault: string): Notice => {
  const [namespace, name] = vault.split('/');
  const imports = count === 1 ? '1 import' : `${count} imports`;
  const others = count > named.length ? ` and ${count - named.length} more` : '';
  const files = named.length > 0 ? `: ${named.join(', ')}${others}` : '';
  const sentences = [
    `Since a restore, the Vault lacks ${imports}${files}.`,
    `It answers no Task on ${someOf(tables, 3)}.`,
    'Import the files again, oldest first; those of spec.sources come by themselves.',
    `For the list, and for files that are gone: kubectl symphony vault imports ${name} -n ${namespace}`,
  ];
  return { type: 'RecordsComplete', reason: 'RecordsMissing', message: sentences.join(' ') };
};

/** Returns the conditions that are false, for the Vault's status and the owners' console. */
export const tableNotices = (report: TablesReport, vault: string): Notice[] => {
  const { isChangeWaiting, policyChanges, awaited, missing } = report;
  const [namespace, name] = vault.split('/');
  const notices: Notice[] = [];
  if (missing) notices.push(missingImportsNotice(missing, vault));
  if (isChangeWaiting)
    notices.push({
      type: 'TablesAccepted',
      reason: 'CatalogueNotAccepted',
      message: `The group has changed its tables. Read the change and accept it: kubectl symphony vault accept ${name} -n ${namespace}`,
    });
  if (policyChanges)
    notices.push({
      type: 'PolicyAccepted',
      reason: 'PolicyNotAccepted',
      message: `The group's policy ${policyChanges.slice(0, 2).join(', and ')}. The Vault keeps its accepted terms. Read the change and accept it: kubectl symphony vault accept ${name} -n ${namespace}`,
    });
  if (awaited.length > 0)
    notices.push({
      type: 'ColumnsSupplied',
      reason: 'ColumnNotSupplied',
      message: `Answers say that this Vault does not supply ${someOf(awaited, 3)}. ${HOW_TO_SUPPLY}`,
    });
  return notices;
};
