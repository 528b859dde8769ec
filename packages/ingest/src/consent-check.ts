/**
 * Implements `import --consents --check` for the Vault and the plugin. It takes or proposes a
 * mapping, tries it on the whole file, and stores nothing.
 */
import { textsOf } from '@scs/protocol/core';
import type { ConsentMapping } from '@scs/protocol/resources';
import { escapeForYaml, shellWord } from '@scs/runtime/escapes';
import {
  aligned,
  assertLossesAllowed,
  describeLoss,
  sampleFile,
  section,
  type RejectedRows,
  type SampledFile,
  type Say,
} from './check.ts';
import { overlookedObjections, proposeConsents, unusedColumns, type ColumnValues } from './consent-proposal.ts';
import { refusalOfConsents } from './gate/gate.ts';
import { rowsOf } from './guess/profile.ts';
import { toYamlFlow } from './guess/settings.ts';
import type { ImportNote } from './import-note.ts';

export interface ConsentTrial {
  /** The number of decisions that map, by usage and state. */
  readonly counts: readonly { readonly usage: string; readonly state: string; readonly rows: number }[];
  /** The first decisions, each as subject, usage, state and time. */
  readonly first: readonly (readonly string[])[];
  /** Sorted by their first row. */
  readonly losses: readonly RejectedRows[];
  readonly notes: readonly ImportNote[];
}
/** The settings that a command names, in place of a guess. */
export interface GivenConsentSettings {
  readonly mapping?: ConsentMapping | undefined;
  readonly timeZone?: string | undefined;
  /** The column that names the person. It overrides the mapping's. */
  readonly subject?: string | undefined;
}
interface ConsentCheck extends SampledFile, GivenConsentSettings {
  /** Reads the whole file, because a column of objections may be empty in its first rows. */
  readonly values: (csv: ConsentMapping['csv']) => Promise<readonly ColumnValues[]>;
  readonly attempt: (mapping: ConsentMapping) => Promise<ConsentTrial>;
}

interface Chosen {
  readonly mapping: ConsentMapping;
  readonly columns: readonly ColumnValues[];
}

const proposeAndPrint = async (checking: ConsentCheck, say: Say): Promise<Chosen> => {
  const { csv, questions } = await sampleFile(checking, say);
  const columns = await checking.values(csv);
  const proposal = proposeConsents(columns, checking.timeZone, checking.subject);
  const mapping = { ...proposal.mapping, ...(Object.keys(csv).length > 0 && { csv }) };
  const { unmatched: _default, ...printedMapping } = mapping;
  section(say, 'Proposed for spec.sources:', [
    `- format: ${checking.format}`,
    '  path: consents/ # a folder, in which each export has a name of its own',
    '  consents:',
    ...Object.entries(printedMapping).map(([key, value]) => `    ${key}: ${toYamlFlow(value)}`),
  ]);
  section(say, 'The same for vault import --consents:', [
    `--mapping ${shellWord(escapeForYaml(JSON.stringify(printedMapping)))}`,
  ]);
  section(say, 'For you to decide:', [...questions, ...proposal.questions]);
  return { mapping, columns };
};

const reviewAndPrint = async (checking: ConsentCheck, mapping: ConsentMapping, say: Say): Promise<Chosen> => {
  const columns = await checking.values(mapping.csv);
  section(say, 'For you to decide:', overlookedObjections(columns, mapping));
  return { mapping, columns };
};

/** Reports its findings to `say`. Throws the ImportError with which an import would refuse. */
export const checkConsentFile = async (checking: ConsentCheck, say: Say): Promise<void> => {
  const { mapping: chosen, columns } = checking.mapping
    ? await reviewAndPrint(checking, checking.mapping, say)
    : await proposeAndPrint(checking, say);
  const mapping = { ...chosen, subject: checking.subject ?? chosen.subject };
  const { counts, first, losses, notes } = await checking.attempt(mapping);
  const decisions = rowsOf(counts);
  section(
    say,
    'The first decisions:',
    first.length === 0 ? [] : aligned([['subject', 'usage', 'state', 'time'], ...first]),
  );
  section(say, 'In all:', counts.map(({ usage, state, rows }) => `${usage}: ${rows} ${state}`).toSorted());
  section(say, 'Notes:', textsOf(notes));
  const unused = unusedColumns(columns, mapping).map(({ name }) => name);
  section(say, 'Columns that are not used:', unused.length === 0 ? [] : [unused.join(', ')]);
  section(say, 'What would be lost:', losses.map(describeLoss));
  say('');
  say(
    `${decisions} of ${losses.reduce((sum, loss) => sum + Number(loss.rows), decisions)} decisions map. Nothing was stored.`,
  );
  assertLossesAllowed(losses, decisions, mapping.unmatched);
  const refusal = refusalOfConsents(notes, mapping);
  if (refusal) throw refusal;
};
