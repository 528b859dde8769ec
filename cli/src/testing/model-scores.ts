/** For tests: scores people by a model file, as a Task that names the file would. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { loadPostgres } from '@scs/client/postgres';
import { readFittedModel } from '@scs/client/tasks';
import { textWithScores } from '@scs/planner/internal/parse/score-text.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { computeOf, scorer, TrainedModel, unguardedScratch, type PlanModel } from '@scs/protocol/plan';
import { computing, offerCompute } from '@scs/protocol/testing/compute.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { World } from '@scs/protocol/testing/world.ts';

/** PostgreSQL computes the SQL that the planner writes for `score()`. `people` is a FROM item. */
export const fittedScores = async (file: string, people: string): Promise<(number | null)[]> => {
  const postgres = await loadPostgres();
  const models = new Map([['model', readFittedModel(file)]]);
  const text = textWithScores({ name: file, models, text: `SELECT score(model) FROM ${people}` }, postgres);
  return postgres.query(text).rows.map(([score]) => (score === null ? null : Number(score)));
};

/** Returns the model as the masters plan it for a Task that scores with the file. */
export const plannedModel = (file: string, catalogue: Catalogue): PlanModel => {
  const model = TrainedModel.parse(JSON.parse(readFileSync(file, 'utf8')));
  const world = offerCompute(World.ready(aGenesis({ catalogue })));
  const task = computing({ score: { model }, output: { audience: { best: '0.1', expiresSeconds: 600 } } });
  const { plan, rejection } = world.task(world.submit(task));
  const program = computeOf(plan)?.program;
  assert.ok(program?.kind === 'score', rejection?.code);
  return program.model;
};

/** A slice's scorer takes each row of features. */
export const trainedScores = (file: string, catalogue: Catalogue, rows: readonly number[][]): number[] =>
  rows.map(scorer(plannedModel(file, catalogue), unguardedScratch));
