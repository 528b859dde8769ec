/**
 * `node engine.ts reader|tesseract FILE...` prints a line of JSON for each file: its lines of text,
 * and what they cost.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readerModels } from '../../../executor/scripts/fetch-models.ts';
import { linesOf, type TextLine } from '../../../executor/src/reader/lines.ts';
import { loadModels, type Models } from '../../../executor/src/reader/models.ts';
import { python3 } from '../../scripts/host/interpreter.ts';

export interface OcrOutput {
  readonly pages: readonly (readonly TextLine[])[];
  readonly processorMs: number;
  readonly peakBytes: number;
}

const byReader = async (models: Models, file: string): Promise<OcrOutput> => {
  const before = process.cpuUsage();
  const pages = await linesOf(models, readFileSync(file));
  const { user, system } = process.cpuUsage(before);
  return { pages, processorMs: (user + system) / 1000, peakBytes: process.resourceUsage().maxRSS * 1024 };
};

/** The columns of Tesseract's TSV. Those from `page` to `line` identify a line of text. */
const COLUMN = { level: 0, page: 1, line: 4, box: 6, confidence: 10, text: 11 };
const LEVEL = { line: '4', word: '5' };
type TsvRow = readonly string[];

/** A line's own row has its box, and the rows of its words follow. */
const textLineOf = ([line, ...words]: readonly TsvRow[]): TextLine => {
  const [left = 0, top = 0, width = 1, height = 1] = line!.slice(COLUMN.box).map(Number);
  const meanPercent = words.reduce((sum, word) => sum + Number(word[COLUMN.confidence]), 0) / words.length;
  return {
    text: words.map((word) => word[COLUMN.text]).join(' '),
    confidence: meanPercent / 100,
    x: left + width / 2,
    y: top + height / 2,
    width,
    height,
    angle: 0,
  };
};

const textLinesIn = (table: readonly TsvRow[]): TextLine[] => {
  const linesAndWords = table.filter((row) => row[COLUMN.level] === LEVEL.line || row[COLUMN.level] === LEVEL.word);
  const byLine = Map.groupBy(linesAndWords, (row) => row.slice(COLUMN.page, COLUMN.line + 1).join());
  return [...byLine.values()].map(textLineOf);
};

/** Runs a command, and prints its status, CPU time and peak memory, which Node does not report. */
const MEASURING_SCRIPT = `import os, subprocess, sys
_, status, used = os.wait4(subprocess.Popen(sys.argv[1:]).pid, 0)
print(status, used.ru_utime + used.ru_stime, used.ru_maxrss, sep='\\t')`;

/**
 * Reads the picture as one block of text, which keeps a label and its amount in one row. Sauvola's
 * threshold copes with shadows.
 */
const byTesseract = (file: string): OcrOutput => {
  const command = ['tesseract', file, '-', '--psm', '6', '-c', 'thresholding_method=2', 'tsv'];
  const { stdout, stderr } = spawnSync(python3(), ['-c', MEASURING_SCRIPT, ...command], {
    encoding: 'utf8',
    env: { ...process.env, OMP_THREAD_LIMIT: '1' },
  });
  const table = stdout
    .trim()
    .split('\n')
    .map((row) => row.split('\t'));
  // The last row comes from the measuring script.
  const [status, seconds = 0, kibibytes = 0] = table.pop()!.map(Number);
  if (status !== 0 || kibibytes === 0) throw new Error(`tesseract fails on ${file}: ${stderr}`);
  return { pages: [textLinesIn(table)], processorMs: seconds * 1000, peakBytes: kibibytes * 1024 };
};

const [engine, ...files] = process.argv.slice(2);
const models = engine === 'reader' ? await loadModels(await readerModels()) : undefined;
for (const file of files) console.log(JSON.stringify(models ? await byReader(models, file) : byTesseract(file)));
