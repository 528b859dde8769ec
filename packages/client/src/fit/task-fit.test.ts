import { expect, test } from 'vitest';
import { semanticVersion } from '@scs/protocol/catalogue';
import type { Task } from '@scs/protocol/resources';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { openProof } from '../result/open-proof.ts';
import { spendingOf } from '../study/budget.ts';
import { RECORDED_STUDY, recordedFile, recordedProof, recordedRun } from '../study/testing/recorded-study.ts';
import type { TrainingQuote } from './quote.ts';
import { fitOfProof, storedFit } from './task-fit.ts';

const catalogue = aSqlCatalogue();
const spec = {
  usage: 'analytics',
  sqlPlan: 'plan',
  fit: { kind: 'cox' },
  privacy: { epsilon: '0.5' },
  coordination: { quorum: 2 },
};
const quote = { spec, plan: { epsilon: 500_000n }, quoteContext: { vaults: [] } } as unknown as TrainingQuote;
const taskWith = (change: object, status?: object) => ({ spec: { ...spec, ...change }, status }) as Task;

test.each<[object, object | undefined, boolean]>([
  [{}, undefined, true],
  [{ privacy: { epsilon: '0.6' }, coordination: { quorum: 3 } }, { semanticVersion: semanticVersion(catalogue) }, true],
  [{ privacy: { epsilon: '0.49' } }, {}, false],
  [{ coordination: { quorum: 1 } }, {}, false],
  [{ usage: 'training' }, {}, false],
  [{ fit: { kind: 'linear' } }, {}, false],
  [{ round: { number: 1 } }, {}, false],
  [{}, { result: { invalid: true } }, false],
  [{}, { state: 'rejected' }, false],
  [{}, { state: 'timed_out' }, false],
  [{}, { training: { stoppedBy: 'Budget' } }, false],
  [{}, { training: { stoppedBy: 'Deadline' } }, false],
  [{}, { semanticVersion: 'older' }, false],
])('a Task with %j and the status %j stores the fit: %s', (change, status, stores) => {
  expect(storedFit([taskWith(change, status)], quote, catalogue) !== undefined).toBe(stores);
});

test.each([{ history: [{ height: 9 }] }, { history: [] }, {}, undefined])(
  'a Task with the status %j is newer than those of the heights 1 and 2',
  (status) => {
    const tasks = [{ history: [{ height: 1 }] }, status, { history: [{ height: 2 }] }].map((one) => taskWith({}, one));
    expect(storedFit(tasks, quote, catalogue)).toBe(tasks[1]);
  },
);

const { task } = recordedRun('curves');
const proof = await recordedProof(task);
const opened = await openProof(proof, recordedFile('keys'));

test("release 7's curves open with their Task, and with the loss of their 7,717 micro-rho", () => {
  const { statistics, ...answer } = fitOfProof(proof, opened);
  const { privacyLoss } = spendingOf(7717, 3, RECORDED_STUDY.units);
  expect(answer).toMatchObject({
    warnings: [],
    tasks: [{ task, purpose: 'answer', stored: false, privacyLoss: { epsilon: privacyLoss.epsilon, vaults: 3 } }],
  });
  expect(statistics).toMatchObject({ trusted: true, curves: [{ censoredEarly: expect.anything() }, { group: 'M' }] });
});

test('a fit whose last sum has fewer Vaults than a round is not trusted, and still costs all of them', () => {
  expect(fitOfProof(proof, { ...opened, result: { ...opened.result, vaults: 2 } }, true)).toMatchObject({
    statistics: { trusted: false, problems: [{ code: 'rounds-differ' }] },
    tasks: [{ stored: true, privacyLoss: { vaults: 3 } }],
  });
});

test.each(['record', 'plan', 'fit', 'round'])('a proof without its %s is no fit', (part) => {
  const record = { ...opened.record!, [part]: undefined, spec: { ...opened.record!.spec, [part]: undefined } };
  expect(() => fitOfProof(proof, { ...opened, record, [part]: undefined })).toThrow(
    expect.objectContaining({ code: 'ResultMismatch' }),
  );
});
