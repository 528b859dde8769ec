import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { advance, type CursorPosition } from './postgres-cursor.ts';

/** One of three sessions takes the next number or commits, or a read takes its next step. */
const step = fc.record({ what: fc.constantFrom('insert', 'commit', 'read', 'read'), session: fc.nat(2) });

test('no row stays behind the floor, however commits fall between the steps of reads', () =>
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const open = new Map<number, number[]>();
      const committed = [] as number[];
      const copied = new Set<number>();
      let position: CursorPosition = {};
      const reader = (function* () {
        for (;;) {
          const fromFloor = () => committed.filter((row) => row >= Number(position.floor ?? 0));
          const reached = fromFloor().length === 0 ? undefined : String(Math.max(...fromFloor()));
          yield;
          const facts = { reached, open: [...open.values()].map(([first]) => `began with ${first}`) };
          yield;
          for (const row of fromFloor()) copied.add(row);
          position = advance(position, facts);
          yield;
        }
      })();
      for (const [number, { what, session }] of steps.entries()) {
        if (what === 'insert') open.set(session, [...(open.get(session) ?? []), number]);
        if (what === 'read') reader.next();
        if (what !== 'commit') continue;
        committed.push(...(open.get(session) ?? []));
        open.delete(session);
      }
      for (const [session, rows] of open) if (open.delete(session)) committed.push(...rows);
      for (let i = 0; i < 6; i++) reader.next();
      expect(copied).toEqual(new Set(committed));
      if (committed.length > 0) expect(position).toEqual({ floor: String(Math.max(...committed)) });
    }),
    { numRuns: 500 },
  ));
