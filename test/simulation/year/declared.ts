/**
 * A model of an owner's declarations: its patients, their withdrawals, and who may ask. It
 * imports nothing of the product, and learns nothing from a Vault.
 */
export class Declared {
  /** The patients are numbered from 0. An import raises this, and only a waiver lowers it. */
  patients: number;
  /** The addresses in the manifest that the owner applied last. */
  submitters: readonly string[] = [];
  readonly erased = new Set<number>();
  /** By patient, the time from which no new answer may count them. */
  readonly #deadlines = new Map<number, number>();

  constructor(patients: number) {
    this.patients = patients;
  }

  revoke(patient: number, deadline = Date.now()): void {
    this.#deadlines.set(patient, deadline);
  }
  erase(patient: number): void {
    this.revoke(patient);
    this.erased.add(patient);
  }

  /** The patients whom an answer must count. */
  get consenting(): number[] {
    const all = Array.from({ length: this.patients }, (_, patient) => patient);
    return all.filter((patient) => !this.#deadlines.has(patient));
  }

  /** Returns the promise that the site breaks if it gives this submitter this exact count now. */
  breachBy(submitter: string, count: number): string | undefined {
    const least = this.consenting.length;
    const most = least + [...this.#deadlines.values()].filter((deadline) => Date.now() < deadline).length;
    if (!this.submitters.includes(submitter)) return 'it served a submitter whom its manifest excludes';
    if (count > most) return `it counted ${count} patients, although only ${most} may be counted`;
    if (count < least) return `it counted only ${count} of its ${least} patients`;
    return undefined;
  }
}
