import { expect, test } from 'vitest';
import { commentProblems } from './comments.ts';

const words = (columns: number): string => 'word '.repeat(40).slice(0, columns);

test.each([
  ['a comment of 100 columns', `// ${words(97)}`, []],
  ['a comment of 101 columns', `\n  // ${words(96)}`, ['2: the comment has 101 columns; wrap it at 100']],
  ['a wide line of a block', `/**\n * ${words(98)}\n */`, ['2: the comment has 101 columns; wrap it at 100']],
  ['a wide line of code', `const text = '${words(100)}';`, []],
  ['a long link', `// https://example.org/${'a'.repeat(100)}`, []],
  ['a pronoun at the start', '/** What a Vault holds. */', ['1: the comment begins with "What"; name its subject']],
  ['a pronoun below the opening', '/**\n * Of one task.\n */', ['2: the comment begins with "Of"; name its subject']],
  ['a pronoun in a later sentence', '// A block is signed.\n// That takes two masters.', []],
])('%s', (_, source, problems) => expect(commentProblems(source)).toEqual(problems));
