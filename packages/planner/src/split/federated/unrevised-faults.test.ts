import { expect, test } from 'vitest';
import { collectingFaults, type KnownFault } from '../../known-faults.ts';
import { lines, planned } from '../../testing/few-rows.ts';

const faultsOf = (text: string): KnownFault[] => {
  const met = new Set<KnownFault>();
  const [value, select] = text.split(' => ');
  const ofPeople = `SELECT ${select} FROM (SELECT email, ${value} AS v FROM sale JOIN contact USING (email) GROUP BY 1) p`;
  collectingFaults(met, () => planned(select ? ofPeople : `SELECT ${text}`));
  return [...met];
};
const PAIRS = 'FROM sale a JOIN sale b USING (email)';

test.each(
  lines(`
    sum(at - day) => sum(v)
    max(at - day) => count(*) FILTER (WHERE v > interval '12 days')
    avg(at - day) => count(*) FILTER (WHERE v > interval '1 hour')
    max(at) - min(at) => avg(v)
    extract(epoch FROM max(at)) => count(*) FILTER (WHERE v > 1700000000)
    sum(x) / (sum(cost) / 7.0 / count(*)) => sum(v)
    sum(extract(epoch FROM at - day)) FROM sale JOIN contact USING (email)
    count(*) FROM sale JOIN contact USING (email) WHERE n > 1700000000000 AND n < cost + 1700000000000
  `),
)('%s could be cut', (text) => expect(faultsOf(text)).toEqual(['carriedIntegers']));

test.each(
  lines(`
    count(*) ${PAIRS} WHERE b.vault = 'birch/main' AND a.vault < b.vault
    count(*) ${PAIRS} WHERE a.vault < b.kind
    min(sale.vault) => count(*) FILTER (WHERE v = 'birch/main')
  `),
)('%s could be out of order', (text) => expect(faultsOf(text)).toEqual(['vaultOrder']));

test.each(
  lines(`
    sum(x) => sum(v), stddev(v), avg(v * 1.19)
    avg(x) / 2 => avg(v)
    sum(n * cost) => avg(v)
    max(at - day) => count(*) FILTER (WHERE v > interval '1 day')
    max(day) - min(day) => avg(v)
    sum(x), stddev(x), avg(at - day), sum(extract(epoch FROM at - day) / 60) FROM sale JOIN contact USING (email)
    count(*) ${PAIRS} WHERE a.at - b.at BETWEEN interval '0' AND interval '90 days'
    count(*) ${PAIRS} WHERE a.at < b.at + interval '1 month'
    count(*) ${PAIRS} WHERE a.vault < b.vault
    count(*) ${PAIRS} WHERE a.vault < b.vault AND a.vault IN ('a/m', 'b/m') AND b.vault IN ('b/m', 'c/m')
  `),
)('%s was answered rightly', (text) => expect(faultsOf(text)).toEqual([]));
