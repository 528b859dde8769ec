/** After each change of a table, the Vault holds what deltalake or PyIceberg reads. */
import { once } from 'node:events';
import { cp, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import type { Sources } from './system.ts';

const attributes = [
  { attribute: 'purchase.commodity', column: 'product' },
  { attribute: 'purchase.day', column: 'day' },
];
const customer = fc.constantFrom('ann', 'bob', 'cem');
const record = fc.tuple(
  customer,
  fc.constantFrom('tea', 'jam + 100% ale'),
  fc.constantFrom('2026-03-02', '2026-03-03', ''),
);
const records = fc.array(
  record.map((cells) => cells.join(':')),
  { minLength: 1, maxLength: 3 },
);
const ARGUMENTS: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  append: records,
  overwrite: records,
  'add file': records,
  delete: customer,
  restate: fc.boolean(),
};
/** A first append, and then each of the verbs once, in any order. */
const aHistory = async (verbs: readonly string[], seed: number) => {
  const steps = fc
    .shuffledSubarray([...verbs], { minLength: verbs.length })
    .chain((order) =>
      fc.tuple(
        ...['append', ...order].map((verb) => fc.tuple(fc.constant(verb), ARGUMENTS[verb] ?? fc.constant(null))),
      ),
    );
  return (await fc.sample(steps, { seed, numRuns: 1 }))[0]!;
};

export const historyScenarios = (system: () => Sources): void => {
  const follow = async (source: object, expected: unknown, step: unknown): Promise<string> => {
    const said = await system().read({ ...source, mapping: { attributes } });
    expect(await system().held('"purchase.commodity", "purchase.day"'), `${JSON.stringify(step)}\n${said}`).toEqual(
      expected,
    );
    return said;
  };

  const CHANGES = ['append', 'append', 'overwrite', 'delete', 'compact', 'checkpoint', 'restate', 'back'];
  // deltalake rewrites no files of a table with column mapping.
  const MAPPED = ['append', 'append', 'overwrite', 'checkpoint', 'restate'];
  test.each([
    [1, {}, CHANGES],
    [2, { partitions: ['day', 'product'] }, CHANGES],
    [3, { mapping: 'name', partitions: ['day'] }, MAPPED],
    [4, { mapping: 'id', partitions: ['product', 'day'] }, MAPPED],
  ])('history %i of a Delta table %j', async (seed, layout, verbs) => {
    const { volume, write } = system();
    for (const step of await aHistory(verbs, seed)) {
      const expected = await write('delta_step', join(volume, `delta${seed}`), layout, ...step);
      expect(await follow({ format: 'delta', path: `delta${seed}/` }, expected, step)).toContain('done: ');
    }
  });

  test.each([
    [1, 's3'],
    [2, 's3a'],
    [3, 'copy'],
  ])('history %i of an Iceberg table in %s', async (seed, place) => {
    const { folder, volume, s3, write } = system();
    const path = `iceberg${seed}`;
    const isCopy = place === 'copy';
    const url = isCopy ? `file://${folder}/data/${path}` : `${place}://${s3.bucket}/${path}`;
    for (const step of await aHistory(
      ['append', 'append', 'overwrite', 'delete', 'add file', 'add file', 'partition', 'expire', 'back'],
      seed,
    )) {
      const expected = await write('iceberg_step', url, ...step);
      if (isCopy) await cp(join(folder, 'data', path), join(volume, path), { recursive: true, force: false });
      const said = await follow({ format: 'iceberg', path, ...(!isCopy && { s3 }) }, expected, step);
      expect(said).toContain(step[0] === 'add file' ? 'storing 1 rows' : 'done: ');
    }
    expect(await readdir(system().store().folders.incoming)).toEqual([]);
  });

  test('a file that its log adds twice counts once, and a table that was read in parts is compared once', async () => {
    const { volume, write, follow: followAt } = system();
    const path = join(volume, 'twice');
    const source = { format: 'delta', path: 'twice/' };
    await write('delta_step', path, {}, 'append', ['ann:tea:']);
    await followAt(source, 0);
    await write('restate', path, true);
    await followAt(source, 1);
    await write('delta_step', path, {}, 'append', ['bob:jam:']);
    const compares = async (hour: number) => (await followAt(source, hour)).said.includes('comparing all rows');
    expect([await compares(2), await compares(25), await compares(50)]).toEqual([false, true, false]);
    expect(await system().held()).toEqual(['ann:tea', 'bob:jam']);
  });

  test("a table that release 4 followed goes on with its appends, even if it can't be read whole", async () => {
    const { volume, write, follow: followAt, store, held } = system();
    const source = { format: 'delta', path: 'log/', mapping: { key: 'customer', changed: 'replace' } };
    await write('delta_step', join(volume, 'log'), {}, 'append', ['ann:tea:']);
    await followAt(source, 0);
    await store().database.write((sql) =>
      sql.run(`UPDATE source_objects SET etag = json_merge_patch(etag, '{"totals": null, "isWhole": null}')`),
    );
    await write('delta_step', join(volume, 'log'), {}, 'append', ['ann:jam:']);
    expect(await followAt(source, 24)).toMatchObject({
      state: 'Current',
      differs: expect.stringContaining('KeyNotUnique'),
    });
    expect(await held()).toEqual(['ann:jam']);
  });

  test.each([
    ['counts', /numRecords\\": ?1/, 'numRecords\\":2', /CopyDiffers: .* another number of rows than its log/],
    ['void', /\\"date\\"/, '\\"void\\"', /TableUnreadable: .* column day has the type void/],
    [
      'feature',
      /"minReaderVersion":1,"minWriterVersion":2/,
      '"minReaderVersion":3,"minWriterVersion":7,"readerFeatures":["later"],"writerFeatures":["later"]',
      /TableUnreadable: .* the feature later/,
    ],
  ])('a Delta log with wrong %s is refused by its cause', async (path, right, wrong, says) => {
    const { volume, write, read } = system();
    await write('delta_step', join(volume, path), {}, 'append', ['ann:tea:']);
    const log = join(volume, path, '_delta_log', `${'0'.repeat(20)}.json`);
    await writeFile(log, (await readFile(log, 'utf8')).replace(right, wrong));
    expect(await read({ format: 'delta', path })).toMatch(says);
  });
};

export const catalogScenarios = (system: () => Sources): void => {
  test.each(['', '/_iceberg'])("Unity's layout is read, with the location TABLE%s", async (below) => {
    const { write, read, held, s3 } = system();
    const url = `s3://${s3.bucket}/unity${below.length}`;
    for (const row of ['ann:tea:', 'bob:jam:']) {
      const path = new URL(String(await write('unity_table', url, url + below, [row]))).pathname.slice(1);
      expect(path).toContain('/_iceberg/metadata/');
      expect(await read({ name: 'unity', format: 'iceberg', path, s3 })).toContain('done: 1 rows');
    }
    expect(await held()).toEqual(['ann:tea', 'bob:jam']);
  });

  test("a table with Nessie's names is refused, and read at the version that its catalog names", async () => {
    const { volume, secrets, write, read, held } = system();
    const metadata = join(volume, 'nessie', 'metadata');
    await write('iceberg_step', join(volume, 'nessie'), 'append', ['dan:tea:', 'eve:tea:']);
    await write('iceberg_step', join(volume, 'nessie'), 'overwrite', ['eve:tea:', 'fay:tea:']);
    const versions = (await readdir(metadata)).filter((name) => name.endsWith('.json')).toSorted();
    const renamed = versions.map((name) => name.replace(/^\d+/, '00000'));
    for (const [i, name] of versions.entries()) await rename(join(metadata, name), join(metadata, renamed[i]!));
    const source = { format: 'iceberg', path: 'nessie/' };
    expect(await read(source)).toMatch(/^TableUnreadable: .* name its catalog/);

    const answers: Readonly<Record<string, object>> = {
      '/lake/v1/oauth/tokens grant_type=client_credentials&client_id=vault&client_secret=right&scope=catalog': {
        access_token: 't',
      },
      '/lake/v1/config?warehouse=gold Bearer t': { defaults: { prefix: 'main%7Cgold' }, overrides: {} },
      '/lake/v1/main%7Cgold/namespaces/eu%1Fshop/tables/sales?snapshots=refs Bearer t': {
        'metadata-location': `${metadata}/${renamed.at(-1)}`,
      },
    };
    const server = createServer((request, response) => {
      void text(request).then((body) => {
        if (body.includes('scope=other')) return response.writeHead(400).end('{"error": "invalid_scope"}');
        if (request.headers['polaris-realm'] !== 'eu: west')
          return response.writeHead(400).end('{"error": {"type": "MissingRealm", "code": 400}}');
        const answer = answers[`${request.url} ${request.headers.authorization ?? body}`];
        return response.writeHead(answer ? 200 : 401).end(JSON.stringify(answer));
      });
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/lake/`;
    const catalog = {
      url,
      table: 'eu.shop.sales',
      warehouse: 'gold',
      secret: 'lake',
      headers: ['Polaris-Realm: eu: west'],
    };
    const readWith = async (entry: string, value: string): Promise<string> => {
      await writeFile(join(secrets, `lake.${entry}`), value);
      return read({ ...source, catalog });
    };
    expect(await readWith('username', 'vault')).toMatch(/^CatalogRefused: .* neither a token nor/);
    expect(await readWith('password', 'wrong')).toMatch(/^CatalogRefused: .* answers 401 for a token/);
    expect(await readWith('password', 'right')).toContain('done: 2 rows');
    expect(await held()).toEqual(['eve:tea', 'fay:tea']);
    expect(await read({ ...source, catalog: { ...catalog, scope: 'other' } })).toContain('PRINCIPAL_ROLE:ALL');
    expect(await readWith('token', 'old')).toContain('answers 401 for its configuration');
    expect(await readWith('token', 't\n')).toContain('was read before');
    const withoutRealm = await read({ ...source, catalog: { ...catalog, headers: [] } });
    expect(withoutRealm).toContain('400 for its configuration (MissingRealm)');
  });
};
