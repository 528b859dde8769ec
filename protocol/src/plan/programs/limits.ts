/**
 * The limits that a task declares for its program, and the running time that follows (rules K1,
 * B4).
 */
import * as z from 'zod';

export const MAX_MODULE_BYTES = 256 * 1024;
export const PAGE_BYTES = 65_536;
/** The value that a program reads for a missing value. */
export const MISSING = -(2 ** 31);

export const ProgramLimits = z.strictObject({
  /** The fuel per subject. Most instructions cost one unit. */
  fuel: z.int().min(100).max(10_000_000),
  /** The memory size in pages of 64 KiB. */
  pages: z.int().min(1).max(256),
  /** The maximum number of records per subject that the program sees. */
  mostRecords: z.int().min(1).max(100_000),
});
export type ProgramLimits = z.infer<typeof ProgramLimits>;
export const DEFAULT_PROGRAM_LIMITS: ProgramLimits = { fuel: 50_000, pages: 1, mostRecords: 1_000 };

/** The limits, and how many numbers a record, the output and the parameters have. */
export interface ProgramShape extends ProgramLimits {
  readonly columns: number;
  readonly outputs: number;
  readonly parameters: number;
}

/** The nanoseconds allowed for a subject whose program traps, and for resetting one page. */
const SUBJECT_NS = 24_000;
const PAGE_NS = 16_000;

/**
 * The nanoseconds allowed for one unit of fuel. In a larger memory a program can make every load
 * miss the processor's caches.
 */
const fuelNs = (pages: number): number => 2 + (pages >> 3);
/** This allows for other load on the machine. */
const MIN_PROGRAM_MS = 250;

/** Returns the fixed time to which a module's run over this many subjects is padded. */
export const programMs = ({ fuel, pages }: Pick<ProgramLimits, 'fuel' | 'pages'>, subjects: number): number =>
  MIN_PROGRAM_MS + Math.ceil((subjects * (SUBJECT_NS + pages * PAGE_NS + fuel * fuelNs(pages))) / 1_000_000);
