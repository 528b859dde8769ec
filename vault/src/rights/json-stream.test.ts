import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { streamJson, PagedArray } from './json-stream.ts';

const textOf = async (value: unknown): Promise<string> => {
  let text = '';
  for await (const part of streamJson(value)) text += part;
  return text;
};

test('it is what JSON.stringify makes', () =>
  fc.assert(
    fc.property(fc.jsonValue(), async (value) => {
      expect(await textOf(value)).toBe(JSON.stringify(value));
    }),
  ));

test('pages are one array, wherever they end', () =>
  fc.assert(
    fc.property(fc.array(fc.array(fc.jsonValue())), async (pages) => {
      const paged = async function* () {
        for (const page of pages) yield await Promise.resolve(page);
      };
      expect(await textOf({ rows: new PagedArray(paged()), more: undefined })).toBe(
        JSON.stringify({ rows: pages.flat() }),
      );
    }),
  ));
