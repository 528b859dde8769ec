/** The commands that ask questions, and open and check the answers. */
import type { ListedCommand } from '../../shell/listed-command.ts';

export const forAnalysts: readonly ListedCommand[] = [
  {
    words: ['try'],
    summary: 'ask your own files or dummy data, with no cluster',
    common: true,
    load: async () => (await import('../tasks/try.ts')).tryCommand,
  },
  {
    words: ['tables'],
    summary: 'list the tables that can be asked in SQL',
    common: true,
    load: async () => (await import('../tasks/tables.ts')).tables,
  },
  {
    words: ['describe'],
    summary: "show a table's columns, their values and its Vaults",
    common: true,
    load: async () => (await import('../tasks/tables.ts')).describe,
  },
  {
    words: ['sql'],
    summary: 'ask in SQL, and get the answer with its intervals',
    common: true,
    load: async () => (await import('../tasks/sql.ts')).sql,
  },
  {
    words: ['fit'],
    summary: 'fit a regression, trees or survival curves to a statement',
    common: true,
    load: async () => (await import('../tasks/fit.ts')).fit,
  },
  {
    words: ['console'],
    summary: 'ask, watch, see results and money in your browser',
    common: true,
    load: async () => (await import('../tasks/console.ts')).consoleCommand,
  },
  {
    words: ['audience'],
    summary: 'select people in SQL, whom their Vaults keep for a message',
    load: async () => (await import('../tasks/audience.ts')).audienceCommand,
  },
  {
    words: ['serve'],
    summary: "answer psql, pandas and dashboards, in PostgreSQL's protocol",
    load: async () => (await import('../tasks/serve.ts')).serve,
  },
  {
    words: ['status'],
    summary: 'list tasks; show where one stands, what it waits for, its fee',
    common: true,
    load: async () => (await import('../tasks/status.ts')).status,
  },
  {
    words: ['verify'],
    summary: 'check the chain of proof of a task or a saved result',
    common: true,
    load: async () => (await import('../tasks/verify.ts')).verify,
  },
  {
    words: ['new'],
    summary: 'write a commented Task manifest, or a join in SQL, to begin with',
    load: async () => (await import('../tasks/new.ts')).newTask,
  },
  {
    words: ['resolve'],
    summary: 'say what a task would ask and cost at most; charges nothing',
    load: async () => (await import('../tasks/resolve.ts')).resolve,
  },
  {
    words: ['sign'],
    summary: 'sign a Task manifest and print it, for kubectl apply',
    load: async () => (await import('../tasks/submit.ts')).signCommand,
  },
  {
    words: ['submit'],
    summary: 'sign a Task manifest and apply it',
    load: async () => (await import('../tasks/submit.ts')).submit,
  },
  {
    words: ['result'],
    summary: 'open the sealed result of a task; keep it in a file',
    load: async () => (await import('../tasks/result.ts')).result,
  },
  {
    words: ['challenge'],
    summary: 'object to a result within its window, against a bond',
    load: async () => (await import('../tasks/challenge.ts')).challenge,
  },
  {
    words: ['program', 'new'],
    summary: 'make the project of a program for compute tasks',
    load: async () => (await import('../tasks/program.ts')).programNew,
  },
  {
    words: ['program', 'test'],
    summary: "run a task's program here on sample records",
    load: async () => (await import('../tasks/program.ts')).programTest,
  },
];
