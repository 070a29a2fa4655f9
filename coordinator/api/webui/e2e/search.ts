// A hyperparameter search as an MLflow client logs it: a parent run with a child run for each trial.

import { createExperiment, post } from './client'
import type { Cluster } from './cluster'

const trials = 200
const started = Date.UTC(2024, 0, 1)

// A PNG image of one pixel.
const figure = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
)

// aucOf gives each trial a different AUC, and spreads the best trials over all pages.
const aucOf = (trial: number) => 0.6 + ((trial * 77) % trials) / 1_000

function trialData(trial: number): object {
  const params = { lr: (trial + 1) / 10_000, hidden: [32, 64, 128][trial % 3], optimizer: 'adamw' }
  return {
    params: Object.entries(params).map(([key, value]) => ({ key, value: String(value) })),
    metrics: Array.from({ length: 10 }, (_, step) => [
      { key: 'val_auc', value: aucOf(trial) - (9 - step) ** 2 / 900, step, timestamp: started },
      { key: 'loss', value: 1 - aucOf(trial) + 1 / (step + 2), step, timestamp: started },
    ]).flat(),
  }
}

// logSearch logs a baseline and a search. It returns the names of the trials by descending val_auc. The best trial has
// the artifact roc.png.
export async function logSearch(cluster: Cluster) {
  const experiment = await createExperiment(cluster, 'search')
  const log = async (name: string, minute: number, data: object) => {
    const fields = { experiment_id: experiment, run_name: name, start_time: started + minute * 60_000 }
    const { run } = await post<{ run: { info: { run_id: string } } }>(cluster, 'runs/create', fields)
    await post(cluster, 'runs/log-batch', { run_id: run.info.run_id, ...data })
    return run.info.run_id
  }
  await log('baseline', 0, { metrics: [{ key: 'val_auc', value: 0.55, timestamp: started }] })
  const parent = await log('search', 1, { params: [{ key: 'sampler', value: 'tpe' }] })
  const tags = [{ key: 'mlflow.parentRunId', value: parent }]
  const numbers = Array.from({ length: trials }, (_, k) => k)
  const logTrial = (k: number) => log(`trial-${k}`, 2 + k, { ...trialData(k), tags })
  const ids: string[] = []
  while (ids.length < trials) {
    ids.push(...(await Promise.all(numbers.slice(ids.length, ids.length + 20).map(logTrial))))
  }
  const ranked = numbers.toSorted((a, b) => aucOf(b) - aucOf(a))
  const url = `${cluster.url}/api/2.0/mlflow-artifacts/artifacts/${experiment}/${ids[ranked[0] ?? 0]}/artifacts/roc.png`
  const reply = await fetch(url, { method: 'PUT', body: figure })
  if (!reply.ok) throw new Error(`roc.png: ${await reply.text()}`)
  return { experiment, parent, ranked: ranked.map((k) => `trial-${k}`) }
}
