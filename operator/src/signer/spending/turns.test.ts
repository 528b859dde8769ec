import { expect, test } from 'vitest';
import { NotItsTurn, Turns } from './turns.ts';

const someTurns = () => {
  const woken: string[] = [];
  const turns = new Turns((name) => void woken.push(name));
  const tryTurn = (name: string, work = async () => 'signed'): Promise<string> =>
    turns.run(name, work).catch((error: unknown) => (error instanceof NotItsTurn ? 'waits' : 'failed'));
  return { turns, woken, tryTurn };
};
const fail = (): Promise<string> => Promise.reject(new Error('refused'));

test('Tasks that come one after another wait for nobody, and wake nobody', async () => {
  const { woken, tryTurn } = someTurns();
  expect([await tryTurn('a'), await tryTurn('b'), woken]).toEqual(['signed', 'signed', []]);
});

test('waiting Tasks get their turns in the order of their first tries', async () => {
  const { woken, tryTurn } = someTurns();
  const signature = Promise.withResolvers<string>();
  const first = tryTurn('a', () => signature.promise);
  expect([await tryTurn('b'), await tryTurn('c'), await tryTurn('b')]).toEqual(['waits', 'waits', 'waits']);
  signature.resolve('signed');
  expect([await first, ...woken]).toEqual(['signed', 'b']);
  expect([await tryTurn('c'), await tryTurn('b'), await tryTurn('c')]).toEqual(['waits', 'signed', 'signed']);
  expect([await tryTurn('d'), ...woken]).toEqual(['signed', 'b', 'c']);
});

test('a Task whose work fails keeps the turn until its own reconcile ends', async () => {
  const { turns, woken, tryTurn } = someTurns();
  expect([await tryTurn('a', fail), await tryTurn('b'), await tryTurn('a', fail)]).toEqual([
    'failed',
    'waits',
    'failed',
  ]);
  turns.pass('b');
  expect(woken).toEqual([]);
  turns.pass('a');
  expect(woken).toEqual(['b']);
});
