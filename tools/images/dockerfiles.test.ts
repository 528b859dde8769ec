import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ENTRYPOINT } from './oci/build-image.ts';
import { imageNames } from './specs.ts';

test.each(imageNames)('the Dockerfile of %s starts its program as the released image does', (name) => {
  const dockerfile = readFileSync(join(import.meta.dirname, `${name}.Dockerfile`), 'utf8');
  expect(JSON.parse(/^ENTRYPOINT (.+)$/m.exec(dockerfile)![1]!)).toEqual(ENTRYPOINT);
});
