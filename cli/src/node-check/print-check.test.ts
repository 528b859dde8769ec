import { expect, test } from 'vitest';
import { stub } from '@scs/client/testing/stubs.ts';
import { attestTdx } from '@scs/protocol/testing/enclaves/tdx.ts';
import { ofTurin } from '../testing/a-turin.ts';
import { anInvocation } from '../testing/an-invocation.ts';
import { downloadsFor } from './downloads.ts';
import { printAdvice, printFindings, printGuest, requirePassed } from './print-check.ts';

const linesOf = (print: (printer: ReturnType<typeof anInvocation>) => void): string[] => {
  const invocation = anInvocation();
  print(invocation);
  return invocation.printed;
};
const GUEST = { technology: 'TDX', tcb: 't', measurement: 'm', hostData: 'h', reportData: 'r' };

test('a guest without a group shows its chip, and the folder of its roots', () => {
  const guest = { ...GUEST, chip: 'c2'.padEnd(16, 'c').padEnd(128, '0'), processor: 'p' };
  expect(linesOf((out) => printGuest(out, stub({ folder: 'files' }), stub({ guest })))).toEqual([
    'machine      TDX',
    'chip         c2cccccccccccccc',
    'tcb          t',
    'processor    p',
    'measurement  m',
    'host data    h',
    'report data  r',
    'roots        those in files; give --genesis to check against a group',
    'policy       the default of a new group',
  ]);
});

test.each([
  [undefined, 'version 4, which is in force'],
  ['No masters.', 'that of the genesis, which a vote may have changed. No masters.'],
])("a guest in a cloud shows its paravisor, and the group's policy: %s", (fallback, policy) => {
  const guest = { ...GUEST, cloud: 'CN=cloud', paravisor: { measurement: 'v' } };
  const group = { policy: { version: 4 }, fallback };
  expect(linesOf((out) => printGuest(out, stub({ group }), stub({ guest })))).toEqual([
    'machine      TDX',
    'cloud        CN=cloud',
    'tcb          t',
    'measurement  m',
    'paravisor    v',
    'PCR 8        h',
    'report data  r',
    'roots        those of the genesis',
    `policy       ${policy}`,
  ]);
});

test('each finding has a line, and a remedy another', () => {
  const findings = [{ check: 'a' }, { check: 'b', problem: 'bad', remedy: 'Fix.' }, { check: 'c', unchecked: 'old' }];
  expect(linesOf((out) => printFindings(out, findings))).toEqual([
    '',
    'a            yes',
    'b            NO: bad',
    '             Fix.',
    'c            not checked: old',
  ]);
});

const [SNP, TDX] = [ofTurin(), attestTdx('')];
const aList = (until: number, ...serials: string[]) => ({ valid: { until }, serials });
const revoking = (amdRevoked?: string[]) => ({ group: { policy: { enclave: { amdRevoked } } } });
const NO_LIST = '\nfiles holds no current revocation list of AMD.';
const FETCH = expect.stringMatching(/^\nTo fetch .* run in files:\n {2}curl .*\n {2}curl /);
const propose = (serials: string): unknown => expect.stringMatching(`Propose:\n  enclave.amdRevoked=${serials}$`);

test.each<[object, object, unknown[]]>([
  [{}, { revocationLists: [aList(100), aList(101, '1')] }, []],
  [{}, { revocationLists: [aList(100)] }, [NO_LIST, FETCH]],
  [{ attestation: TDX }, {}, []],
  [{ attestation: TDX }, { needsCollateral: true }, [FETCH]],
  [revoking(), { revocationLists: [aList(101, '1')] }, [propose('1')]],
  [revoking(['2']), { revocationLists: [aList(101, '1', '2')] }, [propose('2,1')]],
  [revoking(['1']), { revocationLists: [aList(101, '1')] }, []],
])('A5: advice comes only for missing collateral, and for new revocations: %#', (more, judged, lines) => {
  const machine = stub({ attestation: SNP, time: 100, folder: 'files', ...more });
  expect(linesOf((out) => printAdvice(out, machine, stub({ revocationLists: [], ...judged })))).toEqual(lines);
});

test("a download keeps the headers only if they have the signer's certificates", () => {
  const intel = 'https://api.trustedservices.intel.com/tdx/certification/v4';
  expect(downloadsFor(TDX)).toEqual(
    expect.arrayContaining([
      `curl -fsS -o tcb-90c06f000000.json '${intel}/tcb?fmspc=90c06f000000' -D tcb-90c06f000000.json.headers`,
      `curl -fsS -o qe.json '${intel}/qe/identity'`,
    ]),
  );
});

test("the downloads ask for the policy's evaluation, or else Intel's default, and for the newest", () => {
  const qe = 'https://api.trustedservices.intel.com/tdx/certification/v4/qe/identity';
  expect(downloadsFor(TDX, 19).filter((line) => line.includes(qe))).toEqual([
    `curl -fsS -o qe.json '${qe}?tcbEvaluationDataNumber=19' || curl -fsS -o qe.json '${qe}'`,
    `curl -fsS -o qe-early.json '${qe}?update=early'`,
  ]);
});

test.each([
  [['started'], 'No slice would start'],
  [['attested'], 'got no report'],
  [['not revoked', 'vault'], 'AMD has revoked'],
  [['vault'], 'no records from its Vault'],
  [['vault', 'genuine'], 'The masters would refuse'],
])('failing %j ends the command with "%s"', (checks, words) => {
  const findings = [{ check: 'isolated' }, ...checks.map((check) => ({ check, problem: '' }))];
  expect(() => requirePassed(findings)).toThrow(
    expect.objectContaining({ code: 'AttestationInvalid', message: expect.stringContaining(words) }),
  );
});
