/**
 * The demo loads its records in two parts. The report reads only purchases of coffee, so the others
 * can wait until it is answered.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { quoteLiteral } from '@scs/protocol/core';
import type { Kubectl } from '../cluster/kubectl.ts';
import { DOMAIN, enterprises, withDuckDb, type DemoData, type Enterprise } from './data.ts';
import { dataFolder } from './folders.ts';
import { importFile } from './system.ts';

/** This is never null, although some purchases have no category. */
const IS_COFFEE = `("purchase.commodity" IS NOT DISTINCT FROM 'COFFEE')`;

const importWhere = async (kubectl: Kubectl, name: Enterprise, data: DemoData, condition: string): Promise<void> => {
  const folder = mkdtempSync(join(dataFolder(), 'part-'));
  const part = join(folder, `${name}.parquet`);
  const rows = `FROM ${quoteLiteral(data.records[name])} WHERE ${condition}`;
  try {
    await withDuckDb((db) => db.run(`COPY (${rows}) TO ${quoteLiteral(part)}`));
    await importFile(kubectl, name, part, ['--table', DOMAIN]);
  } finally {
    rmSync(folder, { recursive: true });
  }
};

/** Imports an enterprise's purchases of coffee, and all its consents. */
export const loadCoffee = async (kubectl: Kubectl, name: Enterprise, data: DemoData): Promise<void> => {
  await importWhere(kubectl, name, data, IS_COFFEE);
  await importFile(kubectl, name, data.consents[name], ['--consents']);
};

export const loadOtherPurchases = async (kubectl: Kubectl, data: DemoData): Promise<void> => {
  await Promise.all(enterprises.map((name) => importWhere(kubectl, name, data, `NOT ${IS_COFFEE}`)));
};
