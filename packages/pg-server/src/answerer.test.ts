/** test/sql/dominant-cell.long.test.ts holds a served answer with weights against its truth. */
import { expect, test } from 'vitest';
import { mention, msg, noteOf } from '@scs/protocol/core';
import type { QuoteOptions } from '@scs/client/sql';
import { Answerer } from './answerer.ts';

const RELEASE = { task: 'by-country', threshold: 30, plan: {} };
const CELLS = {
  sums: [{ values: [100, 80], deviation: 2 }],
  weights: [{ dimension: 0, stride: 1, factors: [1, 8] }],
  centredLosses: [{ values: [5, -3], deviation: 9 }],
  hasCappedPeople: true,
};
const QUOTE = {
  cost: { price: 0n, rho: 0.1 },
  quoteContext: { vaults: [], epochRho: 1 },
  warnings: [noteOf('budget-pace', msg`Give ${mention('questions')} to make it last.`)],
};

/** Asks one question, with fakes of the session and the engines. */
const asked = async () => {
  const answers = [{ ...CELLS, release: { ...RELEASE, numbers: ['those of all its tables'] } }];
  const session = {
    spent: { fee: 0n, budget: 10 },
    ask: async (_: unknown, { onQuote, answer }: QuoteOptions) => {
      onQuote!(QUOTE as never);
      const result = await answer!({ text: 'SELECT' } as never, answers as never);
      return { warnings: [], tasks: [], tables: [{ result, notes: [] }], statements: [{ result, answers }] };
    },
  };
  const sent: unknown[] = [];
  const engines = {
    call: (_signal: AbortSignal, _method: string, _statement: unknown, cells: unknown[]) => {
      sent.push(...structuredClone(cells));
      return { columns: [], rows: [] };
    },
  };
  const terminal = { err: () => undefined, now: () => new Date(0) };
  const notices: string[] = [];
  await new Answerer(session as never, { fee: 0n, budget: 100 }, engines as never, terminal).ask({
    question: { report: { source: { text: 'SELECT' } }, notices: [], ends: [] } as never,
    settings: {},
    signal: new AbortController().signal,
    notify: ({ message }) => void notices.push(message),
  });
  return { sent, notices };
};

test("the engine gets a table's weights and losses, and none of the Task's other tables", async () =>
  expect((await asked()).sent).toEqual([{ ...CELLS, release: RELEASE }]));

test("a warning before the payment names the client's setting", async () =>
  expect((await asked()).notices).toContain('Give scs.questions to make it last.'));
