/** The figures behind the chart's alerts on the sponsor. */
import { Gauge, Registry } from 'prom-client';
import { publishCertificateExpiry, type Certified } from '../kube/certificate-expiry.ts';
import type { Sponsor } from './sponsor.ts';

const OCTAS_PER_APT = 1e8;

/** Returns them in Prometheus' format. A balance that could not be read is left out. */
export const metricsOf = (sponsor: Sponsor, tls: Certified): Promise<string> => {
  const { balance, spent, limit } = sponsor.funds();
  const registry = new Registry();
  const gauge = (name: string, help: string, octas: bigint | undefined): void => {
    if (octas !== undefined) new Gauge({ name, help, registers: [registry] }).set(Number(octas) / OCTAS_PER_APT);
  };
  gauge('scs_sponsor_balance_apt', "The balance of the sponsor's account.", balance);
  gauge('scs_sponsor_spent_apt', 'The fees of the last 24 hours, with unconfirmed ones at their highest.', spent);
  gauge('scs_sponsor_daily_limit_apt', 'The most that it spends within 24 hours.', limit);
  publishCertificateExpiry(registry, tls, Date.now);
  return registry.metrics();
};
