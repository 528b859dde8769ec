/** `status` lists the tasks of a namespace, or shows one task in full. */
import type { Task } from '@scs/protocol/resources';
import { tablesOf } from '@scs/protocol/sql';
import { alignColumns, sleep } from '@scs/runtime';
import { keysIfGiven, readPublicFile, ScsError, UsageError } from '@scs/client/core';
import {
  connect,
  findGenesis,
  MAX_TASKS,
  rulesInForce,
  taskName,
  tryCluster,
  type KubeAccess,
} from '@scs/client/cluster';
import { domainObject } from '@scs/client/sql';
import { ownBudgetLines, ownBudgets, planOf, summaryLines, taskSummary, unsignedLines } from '@scs/client/status';
import { orUnsigned } from '@scs/client/tasks';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { onErrorCode } from '../../shell/errors.ts';
import { printerOf } from '../../shell/output.ts';
import { followTaskToEnd, followUnsignedTask } from '../../task/follow-task.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { listRows, listTable, taskTree, type ListRow } from '../../task/task-list.ts';

/** Reads a Task. If the task was deleted while it ran, the error says what it cost. */
const readTask = (invocation: Invocation, kube: KubeAccess, name: string): Promise<Task> =>
  kube.task(name).catch(
    onErrorCode('NotFound', async (cause) => {
      const cancellation = await tryCluster(invocation, (cluster) => cluster.cancellation(name));
      if (!cancellation) throw cause;
      throw new ScsError('NotFound', `There is no task ${kube.namespace}/${name} any more. ${cancellation.message}`);
    }),
  );

const showTask = async (invocation: Invocation<'output', 'watch'>, name: string): Promise<void> => {
  const print = printerOf(invocation, summaryLines);
  const kube = connect(invocation);
  const read = () => readTask(invocation, kube, name);
  // Reading a Task that is not signed yet throws. `orUnsigned` turns that error into a description
  // of the Task, which has no spec.
  if (invocation.flag('watch')) {
    const unsigned = await followTaskToEnd(invocation, read).catch(orUnsigned);
    if (unsigned) await followUnsignedTask(invocation, () => read().catch(orUnsigned));
    return;
  }
  const task = await read().catch(orUnsigned);
  if (!('spec' in task)) return printerOf(invocation, unsignedLines)(task);
  // A user who may read a task may lack permission for its events. The rest is still shown.
  const withoutEvents = onErrorCode('Forbidden', ({ message }): undefined => {
    invocation.err(`Events are not shown. ${message}`);
  });
  return print({ ...taskSummary(task, await kube.events(task).catch(withoutEvents)), ...planOf(task) });
};

/** Each poll lists all tasks, so a long list is polled less often. */
const pauseMs = (tasks: number): number => 1_000 + 5 * tasks;

/**
 * Prints the rows that are new or have changed, and then the names of deleted tasks. A row's `news`
 * is a fingerprint of its content, without its age.
 */
const printChanges = (out: Invocation['out'], before: readonly ListRow[], after: readonly ListRow[]): void => {
  const earlierNews = new Map(before.map(({ name, news }) => [name, news]));
  const linesBelowHeader = alignColumns(listTable(after)).slice(1);
  for (const [i, { name, news }] of after.entries()) {
    if (earlierNews.get(name) !== news) out(linesBelowHeader[i]!);
    earlierNews.delete(name);
  }
  for (const name of earlierNews.keys()) out(`${name}  deleted`);
};

/** Polls the tasks until the command is interrupted, and prints each row that changed. */
const watchList = async ({ out, now, signal }: Invocation, kube: KubeAccess, first: readonly Task[]): Promise<void> => {
  let rows = listRows(taskTree(first), now());
  for (;;) {
    await sleep(pauseMs(rows.length), signal);
    if (signal.aborted) return;
    const latest = listRows(taskTree(await kube.tasks(kube.namespace)), now());
    printChanges(out, rows, latest);
    rows = latest;
  }
};

/** The owner of the keys. A signer's user has none, and is known by the namespace's tasks. */
const submitterOf = async (invocation: Invocation, tasks: readonly Task[]): Promise<string | undefined> => {
  const keys = keysIfGiven(invocation);
  if (keys !== undefined) return (await readPublicFile(keys)).address;
  const [only, ...others] = new Set(tasks.map(({ spec }) => spec.submitter));
  return others.length === 0 ? only : undefined;
};

/** Undefined if the submitter or the rules in force are not known. The list of tasks needs neither. */
const budgetLines = (invocation: Invocation, tasks: readonly Task[]): Promise<string[] | undefined> =>
  tryCluster(invocation, async (kube) => {
    const submitter = await submitterOf(invocation, tasks);
    if (submitter === undefined) return undefined;
    const { genesis } = await findGenesis(invocation, () => kube);
    const { catalogue, policy, isCurrent } = await rulesInForce(invocation, genesis);
    if (!isCurrent) return undefined;
    const tables = tablesOf(catalogue).map(async (table) => ({
      overlapBound: table.overlapBound,
      odometers: (await kube.odometers(domainObject(table))) ?? [],
    }));
    return ownBudgetLines(ownBudgets(await Promise.all(tables), policy, submitter), policy, invocation.now());
  });

const showList = async (invocation: Invocation<'output', 'watch'>): Promise<void> => {
  const kube = connect(invocation);
  const tasks = await kube.tasks(kube.namespace);
  const tree = taskTree(tasks);
  const lines = () => (tasks.length === 0 ? [] : alignColumns(listTable(listRows(tree, invocation.now()))));
  const print = printerOf(invocation, lines);
  print(tree.map(({ task, rounds }) => ({ ...taskSummary(task), rounds: rounds.map((round) => taskSummary(round)) })));
  if (tasks.length === 0)
    invocation.err(`There are no signed tasks in namespace ${kube.namespace}. kubectl symphony new count writes one.`);
  if (tasks.length >= MAX_TASKS) invocation.err(`Only the first ${tasks.length} tasks by name are shown.`);
  if (invocation.flag('watch')) await watchList(invocation, kube, tasks);
  else if (invocation.text('output') === 'text')
    (await budgetLines(invocation, tasks))?.forEach((line) => invocation.err(line));
};

export const status = defineCommand({
  usage: 'kubectl symphony status [task/NAME] [--watch]',
  about: `Without a name, lists the signed tasks of the namespace, with the rounds of a training beneath it, and says how much
privacy budget you have left and when it is renewed. With a name, shows what the masters say of the task: its state,
what it waits for or why it ended, its steps in their order, events, fee, and where the result is. For a task in SQL
it shows the plan, which is what runs. It is a view; "verify" checks the proof.`,
  options: {
    watch: { short: 'w', help: 'print each change; of one task until it ends, with exit code 1 unless it completed' },
    output: outputOption('text, json or yaml'),
    keys: { value: 'FOLDER', help: 'your keys, for your budget' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  arguments: 1,
  run: (invocation) => {
    const [word] = invocation.positionals;
    if (invocation.flag('watch') && invocation.text('output') !== 'text')
      throw new UsageError('--watch prints text. For programs there is kubectl get tasks --watch -o json.');
    return word === undefined ? showList(invocation) : showTask(invocation, taskName(word));
  },
});
