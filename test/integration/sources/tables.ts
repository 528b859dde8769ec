/** Tables that deltalake and pyiceberg write, in a real object store and on the volume. */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import type { Sources } from './system.ts';

export const tableScenarios = (system: () => Sources): void => {
  beforeEach(() => system().emptyVault());

  test.each(['delta', 'iceberg'])('%s: appends cost their own rows, and deletes arrive', async (format) => {
    const { s3, bucket, write, read, held } = system();
    const change = (...how: readonly unknown[]) => write(format, `s3://${s3.bucket}/${format}/sales`, ...how);
    const source = { format, s3, path: `${format}/sales` };
    expect(await read(source)).toMatch(/^FileMissing: .* there is no \w+ table/);
    await change('append', ['ann:tea', 'bob:jam & 100% ale', 'cem:tea']);
    expect(await read(source)).toContain('done: 3 rows');
    expect(await read(source)).toContain('was read before');

    await change('append', ['ann:tea', 'dan:jam & 100% ale']);
    // A writer that has not committed has left a file.
    await bucket.put(`${format}/sales/data/unfinished.parquet`, [Buffer.from('PAR1')]);
    expect(await read(source)).toContain('storing 2 rows');
    await change('delete', "customer = 'ann'");
    if (format === 'delta') await change('checkpoint');
    expect(await read(source)).toContain('replaced: 2 records');
    expect(await held()).toEqual(['bob:jam & 100% ale', 'cem:tea', 'dan:jam & 100% ale']);

    const attributes = [{ attribute: 'purchase.commodity', column: 'item' }];
    expect(await read({ ...source, mapping: { attributes } })).toContain(
      'column item is missing; the file has customer',
    );
    await change('delete', "customer != ''");
    await read(source);
    expect(await held()).toEqual([]);
  });

  test('mapped partition columns keep their values, and a commit that restates a file adds no row', async () => {
    const { volume, write, read, held } = system();
    const layout = { mapping: 'name', partitions: ['product', 'day'] };
    await write('delta_step', join(volume, 'mapped'), layout, 'append', ['ann:tea:2026-03-02', 'bob:jam:']);
    await read({ format: 'delta', path: 'mapped/' });
    await write('restate', join(volume, 'mapped'), false);
    expect(await read({ format: 'delta', path: 'mapped/' })).toContain('done: 0 rows');
    expect(await held()).toEqual(['ann:tea', 'bob:jam']);
  });

  test('a deletion vector hides its row', async () => {
    const { volume, write, read, held } = system();
    await write('delta', join(volume, 'marked'), 'append', ['ann:tea', 'bob:tea', 'cem:tea']);
    await read({ format: 'delta', path: 'marked/' });
    await write('deletion_vector', join(volume, 'marked'), 1);
    expect(await read({ format: 'delta', path: 'marked/' })).toContain('done');
    expect(await held()).toEqual(['ann:tea', 'cem:tea']);
  });

  test("Iceberg's delete files hide their rows, and appends go on after them", async () => {
    const { volume, write, read, held } = system();
    const url = join(volume, 'merged');
    const source = { format: 'iceberg', path: 'merged/' };
    await write('iceberg', url, 'append', ['ann:tea', 'bob:tea', 'cem:tea']);
    await read(source);
    await write('delete_file', url, 1);
    expect(await read(source)).toContain('replaced: 1 records');
    await write('delete_file', url, { customer: ['ann'], address: ['not to be read'] });
    expect(await read(source)).toContain('replaced: 1 records');
    await write('iceberg', url, 'append', ['ann:jam']);
    expect(await read(source)).toContain('done: 1 rows');
    expect(await held()).toEqual(['ann:jam', 'cem:tea']);
  });

  test('an Iceberg table may be a copy, but not have two current versions', async () => {
    const { volume, folder, write, read, held } = system();
    await write('iceberg', `file://${folder}/original`, 'append', ['ann:tea']);
    await cp(join(folder, 'original'), join(volume, 'copy'), { recursive: true });
    expect(await read({ format: 'iceberg', path: 'copy/' })).toContain('done: 1 rows');
    await cp(join(volume, 'catalog.db'), join(volume, 'copy/metadata/00001-lost.metadata.json'));
    expect(await read({ format: 'iceberg', path: 'copy/' })).toMatch(/^TableUnreadable: .* does not tell the current/);
    expect(await held()).toEqual(['ann:tea']);
  });
};
