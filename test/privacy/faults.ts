/**
 * Faulty parts that each break one guarantee, and that the harness must detect. Each is a Vault, a
 * slice or a rule with one small, plausible mistake.
 */
import { signStatement } from '@scs/protocol/core';
import type { Command } from '@scs/protocol/log';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { commitmentsOf } from '@scs/vault/internal/store/tasks/commitments.ts';
import type { Purchase } from '@scs/executor/testing/people.ts';
import { realParts, type ReplaceableParts } from './whole-task.ts';

const firstOfEachName = (records: readonly Purchase[]): readonly Purchase[] => [
  ...new Map(records.toReversed().map((record) => [record.receipt, record])).values(),
];
/** The number of people for whom the slice has memory. */
export const ROOM = 12;
const matching = (cells: readonly bigint[]): number => cells.reduce((sum, count) => sum + Number(count), 0);

/** Signs a statement again with a sequence that counts the journal's entries and the records. */
const byJournal = async (command: Command, store: VaultStore, genesis: string): Promise<Command> => {
  const { signSeed } = store.keys;
  const own = await store.journal();
  const records = await store.database.readOne((sql) =>
    sql.bigint(`SELECT count(*) FROM ${recordsTable('retail.purchase')}`),
  );
  const journal = { ...own, sequence: own.sequence + records };
  if (command.type === 'slice.release') {
    const receipt = { ...command.receipt, journal };
    return { ...command, receipt, signature: signStatement(signSeed, 'slice.release', genesis, receipt) };
  }
  if (command.type !== 'vault.answer' || command.statement.answer.kind !== 'reserved') return command;
  const statement = { ...command.statement, answer: { ...command.statement.answer, journal } };
  return { ...command, statement, signature: signStatement(signSeed, 'vault.answer', genesis, statement) };
};

export const faults = {
  'a query fails when many match': {
    ...realParts,
    count: async (plan, files, work) => {
      const found = await realParts.count(plan, files, work);
      return found && matching(found.cells) > ROOM ? undefined : found;
    },
  },
  'one record pushes out those of others': { ...realParts, brought: firstOfEachName },
  'an output is taken though it counts who was erased': {
    ...realParts,
    opened: (store) => {
      const storeOutput = store.storeOutput.bind(store);
      store.storeOutput = async (given) => {
        const now = (await store.refresh(given.task))!;
        const { snapshot, consent } = commitmentsOf(now, await store.snapshot(now.snapshot));
        return storeOutput({ ...given, snapshotCommitment: snapshot, consentCommitment: consent });
      };
    },
  },
  'it takes longer when many match': {
    ...realParts,
    count: async (plan, files, work) => {
      const found = await realParts.count(plan, files, work);
      if (found) work?.add(matching(found.cells));
      return found;
    },
  },
  'a full audience drops somebody': {
    ...realParts,
    count: async (plan, files, work) => {
      const found = await realParts.count(plan, files, work);
      if (found && matching(found.cells) > ROOM) found.audience[0]! &= 0b0111_1111;
      return found;
    },
  },
  'the ledger gives a fifth back': {
    ...realParts,
    opened: (store) => {
      const end = store.end.bind(store);
      store.end = async (task) => {
        await store.database.write((sql) =>
          sql.run('UPDATE reservations SET used = used * 4 // 5 WHERE task = $task', { task }),
        );
        return end(task);
      };
    },
  },
  'the numbers of receipts count records': {
    ...realParts,
    heardBy: (masters, store) => {
      const submit = masters.submit.bind(masters);
      masters.submit = async (command) => submit(await byJournal(command, store(), masters.world.genesisDigest));
    },
  },
} as const satisfies Record<string, ReplaceableParts>;
