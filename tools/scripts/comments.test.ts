import { expect, test } from 'vitest';
import { commentProblems } from './comments.ts';

test.each([
  ['a pronoun at the start', '/** What a Vault holds. */', ['1: the comment begins with "What"; name its subject']],
  ['a pronoun below the opening', '/**\n * Of one task.\n */', ['2: the comment begins with "Of"; name its subject']],
  ['a pronoun in a later sentence', '// A block is signed.\n// That takes two masters.', []],
])('%s', (_, source, problems) => expect(commentProblems(source)).toEqual(problems));
