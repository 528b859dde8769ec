/** `table hashing` lets owners compare how their exports hash identifiers, before anybody pays for a join. */
import { readText, ScsError } from '@scs/client/core';
import { hashesIn, hashingOf, TEST_VALUES, type Hashing, type TestedKind } from '@scs/ingest';
import { defineCommand } from '../../shell/command.ts';

const KINDS = Object.keys(TEST_VALUES) as TestedKind[];
const PLURALS = { email: 'addresses', phone: 'phone numbers' } as const;

interface Export {
  readonly path: string;
  readonly text: string;
}
/** An export that still has the plain values has no `hashing`, and suits any rules. */
interface Finding {
  readonly path: string;
  readonly hashing?: Hashing;
}

const testFile = (): string =>
  ['id,email,phone', ...TEST_VALUES.email.map((email, i) => `${i + 1},${email},${TEST_VALUES.phone[i]}`)].join('\n');

const findingOf = ({ path, text }: Export, kind: TestedKind): Finding | undefined => {
  const hashing = hashingOf(text, kind);
  if (hashing) return { path, hashing };
  return text.includes(TEST_VALUES[kind][0]) ? { path } : undefined;
};

const findingLine = ({ path, hashing }: Finding, kind: TestedKind): string => {
  if (!hashing) return `${path}: the ${PLURALS[kind]} are plain, and a Vault hashes them by the table's rules.`;
  const { rule, unexplained } = hashing;
  const except = unexplained.length > 0 ? `, except ${unexplained.join(', ')}` : '';
  return `${path}: the ${PLURALS[kind]} are hashed ${rule.how}${except}.`;
};

/** Returns the lines under which all exports match. Undefined if there are none. */
const agreementOn = (findings: readonly Finding[], kind: TestedKind): string | undefined => {
  const hashings = findings.flatMap(({ hashing }) => hashing ?? []);
  if (hashings.length === 0) return `${kind}: { identifier: ${kind} }`;
  const [rules, otherRules] = new Set(hashings.map(({ rule }) => rule.hashed));
  const isOneVendor = hashings.every(({ rule, unexplained }) => rule.hashed && unexplained.length === 0);
  // Hashes of the values as they are written match only where both companies happen to write a person alike.
  if (!isOneVendor || otherRules !== undefined || rules === 'exact') return undefined;
  return `${kind}: { identifier: ${kind}, normalization: ${rules} } in the table file, and hashed: ${rules} in each mapping of hashes`;
};

/** Returns the verdict on exports that all hash by rules of their own, as with a shared salt. Throws ScsError. */
const ownRulesVerdict = (exports: readonly Export[], unknown: Export): string => {
  const [first, ...others] = exports.map(({ text }) => hashesIn(text));
  const areEqual = first!.size > 0 && others.every((hashes) => hashes.symmetricDifference(first!).size === 0);
  if (areEqual && others.length > 0)
    return 'The files have equal hashes, by rules of their own, such as a shared salt. They match with identifier: hash.';
  throw new ScsError(
    'IdentifiersDiffer',
    `${unknown.path} has neither the test's values, nor their hashes by any usual rule. A salt is the likeliest cause. Export the plain values, or their SHA-256 without a salt.`,
  );
};

/** Says what each export does, and how they match. Throws ScsError if they don't. */
const compare = (exports: readonly Export[], out: (line: string) => void): void => {
  const isUnknown = (one: Export): boolean =>
    KINDS.every((kind) => !hashingOf(one.text, kind)) &&
    (hashesIn(one.text).size > 0 || KINDS.every((kind) => !findingOf(one, kind)));
  const unknown = exports.find(isUnknown);
  if (unknown) return out(ownRulesVerdict(exports, unknown));

  const verdicts = KINDS.flatMap((kind) => {
    const findings = exports.flatMap((one) => findingOf(one, kind) ?? []);
    for (const finding of findings) out(findingLine(finding, kind));
    return findings.length === exports.length ? { kind, lines: agreementOn(findings, kind) } : [];
  });
  if (verdicts.length === 0)
    throw new ScsError(
      'IdentifiersDiffer',
      'One file has only addresses, and another only phone numbers. A join needs one kind.',
    );
  for (const { kind, lines } of verdicts) if (lines) out(`The ${PLURALS[kind]} match with ${lines}.`);
  const differing = verdicts.filter(({ lines }) => !lines).map(({ kind }) => PLURALS[kind]);
  if (differing.length > 0)
    throw new ScsError(
      'IdentifiersDiffer',
      `A join by ${differing.join(' or ')} would miss people. Export the plain values, or let all owners hash them once with SHA-256, by the rules of one vendor.`,
    );
};

export const tableHashing = defineCommand({
  usage: `kubectl symphony table hashing > test.csv
kubectl symphony table hashing FILE [FILE...]`,
  about: `Without a file, prints made-up addresses and phone numbers. Each owner passes them through the export that
hashes its customers, and sends the outcome to the other. With those files, it says by which rules each hashes, and what
to write in the table file and the mappings. An owner who imports plain values gives the test as it is. It needs no
cluster. The exit code is 1 if a join would miss people.`,
  options: {},
  footer: '  kubectl symphony table hashing ours.csv theirs.csv',
  arguments: 8,
  run: async ({ positionals, out }) => {
    if (positionals.length === 0) return out(testFile());
    const exports: Export[] = [];
    for (const path of positionals) exports.push({ path, text: await readText(path, 'the hashes of the test') });
    compare(exports, out);
  },
});
