/** Assembles the console from the routes of `ConsoleApi`, the page, and the task feed. */
import { inspect } from 'node:util';
import * as z from 'zod';
import { nameQuoter } from '@scs/client/postgres';
import { usages } from '@scs/protocol/governance';
import type { Invocation } from '../shell/command.ts';
import { readAccount } from '../money/account-view.ts';
import { openChain } from '../money/money.ts';
import { proofView } from './proof-view.ts';
import { openResultView, resultFile } from './result-view.ts';
import type { ConsoleApi } from './api.ts';
import { spendingOf } from './bills.ts';
import { openInBrowser } from './browser.ts';
import { challengeOnce, challengesOf } from './challenges.ts';
import { choicesOf } from './choices.ts';
import { earningsOf } from './earnings.ts';
import { chainHealth, mastersHealth, seesHealth, settlementHealth, vaultsHealth } from './health.ts';
import { readGroupState } from './in-force.ts';
import { previewOf, submitOnce } from './question.ts';
import { Named, request } from './requests.ts';
import { forgetQuestion, questionFolder, savedQuestions, saveQuestion } from './saved-questions.ts';
import { serve } from './server.ts';
import { cachedFor, ConsoleSources, valueOf } from './sources.ts';
import { Askings, quoteOf } from './sql-asking.ts';
import { joinStarterViews, tableView } from './sql-view.ts';
import { TaskFeed } from './task-feed.ts';
import { viewOf } from './task-view.ts';

type Routes = { readonly [Name in keyof ConsoleApi]: (input: unknown) => Promise<ReturnType<ConsoleApi[Name]>> };
const named = (input: unknown) => request(Named, input);
const After = z.object({ since: z.int().min(0) });
const ModelFile = Named.extend({ format: z.enum(['onnx', 'json', 'model']) });

const routesOf = (sources: ConsoleSources, feed: TaskFeed, askings: Askings): Routes => {
  const folder = questionFolder(sources.invocation);
  const now = cachedFor(3000, () => readGroupState(sources));
  const actor = () => sources.toReply(() => sources.actor());
  return {
    session: async () => ({
      context: sources.config.getCurrentContext(),
      namespace: sources.kube.namespace,
      actor: await actor(),
      usages,
    }),
    rights: async () => ({ health: await seesHealth(sources) }),
    tables: async () => {
      const [tables, quoted] = await Promise.all([sources.session.tables(), nameQuoter()]);
      return tables
        .map((table) => tableView(table, quoted))
        .toSorted((a, b) => (b.vaults?.length ?? 0) - (a.vaults?.length ?? 0));
    },
    joins: async () => {
      const [{ catalogue }, tables, quoted] = await Promise.all([
        sources.session.rules(),
        sources.session.tables(),
        nameQuoter(),
      ]);
      return joinStarterViews(catalogue, tables, quoted);
    },
    quote: (input) => quoteOf(sources, input),
    ask: async (input) => askings.begin(input),
    asking: async (input) => askings.find(input),
    saved: () => savedQuestions(folder),
    save: (input) => saveQuestion(folder, input),
    forget: (input) => forgetQuestion(folder, input),
    choices: async () => choicesOf(await now()),
    preview: async (input) => previewOf(sources, await now(), input),
    submit: (input) => submitOnce(sources, input),
    tasks: async (input) => feed.since(request(After, input).since),
    task: async (input) => {
      const { name, namespace } = named(input);
      return viewOf(await sources.kube.task(name, namespace), valueOf(await actor())?.address);
    },
    result: (input) => openResultView(sources, named(input)),
    csv: async (input) => (await resultFile(sources, named(input), 'csv')).toString(),
    model: async (input) => {
      const { format, ...task } = request(ModelFile, input);
      return (await resultFile(sources, task, format)).toString('base64');
    },
    challenges: (input) => challengesOf(sources, named(input)),
    challenge: (input) => challengeOnce(sources, input),
    proof: (input) => proofView(sources, named(input)),
    account: async () =>
      readAccount((await openChain(sources.invocation, () => sources.kube)).ledger, (await sources.actor()).address),
    spending: async () => spendingOf(await feed.bills(), (await sources.actor()).address),
    earnings: () => earningsOf(sources, () => feed.bills()),
    masters: () => mastersHealth(sources),
    chain: () => chainHealth(sources),
    vaults: () => vaultsHealth(sources),
    settlement: () => settlementHealth(sources),
  };
};

/** Runs until the user interrupts. */
export const runConsole = async (invocation: Invocation, port: number): Promise<void> => {
  const sources = new ConsoleSources(invocation);
  const feed = new TaskFeed(sources);
  const onDefect = (cause: unknown) => invocation.err(inspect(cause));
  const routes = Object.entries(routesOf(sources, feed, new Askings(sources, onDefect))).map(
    ([name, route]) => [`/api/${name}`, (input: unknown) => sources.toReply<unknown>(() => route(input))] as const,
  );
  // Only the page is imported dynamically. esbuild wraps every module that a dynamic import
  // reaches, which slows the start of every command.
  const { pageFiles } = await import('../../page-files.ts');
  const { link, close } = await serve({ port, files: new Map(await pageFiles()), routes: new Map(routes), onDefect });
  invocation.out(link);
  invocation.err(
    'The console runs at this link, which acts with your keys and rights: keep it to yourself. Ctrl-C ends it.',
  );
  let removeLink: (() => Promise<void>) | undefined;
  try {
    if (!invocation.flag('no-open')) removeLink = await openInBrowser(link, invocation);
    await feed.run();
  } finally {
    await Promise.all([close(), removeLink?.()]);
  }
};
