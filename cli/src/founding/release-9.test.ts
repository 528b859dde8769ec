/** G7: a group's file of release 9 founds the group that it founded then. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fromUtf8 } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { buildGenesis } from '../genesis/build.ts';
import { readGroupFile } from './group-file.ts';

/** Release 9's `group new` wrote each genesis here, from the file of that name and these keys. */
const FOLDER = join(import.meta.dirname, '../testing/format-9-groups');
const ALLOWED = { allow: [{ measurement: 'ab'.repeat(48) }] };
const names = readdirSync(FOLDER).flatMap((file) => /^(.*)\.bin$/.exec(file)?.[1] ?? []);

test.each(names)('%s gives the same bytes, if it begins with the same protocol version', async (name) => {
  const file = join(FOLDER, `${name}.yaml`);
  const { config } = await readGroupFile(file, FOLDER);
  const genesis = await buildGenesis({ ...config, protocolVersion: 9 }, file, [], ALLOWED, new Date());
  expect(fromUtf8(encodeGenesis(genesis))).toBe(readFileSync(join(FOLDER, `${name}.bin`), 'utf8'));
});
