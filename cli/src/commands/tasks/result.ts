/** `result` decrypts a result with the submitter's key, and can save it to a file. */
import { coverageOf, coverageWarning } from '@scs/protocol/task';
import { UsageError } from '@scs/client/core';
import { hasGenesisOption, tryFindGenesis } from '@scs/client/cluster';
import { saveResult, tryDecodeTaskRecord, type TaskProof } from '@scs/client/tasks';
import { withPrinted } from '@scs/client/sql';
import type { Genesis } from '@scs/protocol/governance';
import { printResult } from '@scs/client/results';
import { shellWord } from '@scs/runtime/escapes';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, keysIfGiven, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';
import { proofLoader, SAVED_OPTION } from '../../task/proof-option.ts';
import { NOTES_OPTION, printerOf } from '../../sql/notes-option.ts';

/** Messages go to standard error, because standard output carries the result. */
const save = async (invocation: Invocation, path: string, proof: TaskProof): Promise<void> => {
  await saveResult(path, proof);
  invocation.err(
    `Saved in ${path}, sealed. kubectl symphony result -f ${shellWord(path)} opens it; verify -f ${shellWord(path)} checks it.`,
  );
  if (proof.task.status?.state !== 'completed')
    invocation.err(
      proof.task.status?.fee === undefined
        ? 'The task is not completed yet. Save it again in a moment.'
        : 'The task is not settled yet. Save again once it is completed: the file lacks the proof of settlement.',
    );
};

/** Finds the genesis, if possible. For a saved result (-f), it never asks a cluster. */
const genesisFor = async (invocation: Invocation<'file'>): Promise<Genesis | undefined> =>
  invocation.text('file') === undefined || hasGenesisOption(invocation) ? tryFindGenesis(invocation) : undefined;

export const result = defineCommand({
  usage: `kubectl symphony result task/NAME --keys FOLDER [--save FILE]
kubectl symphony result -f FILE --keys FOLDER`,
  about: `The result goes when its Task is deleted, and when spec.ttlSecondsAfterFinished is over. What --save writes stays: the Task and
its result with the whole proof, sealed as in the cluster.
With --keys it is opened, and an answer to SQL keeps its printed numbers.`,
  options: {
    keys: { value: 'FOLDER', help: "the submitter's key folder (or $SCS_KEYS)" },
    save: { value: 'FILE', help: 'keep the result and its proof in this file' },
    ...SAVED_OPTION,
    output: outputOption('text, json or csv; for a model also onnx, or model: the file that a task scores with'),
    ...NOTES_OPTION,
    'shift-days': { value: 'N', help: "-o model: the features' days lie so many days later" },
    item: { value: 'NAME', help: '-o model, of kind items: the item to score for' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const find = proofLoader(invocation);
    const format = formatOf(invocation, ['text', 'json', 'csv', 'model', 'onnx']);
    if (format !== 'model' && (invocation.text('shift-days') ?? invocation.text('item')) !== undefined)
      throw new UsageError('--shift-days and --item go with -o model.');
    const path = invocation.text('save');
    // --save works without keys, because the saved result stays encrypted.
    const keys = path === undefined ? keysOf(invocation) : keysIfGiven(invocation);
    const proof = await find();
    const record = tryDecodeTaskRecord(proof.bundle.task);
    const incomplete = keys === undefined ? coverageWarning(record && coverageOf(record)) : undefined;
    if (incomplete) invocation.err(incomplete);
    // `withPrinted` adds the numbers of an SQL answer as they are printed, also encrypted.
    if (path !== undefined) await save(invocation, path, await withPrinted(proof, keys));
    if (keys === undefined) return;
    await printResult(printerOf(invocation, 'result'), proof, {
      format,
      keys,
      findGenesis: () => genesisFor(invocation),
      cluster: invocation.text('file') === undefined ? invocation : undefined,
      item: invocation.text('item'),
      shiftDays: invocation.text('shift-days'),
    });
  },
});
