import { expect, test } from 'vitest';
import { parametersOf, type ParameterName } from './parameters.ts';

const given = (query: string, env = {}) => parametersOf([...new URLSearchParams(query)], env);

// The variables and values are those of libpq's manual.
test.each<[ParameterName, string, string]>([
  ['host', 'PGHOST', 'db'],
  ['port', 'PGPORT', '1'],
  ['dbname', 'PGDATABASE', 'shop'],
  ['user', 'PGUSER', 'ann'],
  ['password', 'PGPASSWORD', 'secret'],
  ['passfile', 'PGPASSFILE', 'file'],
  ['require_auth', 'PGREQUIREAUTH', 'md5'],
  ['channel_binding', 'PGCHANNELBINDING', 'disable prefer require'],
  ['sslmode', 'PGSSLMODE', 'disable allow prefer require verify-ca verify-full'],
  ['requiressl', 'PGREQUIRESSL', '0 1'],
  ['sslnegotiation', 'PGSSLNEGOTIATION', 'postgres direct'],
  ['sslrootcert', 'PGSSLROOTCERT', 'file'],
  ['sslcrl', 'PGSSLCRL', 'file'],
  ['sslcert', 'PGSSLCERT', 'file'],
  ['sslkey', 'PGSSLKEY', 'file'],
  ['sslcertmode', 'PGSSLCERTMODE', 'disable allow'],
  ['sslsni', 'PGSSLSNI', '1'],
  ['ssl_min_protocol_version', 'PGSSLMINPROTOCOLVERSION', 'TLSv1 TLSv1.1'],
  ['ssl_max_protocol_version', 'PGSSLMAXPROTOCOLVERSION', 'TLSv1.2 TLSv1.3'],
  ['min_protocol_version', 'PGMINPROTOCOLVERSION', '3.0'],
  ['gssencmode', 'PGGSSENCMODE', 'disable prefer'],
  ['target_session_attrs', 'PGTARGETSESSIONATTRS', 'any read-write read-only primary standby prefer-standby'],
  ['options', 'PGOPTIONS', '-cgeqo=off'],
  ['connect_timeout', 'PGCONNECT_TIMEOUT', '5'],
  ['application_name', 'PGAPPNAME', 'scs'],
  ['timezone', 'PGTZ', 'UTC'],
])('%s comes before %s, and may be %s', (name, variable, values) => {
  for (const value of values.split(' ')) {
    expect(given(`${name}=`, { [variable]: value })(name)).toBe(value);
    expect(given(`${name}=${value}`, { [variable]: 'other' })(name)).toBe(value);
  }
});

test.each<[string, ParameterName, string | undefined]>([
  ['channelBinding=require', 'channel_binding', 'require'],
  ['gssEncMode=prefer', 'gssencmode', 'prefer'],
  ['ApplicationName=a', 'application_name', 'a'],
  ['connectTimeout=3', 'connect_timeout', '3'],
  ['search_path=a', 'currentSchema', 'a'],
  ['TimeZone=UTC', 'timezone', 'UTC'],
  ['ssl=1&sslmode=prefer', 'sslmode', 'require'],
  ['ssl=require', 'sslmode', 'require'],
  ['requiressl=1&sslmode=disable', 'sslmode', 'require'],
  ['ssl=true&sslmode=verify-ca', 'sslmode', 'verify-ca'],
  ['ssl=false', 'sslmode', undefined],
  ['ssl=0&keepalives=1', 'sslmode', undefined],
])('%s sets %s to %s', (query, name, value) => expect(given(query)(name)).toBe(value));

test('ssl=true does not weaken PGSSLMODE', () =>
  expect(given('ssl=true', { PGSSLMODE: 'verify-full' })('sslmode')).toBe('verify-full'));

test.each([
  ['user=a&colour=red', /all but host, port, dbname, /],
  ['ssl=yes', /^ssl can only be true, 1, require, false, 0 here\.$/],
  ['hostaddr=a', /^hostaddr can't be heeded/],
  ['service=a', /^service can't be heeded/],
  ['sslcrldir=a', /^sslcrldir can't be heeded/],
  ['requirepeer=a', /can't be heeded.*sslmode=verify-full/],
])('%s is refused', (query, reason) => expect(() => given(query)).toThrow(reason));
