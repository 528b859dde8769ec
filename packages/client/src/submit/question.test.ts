import { expect, test } from 'vitest';
import { questionId } from './question.ts';

test("a question's id stays the same in every release, and for every order of its fields", () => {
  // From sha256sum, over ["roastery","tea",{"a":[2,1],"b":{"c":"x","d":1}}]
  const stored = '6520da4996bb8c39d49d547c03e687bd66836eab';
  expect(questionId('roastery', 'tea', { b: { d: 1, c: 'x' }, a: [2, 1] })).toBe(stored);
});
