import { expect, test } from 'vitest';
import { ScsError } from '../errors.ts';
import { decodeText, fileReadError } from './text-file.ts';

const decoded = (hex: string) => decodeText(Buffer.from(hex, 'hex'), 'it');

test.each(['c3a9', 'efbbbfc3a9', 'fffee900', 'feff00e9'])('%s is é', (hex) => expect(decoded(hex)).toBe('é'));
test.each(['e9', 'ff41', '41fe', 'fe41', '41ff', 'fffee9'])('%s is no text', (hex) =>
  expect(() => decoded(hex)).toThrow(expect.objectContaining({ code: 'EncodingUnknown' })),
);

test.each([
  ['ENOENT', 'FileMissing', 'a key'],
  ['EISDIR', 'FileUnreadable', 'a key'],
  ['EACCES', 'FileUnreadable', 'denied'],
])('%s is %s', (errno, code, detail) =>
  expect(fileReadError(Object.assign(new Error('denied'), { code: errno }), 'it', 'a key')).toMatchObject({
    code,
    message: expect.stringContaining(detail),
  }),
);
test.each([new Error('bug'), new ScsError('EncodingUnknown', 'known'), 'text'])('%s is passed on', (cause) =>
  expect(fileReadError(cause, 'it', 'a key')).toBe(cause),
);
