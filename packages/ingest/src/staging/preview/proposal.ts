/** Gathers the evidence from which a file's mapping is proposed. */
import { noteOf } from '@scs/protocol/core';
import { normalizeName } from '../../spelling.ts';
import { problemOf, unreadColumns } from '../../fields.ts';
import { propose, type MappingProposal, type ProposalTarget } from '../../propose.ts';
import { secondHeaderProblem } from '../../guess/header.ts';
import type { Sql } from '../database/sql.ts';
import { keptRows } from '../cells/inputs.ts';
import { firstRows, withFormatErrors } from '../table.ts';
import { Sample, withSettings } from './sample.ts';
import type { SourceFile } from './sample-sql.ts';

/** Samples a file and proposes its mapping. Throws ImportError. */
export const proposeMapping = (sql: Sql, file: SourceFile, target: ProposalTarget): Promise<MappingProposal> =>
  withFormatErrors(file.table, async () => {
    const { path, table, settings } = file;
    const byName = Map.groupBy(table.columns, ({ name }) => name);
    const readable = unreadColumns(withSettings(file), []).filter(
      (column) => column.name.trim() !== '' && !problemOf(column) && byName.get(column.name)?.length === 1,
    );
    const first = await firstRows(sql, { ...keptRows(table, settings), columns: readable });
    const sampled = readable.map((column) => ({ ...column, heading: column.name, inFiles: [column] }));
    await using sample = await Sample.of(sql, [file], sampled);
    const columns = (await sample.profiled(sampled)).map((column, i) => ({
      ...column,
      cells: first.rows.map((row) => normalizeName(row[i] ?? '')),
    }));
    const proposal = propose({ path, columns, habits: sample.habitsOf(0, columns) }, target, settings);
    const problem = secondHeaderProblem(first, settings);
    return problem
      ? { ...proposal, questions: [noteOf('header-unclear', `In this file, ${problem}.`), ...proposal.questions] }
      : proposal;
  });
