import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { attestationFault, reportData } from '@scs/protocol/attestation';
import { fromHex, hex } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { aGenesis, chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { actorKey, digestOf } from '@scs/protocol/testing/keys.ts';
import { attestOnAzure } from '@scs/protocol/testing/enclaves/azure.ts';
import { attestSnp, testChip, withOtherS } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { attestationAgentReply } from '@scs/proto/testing/guest-evidence.ts';
import { simulatedMeasurement, simulatedTee } from './tee.ts';
import { certificateTable } from './certificate-table.ts';
import { hardwareReport, type GuestMachine, type TsmEntry } from './hardware.ts';

const identity = {
  genesis: digestOf('genesis'),
  task: '00-11',
  role: 'slice',
  subject: 'alder/shoppers',
  signKey: digestOf('sign'),
  sealKey: digestOf('seal'),
} as const;
const snp = testChip('c1'.repeat(64), 0x0102_0304_0506_0708n);
const hardware = (): Genesis => {
  const genesis = aGenesis({ enclave: { kind: 'hardware', roots: [snp.root] } });
  const policy = { ...genesis.policy, enclave: { ...genesis.policy.enclave, hostData: ['aa'.repeat(32)] } };
  const actors = genesis.actors.map((actor) =>
    actor.address === actorKey('alder').address
      ? { ...actor, enterprise: { ...actor.enterprise!, chips: [snp.chipId] } }
      : actor,
  );
  return { ...genesis, policy, actors };
};

const guid = (text: string): Buffer => Buffer.from(text.replaceAll('-', ''), 'hex');
/** The same GUID with its first three fields little-endian, as UEFI writes it. */
const uefi = (text: string): Buffer => {
  const bytes = guid(text);
  return Buffer.concat([
    bytes.subarray(0, 4).toReversed(),
    bytes.subarray(4, 6).toReversed(),
    bytes.subarray(6, 8).toReversed(),
    bytes.subarray(8),
  ]);
};
/** Lays out the table as a host does: the entries, a zero entry, then the certificates. */
const table = (certificates: readonly (readonly [id: string, der: Uint8Array])[], write = guid): Buffer => {
  const head = Buffer.alloc(24 * (certificates.length + 1));
  let offset = head.length;
  certificates.forEach(([id, der], i) => {
    write(id).copy(head, 24 * i);
    head.writeUInt32LE(offset, 24 * i + 16);
    head.writeUInt32LE(der.length, 24 * i + 20);
    offset += der.length;
  });
  return Buffer.concat([head, ...certificates.map(([, der]) => der)]);
};
// From AMD's GHCB specification (publication 56421), written out here: the code's own constants
// would prove nothing.
const VCEK = '63da758d-e664-4564-adc5-f4b93be8accd';
const ASK = '4ab7b379-bbac-4fe4-a02f-05aef327c782';
const fullTable = (write = guid): Buffer =>
  table(
    [VCEK, ASK].map((id, i) => [id, new X509Certificate(snp.collateral[i]!).raw] as const),
    write,
  );

interface Kernel {
  readonly provider?: string;
  readonly aux?: Uint8Array;
  readonly outblob?: (inblob: string) => Uint8Array;
  /** Simulates a concurrent request between the write and the read. */
  readonly disturbed?: boolean;
}
/** A fake configfs-tsm, whose reports depend on what was written to it. */
const kernel = ({ provider = 'sev_guest', aux = fullTable(), outblob, disturbed = false }: Kernel = {}) => {
  let inblob = '';
  let generation = 0;
  const log: string[] = [];
  const entry: TsmEntry = {
    write: (name, content) => {
      log.push(name);
      generation++;
      if (name === 'inblob') inblob = hex(Uint8Array.from(content as Uint8Array));
      return Promise.resolve();
    },
    read: (name) => {
      if (name === 'provider') return Promise.resolve(Buffer.from(`${provider}\n`));
      if (name === 'generation') return Promise.resolve(Buffer.from(`${generation}\n`));
      if (name === 'auxblob') return Promise.resolve(aux);
      if (disturbed) generation++;
      const honest = () => fromHex(attestSnp(snp, identity, MEASUREMENT, { reportData: inblob }).report);
      return Promise.resolve(outblob ? outblob(inblob) : honest());
    },
    remove: () => {
      log.push('removed');
      return Promise.resolve();
    },
  };
  return { log, openEntry: () => Promise.resolve(entry), asked: () => inblob };
};

const mounted = (files: readonly (string | Uint8Array)[]): string => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-collateral-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  files.forEach((content, i) => writeFileSync(join(folder, `file-${i}`), content));
  return folder;
};
const attestOn = (machine: Partial<GuestMachine>) =>
  hardwareReport(reportData(identity), {
    openEntry: () => Promise.resolve(undefined),
    agent: '',
    collateral: '',
    ...machine,
  });
const quoted = attestTdx(reportData(identity));

describe('simulated', () => {
  test('A4: never, unless genesis says so', () => {
    expect(() => simulatedTee(hardware(), chipOf('alder'), MEASUREMENT)).toThrow(
      expect.objectContaining({ code: 'SimulationRefused' }),
    );
  });

  test('A1: what it attests holds', async () => {
    const genesis = aGenesis();
    const attestation = await simulatedTee(genesis, chipOf('alder'), MEASUREMENT).attest(identity);
    expect(attestationFault(attestation, identity, genesis, genesis.policy)).toBeUndefined();
  });

  test('the measurement is SHA-384 of the program', () => {
    expect(simulatedMeasurement(new TextEncoder().encode('program'))).toMatch(/^[0-9a-f]{96}$/);
    expect(
      simulatedMeasurement(Buffer.from('abc')).startsWith('cb00753f45a35e8bb5a03d699ac65007272c32ab0eded163'),
    ).toBe(true);
  });
});

describe('configfs-tsm', () => {
  test("A2, A5: report and the host's certificates prove the identity", async () => {
    const fake = kernel();
    const attestation = await attestOn(fake);
    const genesis = hardware();
    expect(attestationFault(attestation, identity, genesis, genesis.policy)).toBeUndefined();
    expect(fake.asked()).toBe(reportData(identity));
    expect(fake.log).toEqual(['privlevel', 'inblob', 'removed']);
  });

  test('mounted certificates serve where the host hands out none', async () => {
    const attestation = await attestOn({ ...kernel({ aux: new Uint8Array() }), collateral: mounted(snp.collateral) });
    expect(attestation.collateral).toEqual(snp.collateral);
  });

  test("a VLEK comes from the host's table, and the certificate above it from the folder", async () => {
    const cloud = testChip('', 1n, { cloud: 'CN=cloud.example' });
    const expected = attestSnp(cloud, identity, MEASUREMENT, { keyFlags: 4 });
    const aux = table([['a8074bc2-a25a-483e-aae6-39c045a0b8a1', new X509Certificate(cloud.collateral[0]).raw]]);
    const fake = kernel({ aux, outblob: () => fromHex(expected.report) });
    expect(await attestOn({ ...fake, collateral: mounted([cloud.collateral[1] + cloud.root]) })).toEqual(expected);
  });

  test("a TDX quote leaves the driver's buffer behind and takes its collateral along", async () => {
    const fake = kernel({ provider: 'tdx_guest', outblob: () => fromHex(quoted.report.padEnd(16_000, '0')) });
    expect(await attestOn({ ...fake, collateral: mounted(tdxFiles(quoted)) })).toEqual(quoted);
  });

  test.each([
    ['an unknown provider', kernel({ provider: 'other' }), /neither/],
    ['another provider', kernel({ provider: 'tdx_guest', outblob: () => fromHex(quoted.report) }), /reports tdx/],
    ['an unknown layout', kernel({ outblob: () => Uint8Array.of(4, 0, 2) }), /neither an SEV-SNP report/],
    [
      'a report for other data',
      kernel({ outblob: () => fromHex(attestSnp(snp, identity, MEASUREMENT, { reportData: '00'.repeat(64) }).report) }),
      /other data/,
    ],
    ['a disturbed request', kernel({ disturbed: true }), /meanwhile/],
  ])('%s is refused, and the entry removed', async (_what, fake, message) => {
    await expect(attestOn({ ...fake, kind: 'sev-snp' })).rejects.toThrow(message);
    expect(fake.log.at(-1)).toBe('removed');
  });

  test.each([
    ['as they are printed', guid],
    ['as UEFI does', uefi],
  ])('A5: certificates are found in the table of a host that writes GUIDs %s', (_how, write) => {
    const { vcek, ask } = certificateTable(fullTable(write));
    expect([vcek, ask].map((der) => der && hex(der))).toEqual(
      snp.collateral.map((pem) => hex(new X509Certificate(pem).raw)),
    );
  });

  test('the certificate table: whatever the bytes, nothing outside of it is read', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        const { vcek, ask } = certificateTable(bytes);
        for (const found of [vcek, ask]) expect((found?.length ?? 0) <= bytes.length).toBe(true);
      }),
    );
    const full = fullTable();
    expect(certificateTable(full.subarray(0, full.length - 1)).ask).toBeUndefined();
    expect(hex(certificateTable(full).vcek!)).toBe(hex(new X509Certificate(snp.collateral[0]).raw));
  });
});

describe('the attestation agent of Confidential Containers', () => {
  /** Starts a fake attestation agent. Without a status, it closes the connection. */
  const answering = async (status: number | undefined, body: string) => {
    const asked: string[] = [];
    const server = createServer((request, response) => {
      asked.push(request.url ?? '');
      if (status === undefined) response.destroy();
      else response.writeHead(status).end(body);
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => void server.close());
    return { agent: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked };
  };

  test.each([
    ['Genoa', testChip('c1'.repeat(64), 0xd318_0000_0000_0204n), { version: 3, cpuid: '191101' }],
    [
      'Turin',
      testChip('c2'.repeat(8), 0x4700_0000_0403_0201n),
      { version: 5, cpuid: '1a0201', currentMitigations: 11n },
    ],
  ])('A5: the fields of a report of %s become its bytes, in the one spelling', async (_, chip, fields) => {
    const expected = attestSnp(chip, identity, MEASUREMENT, { ...fields, currentVersion: '283701', platformInfo: 37n });
    const fake = await answering(200, attestationAgentReply({ ...expected, report: withOtherS(expected.report) }));
    expect(await attestOn(fake)).toEqual(expected);
    expect(fake.asked).toEqual([
      `/aa/evidence?runtime_data=${Buffer.from(reportData(identity), 'hex').toString('base64url', 0, 32)}&encoding=base64`,
    ]);
  });

  test("A5: on Azure the report comes inside the paravisor's, beside the TPM's quote", async () => {
    const chip = testChip('c1'.repeat(64), 0xd318_0000_0000_0204n);
    const report = (data: string) => attestSnp(chip, identity, MEASUREMENT, { reportData: data });
    const expected = attestOnAzure(reportData(identity).slice(0, 64), report);
    const fake = await answering(200, attestationAgentReply(expected));
    expect(await attestOn({ ...fake, collateral: mounted([Buffer.from(chip.collateral[1])]) })).toEqual(expected);
  });

  test('A5: a quote comes in base64', async () => {
    expect(
      await attestOn({
        ...(await answering(200, attestationAgentReply(quoted))),
        collateral: mounted(tdxFiles(quoted)),
      }),
    ).toEqual(quoted);
  });

  test.each([
    [undefined, '', /confidential runtime/],
    [404, 'Attestation Feature Not Enabled', /kernel_params/],
    [500, 'Report data must be no more than 64 bytes', /answers 500 \(Report data/],
    [200, '{"svn":"1","report_data":"eHh4eA=="}', /neither SEV-SNP nor TDX/],
  ])('an answer of %s %s is explained', async (status, body, message) => {
    await expect(attestOn(await answering(status, body))).rejects.toThrow(message);
  });
});
