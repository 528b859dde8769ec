/** Assembles the console from the routes of `ConsoleApi`, the page, and the task feed. */
import * as z from 'zod';
import { answerSecrecy, usages } from '@scs/protocol/governance';
import { relayedError } from '@scs/client/core';
import type { ConsoleSettings } from './settings.ts';
import { proofView, sealedResult } from './proof-view.ts';
import { openResultView, resultFile } from './result-view.ts';
import type { ConsoleApi } from './api.ts';
import { spendingOf } from './bills.ts';
import { budgetView } from './budget-view.ts';
import { challengeOnce, challengesOf } from './challenges.ts';
import { choicesOf } from './spec-query/choices.ts';
import { earningsOf } from './earnings.ts';
import { chainHealth, seesHealth, settlementHealth, vaultsHealth } from './health.ts';
import { readGroupState } from './in-force.ts';
import { previewOf, submitOnce } from './spec-query/question.ts';
import { Named, request } from './requests.ts';
import { showPage } from './show-page.ts';
import { cachedFor, ConsoleSources, valueOf } from './sources.ts';
import { sqlRoutes, type RoutesOf } from './sql/sql-routes.ts';
import { TaskFeed } from './task-feed.ts';
import { viewOf } from './task-view.ts';
import type { GroupAccess } from './group-access.ts';

const parseTaskName = (input: unknown) => request(Named, input);
const After = z.object({ since: z.int().min(0) });
const ModelFile = Named.extend({ format: z.enum(['onnx', 'json', 'model']) });

export interface ConsoleOptions {
  /** 0 stands for any free one. */
  readonly port: number;
  /** The folder of saved questions. */
  readonly questions: string | undefined;
  readonly access: GroupAccess;
}

const routesOf = (
  sources: ConsoleSources,
  feed: TaskFeed,
  { questions, access }: ConsoleOptions,
): RoutesOf<ConsoleApi> => {
  const groupState = cachedFor(3000, () => readGroupState(sources));
  const actor = () => sources.toReply(() => sources.actor());
  return {
    session: async () => ({
      context: sources.config.getCurrentContext(),
      namespace: sources.kube.namespace,
      actor: await actor(),
      usages,
      chainless: await sources.isChainless(),
    }),
    secrecy: async () => answerSecrecy(await sources.genesis()),
    rights: async () => ({ health: await seesHealth(sources, access) }),
    ...sqlRoutes(sources, questions),
    budget: async () => {
      const [group, { address }] = await Promise.all([groupState(), sources.actor()]);
      if (group.problem) throw relayedError(group.problem.code, group.problem.message);
      return budgetView(group, address);
    },
    choices: async () => choicesOf(await groupState()),
    preview: async (input) => previewOf(sources, await groupState(), input),
    submit: (input) => submitOnce(sources, input),
    tasks: async (input) => feed.since(request(After, input).since),
    task: async (input) => {
      const { name, namespace } = parseTaskName(input);
      return viewOf(await sources.kube.task(name, namespace), valueOf(await actor())?.address);
    },
    result: (input) => openResultView(sources, parseTaskName(input)),
    csv: async (input) => (await resultFile(sources, parseTaskName(input), 'csv')).toString(),
    model: async (input) => {
      const { format, ...task } = request(ModelFile, input);
      return (await resultFile(sources, task, format)).toString('base64');
    },
    challenges: (input) => challengesOf(sources, parseTaskName(input)),
    challenge: (input) => challengeOnce(access, input),
    proof: (input) => proofView(sources, parseTaskName(input)),
    sealed: (input) => sealedResult(sources, parseTaskName(input)),
    account: async () => access.account((await access.openChain(sources.kube)).ledger, (await sources.actor()).address),
    spending: async () => spendingOf(await feed.bills(), (await sources.actor()).address),
    earnings: () => earningsOf(sources, access, () => feed.bills()),
    masters: () => access.mastersHealth(sources.kube),
    chain: () => chainHealth(sources, access),
    vaults: () => vaultsHealth(sources, access),
    settlement: () => settlementHealth(sources, access),
  };
};

/** Runs until the user interrupts. */
export const runConsole = async (settings: ConsoleSettings, options: ConsoleOptions): Promise<void> => {
  const sources = new ConsoleSources(settings);
  const feed = new TaskFeed(sources);
  const routes = routesOf(sources, feed, options);
  await showPage(sources, {
    port: options.port,
    routes,
    power: 'acts with your keys and rights',
    run: () => feed.run(),
  });
};
