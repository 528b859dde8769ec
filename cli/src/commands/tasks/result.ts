/** `result` decrypts a result with the submitter's key, and can save it to a file. */
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import { coverageOf, coverageWarning, type TaskResult } from '@scs/protocol/task';
import { UsageError } from '@scs/client/core';
import { connect, hasGenesisOption, tryFindGenesis } from '@scs/client/cluster';
import { factsOf, openProof, saveResult, tryDecodeTaskRecord, type TaskProof } from '@scs/client/tasks';
import { releaseOf } from '@scs/client/sql';
import type { CliCommand, Invocation } from '../../shell/command.ts';
import { suppressionOf } from '../../result/suppression.ts';
import { showModel } from '../../model/show.ts';
import {
  formatOf,
  GENESIS_HELP,
  genesisOptions,
  keysIfGiven,
  keysOf,
  keysOptions,
  KUBE_HELP,
  kubeOptions,
} from '../../shell/options.ts';
import { proofLoader, savedOption, SAVED_HELP } from '../../result/proof-option.ts';
import { resultCsv } from '../../result/csv.ts';
import { resultJson, resultLines, resultWarnings } from '../../result/table.ts';
import { printSqlResult } from '../../sql/task-result.ts';

/** Messages go to standard error, because standard output carries the result. */
const save = async (invocation: Invocation, path: string, proof: TaskProof): Promise<void> => {
  await saveResult(path, proof);
  invocation.err(`Saved in ${path}, sealed. kubectl symphony result -f ${path} opens it; verify -f ${path} checks it.`);
  if (proof.task.status?.state !== 'completed')
    invocation.err(
      'The task is not settled yet. Save again once it is completed: the file lacks the proof of settlement.',
    );
};

/** Explains why cells are suppressed although they reach the task's own minimum. */
const suppressionNote = ({ task, bundle }: TaskProof, { cells }: TaskResult): readonly string[] => {
  const plan = tryDecodeTaskRecord(bundle.task)?.plan;
  const why = plan && cells.some(({ count }) => count === undefined) ? suppressionOf(task.spec, plan).why : undefined;
  return why === undefined ? [] : [why];
};

/**
 * Finds the catalogue for the labels and units of measures. A result carries its catalogue unless
 * it is the one in the genesis. A saved result never causes a request to a cluster.
 */
const catalogueFor = async (invocation: Invocation, { bundle }: TaskProof): Promise<Catalogue | undefined> => {
  if (bundle.catalogue && semanticVersion(bundle.catalogue) === tryDecodeTaskRecord(bundle.task)?.semanticVersion)
    return bundle.catalogue;
  return invocation.text('file') === undefined || hasGenesisOption(invocation)
    ? (await tryFindGenesis(invocation))?.catalogue
    : undefined;
};

export const result: CliCommand = {
  words: ['result'],
  summary: 'open the sealed result of a task; keep it in a file',
  help: `kubectl symphony result task/NAME --keys FOLDER [--save FILE]
kubectl symphony result -f FILE --keys FOLDER

The result goes when its Task is deleted, and when spec.ttlSecondsAfterFinished is over. What --save writes stays: the Task and
its result with the whole proof, sealed as in the cluster. Without --keys it is saved and not opened.

  --keys FOLDER         the submitter's key folder (or $SCS_KEYS)
  --save FILE           keep the result and its proof in this file
${SAVED_HELP}
  -o, --output FORMAT   text, json or csv; for a training text, json, onnx, or model: the file that a task scores with
  --shift-days N        -o model: the features' days lie so many days later
  --item NAME           -o model, of kind items: the item to score for
${GENESIS_HELP}
${KUBE_HELP}`,
  options: {
    ...kubeOptions,
    ...genesisOptions,
    ...keysOptions,
    ...savedOption,
    'shift-days': { type: 'string' },
    item: { type: 'string' },
    save: { type: 'string' },
    output: { type: 'string', short: 'o', default: 'text' },
  },
  arguments: 1,
  run: async (invocation) => {
    const find = proofLoader(invocation);
    const format = formatOf(invocation, ['text', 'json', 'csv', 'model', 'onnx']);
    if (format !== 'model' && (invocation.text('shift-days') ?? invocation.text('item')) !== undefined)
      throw new UsageError('--shift-days and --item go with -o model.');
    const path = invocation.text('save');
    const keys = path === undefined ? keysOf(invocation) : keysIfGiven(invocation);
    const proof = await find(() => connect(invocation));
    const record = tryDecodeTaskRecord(proof.bundle.task);
    const incomplete = keys === undefined ? coverageWarning(record && coverageOf(record)) : undefined;
    if (incomplete) invocation.err(incomplete);
    if (path !== undefined) await save(invocation, path, proof);
    if (keys === undefined) return;
    const { task } = proof;
    const { result: opened } = await openProof(proof, keys);
    if (task.spec.sql !== undefined) {
      const release = releaseOf(task, record, opened);
      return printSqlResult(invocation, format, task, release, () => catalogueFor(invocation, proof));
    }
    if (task.spec.train && format === 'csv')
      throw new UsageError('A model is no table. Use -o text, json, model or onnx.');
    const catalogue = opened.measures && (await catalogueFor(invocation, proof));
    const facts = factsOf(record, opened);
    // A sentence above the header would break the programs that read CSV.
    if (format === 'csv') for (const warning of resultWarnings(opened, facts)) invocation.err(warning);
    if (format === 'csv') invocation.out(resultCsv(opened, catalogue, facts));
    else if (task.spec.train || format === 'model' || format === 'onnx') showModel(invocation, format, proof, opened);
    else if (format === 'json') invocation.out(resultJson(opened, catalogue, facts));
    else
      for (const line of [...resultLines(opened, catalogue, facts), ...suppressionNote(proof, opened)])
        invocation.out(line);
    if (format === 'text' && task.status?.result?.provisional)
      invocation.out('Provisional: the challenge window is still open.');
  },
};
