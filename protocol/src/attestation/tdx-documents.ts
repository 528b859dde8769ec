/**
 * Reads the TCB info (version 3) and the QE identity (version 2) that version 4 of Intel's
 * Provisioning Certification Service signs. The TCB info rates the firmware versions of one model
 * of machine. The QE identity describes the quoting enclave, which signs a guest's evidence. The
 * field names are Intel's, and `svn` means security version number.
 */
import * as z from 'zod';
import { fromHex, utf8 } from '../core/encoding/bytes.ts';
import { parseJsonAs } from '../core/encoding/malformed.ts';
import { verifyEcdsa, keyOf, P256, type ParsedCertificate } from './x509.ts';

const digits = (bytes: number) =>
  z
    .hex()
    .length(2 * bytes)
    .toLowerCase();
const components = () => z.array(z.object({ svn: z.int() }).transform(({ svn }) => svn)).length(16);
const levels = <T extends z.ZodRawShape>(tcb: T) => z.array(z.object({ tcb: z.object(tcb), tcbStatus: z.string() }));
const issued = () => ({
  issueDate: z.iso.datetime().transform(Date.parse),
  nextUpdate: z.iso.datetime().transform(Date.parse),
  tcbEvaluationDataNumber: z.int(),
});
const tdxModule = () => z.object({ mrsigner: digits(48), attributes: digits(8), attributesMask: digits(8) });

// The schemas are lazy, so that they don't slow down every program's start.
const TcbInfo = z.lazy(() =>
  z.object({
    id: z.literal('TDX'),
    version: z.literal(3),
    ...issued(),
    fmspc: digits(6),
    pceId: digits(2),
    tcbType: z.literal(0),
    tdxModule: tdxModule(),
    tdxModuleIdentities: z
      .array(tdxModule().extend({ id: z.string().toLowerCase(), tcbLevels: levels({ isvsvn: z.int() }) }))
      .default([]),
    tcbLevels: levels({ sgxtcbcomponents: components(), pcesvn: z.int(), tdxtcbcomponents: components() }),
  }),
);
export type TcbInfo = z.infer<typeof TcbInfo>;
const QeIdentity = z.lazy(() =>
  z.object({
    id: z.literal('TD_QE'),
    version: z.literal(2),
    ...issued(),
    miscselect: digits(4),
    miscselectMask: digits(4),
    attributes: digits(16),
    attributesMask: digits(16),
    mrsigner: digits(32),
    isvprodid: z.int(),
    tcbLevels: levels({ isvsvn: z.int() }),
  }),
);
export type QeIdentity = z.infer<typeof QeIdentity>;

const SIGNED = /^\{"(\w+)":(\{.*\}),"signature":"([0-9a-f]{128})"\}$/;
/** The signature covers the inner object's exact bytes, so it is verified before parsing. */
const reader =
  <T>(name: string, schema: z.ZodType<T>) =>
  (text: string, signer: ParsedCertificate): T | undefined => {
    const [, key, body = '', signature = ''] = SIGNED.exec(text) ?? [];
    if (key !== name || !verifyEcdsa(P256, keyOf(signer), utf8(body), fromHex(signature))) return undefined;
    return parseJsonAs(schema, body);
  };
export const readTcbInfo = reader('tcbInfo', TcbInfo);
export const readQeIdentity = reader('enclaveIdentity', QeIdentity);
