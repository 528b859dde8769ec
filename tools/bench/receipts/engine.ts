/**
 * `node engine.ts reader|tesseract FILE...` prints a line of JSON for each file: its lines of text,
 * and what they cost.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readerModels } from '../../../executor/scripts/fetch-models.ts';
import { linesOf, type TextLine } from '../../../executor/src/reader/lines.ts';
import { loadModels, type Models } from '../../../executor/src/reader/models.ts';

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

/** Runs a command, and prints its status, CPU time and peak memory, which Node does not report. */
const MEASURED = `import os, subprocess, sys
_, status, used = os.wait4(subprocess.Popen(sys.argv[1:]).pid, 0)
print(status, used.ru_utime + used.ru_stime, used.ru_maxrss, sep='\\t')`;

/**
 * Reads the picture as one block of text, which keeps a label and its amount in one row. Sauvola's
 * threshold copes with shadows.
 */
const byTesseract = (file: string): OcrOutput => {
  const command = ['tesseract', file, '-', '--psm', '6', '-c', 'thresholding_method=2', 'tsv'];
  const { stdout, stderr } = spawnSync('python3', ['-c', MEASURED, ...command], {
    encoding: 'utf8',
    env: { ...process.env, OMP_THREAD_LIMIT: '1' },
  });
  const table = stdout
    .trim()
    .split('\n')
    .map((row) => row.split('\t'));
  const [status, seconds = 0, kibibytes = 0] = table.pop()!.map(Number);
  if (status !== 0 || kibibytes === 0) throw new Error(`tesseract fails on ${file}: ${stderr}`);
  // In Tesseract's TSV, level 4 is a line and 5 a word. Columns 1 to 4 identify the line, 6 to 9
  // are the box, 10 is the confidence and 11 the text.
  const rows = Map.groupBy(
    table.filter(([level]) => level === '4' || level === '5'),
    (cells) => cells.slice(1, 5).join(),
  );
  const lines = [...rows.values()].map(([line, ...words]): TextLine => {
    const [left = 0, top = 0, width = 1, height = 1] = line!.slice(6).map(Number);
    const confidence = words.reduce((sum, word) => sum + Number(word[10]), 0) / words.length / 100;
    return {
      text: words.map((word) => word[11]).join(' '),
      confidence,
      x: left + width / 2,
      y: top + height / 2,
      width,
      height,
      angle: 0,
    };
  });
  return { pages: [lines], processorMs: seconds * 1000, peakBytes: kibibytes * 1024 };
};

const [engine, ...files] = process.argv.slice(2);
const models = engine === 'reader' ? await loadModels(await readerModels()) : undefined;
for (const file of files) console.log(JSON.stringify(models ? await byReader(models, file) : byTesseract(file)));
