import { expect, test } from 'vitest';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { parameterText, ruleLines, type OwnRule } from './own-rules.ts';

const policy = aPolicyWith({ actorShareBasisPoints: 3000 });

test.each<[OwnRule['rule'], RegExp[]]>([
  [{}, [/All/]],
  [{ budgetPercent: 10 }, [/All/, / 33\.3% .* 10% /]],
  [{ budgetPercent: 50 }, [/All/, / 100% .* 30% /]],
  [{ tables: [{ name: 'other' }, { name: 'visit', columns: ['day'] }] }, [/ subject, day\.$/]],
  [{ tables: [{ name: 'other' }] }, [/not allow/]],
  [{ usages: ['analytics', 'training'], until: '2026-12-31' }, [/All/, /analytics, training/, /2026-12-31/]],
  [{ until: '2025-12-31' }, [/ended .*2025-12-31/]],
  [{ statements: 'approved' }, [/All/, /waits/]],
  [{ statements: 'approved', waitDays: 0 }, [/All/, /refused/]],
])('a submitter with three tenths of the budget reads the rule %j', (rule, lines) => {
  expect(ruleLines({ vault: 'a/b', rule, statements: [] }, 'visit', new Date('2026-06-01'), policy)).toEqual(
    lines.map((line) => expect.stringMatching(line)),
  );
});

test.each([
  [{}, 'age'],
  [{ values: ['1', '2'] }, 'age=1,2'],
  [{ from: '18' }, 'age=18..'],
  [{ to: '65' }, 'age=..65'],
])('the parameter %j reads %s', (limits, text) => expect(parameterText({ column: 'age', ...limits })).toBe(text));
