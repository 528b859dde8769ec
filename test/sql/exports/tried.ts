/** Writes small exports, and asks `try` for their truths. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { symphony } from '@scs/cli/testing/cli.ts';

/** `row` gives the lines of the people 1 to `count`. */
export const csv = (header: string, row: (i: number) => string, count = 2000): string =>
  [header, ...Array.from({ length: count }, (_, i) => row(i + 1)), ''].join('\n');

export const put = (path: string, content: string | Uint8Array): string => {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
};

export const tried = async (data: readonly string[], statement: string, ...flags: string[]) => {
  const sites = data.flatMap((one) => ['--data', one]);
  const { out, err } = await symphony(['try', ...sites, '--budget', '90%', '-o', 'json', ...flags, statement]);
  const truths = Array.from(out.matchAll(/"truth": ?([-\d.]+)/g), ([, truth]) => Number(Number(truth).toFixed(2)));
  return { truths, said: `${err}\n${out}` };
};
