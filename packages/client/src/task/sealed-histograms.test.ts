import { expect, test } from 'vitest';
import { generateSealKey } from '@scs/proto';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { histogramEdges } from '@scs/statistics/internal/answer/clipping/histogram.ts';
import { PRESENTATION, presentationAnnotation } from './annotation.ts';
import { openHistograms, sealHistograms } from './sealed-histograms.ts';

const { spec } = aTask().signed(aGenesis());
const carrying = (sealedHistograms: string | undefined) => {
  const presentation = { statements: [], histogramLabels: [], sealedHistograms };
  const annotation = presentationAnnotation(spec, presentation, actorKey('roastery').seed);
  return { spec, metadata: { name: 'report', annotations: { [PRESENTATION]: annotation } } };
};

const normal = seededNormal(1);
const edges = histogramEdges('integer', Infinity).map(Number);
const aHistogram = () => ({ edges, deviation: 40, values: [0, ...edges].map(() => Math.round(40 * normal()) + 0) });

test('the result key alone opens the histograms, and a report of 64 means has room for them', async () => {
  const [own, other] = await Promise.all([generateSealKey(), generateSealKey()]);
  const histograms = Array.from({ length: 64 }, () => [null, aHistogram(), aHistogram()]);
  const task = carrying(await sealHistograms(histograms, own.publicKey));
  expect(await openHistograms(task, own.privateKey)).toEqual(histograms);
  await expect(openHistograms(task, other.privateKey)).rejects.toThrow('sealed to another key');
  expect(await openHistograms(carrying(undefined), own.privateKey)).toBeUndefined();
});

test('a histogram whose bins and edges disagree is refused', async () => {
  const { publicKey, privateKey } = await generateSealKey();
  const task = carrying(await sealHistograms([[{ ...aHistogram(), values: [1] }]], publicKey));
  await expect(openHistograms(task, privateKey)).rejects.toThrow('are malformed');
});
