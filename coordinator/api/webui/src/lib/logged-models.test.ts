import { expect, test } from 'vitest'
import { joinModels } from './logged-models'
import type { LoggedRun } from './mlflow'

const runWith = (history: string) =>
  ({
    info: { run_id: 'r' },
    data: { tags: [{ key: 'mlflow.log-model.history', value: history }] },
  }) as LoggedRun

test('versions are matched to the models of MLflow 2 and 3, and no version is dropped', () => {
  const logged = [{ info: { model_id: 'm-1', name: 'new', artifact_uri: 'mlflow-artifacts:/m', status: '' } }]
  const versions = [
    { source: 'models:/m-1', model_id: 'm-1' },
    { source: 'runs:/r/new' },
    { source: 'mlflow-artifacts:/0/r/artifacts/old' },
    { source: 's3://elsewhere' },
  ].map((v, k) => ({ name: 'churn', version: String(k + 1), current_stage: 'None', ...v }))
  const models = joinModels(runWith('[{"artifact_path": "old"}]'), logged, versions)
  expect(models.map((m) => [m.name, m.files, m.versions.map((v) => v.version)])).toEqual([
    ['new', { model: 'm-1' }, ['1', '2']],
    ['old', { folder: 'old' }, ['3']],
    ['s3://elsewhere', undefined, ['4']],
  ])
})

test.each(['{', '{}', '[null]', '[{"artifact_path": 1}]'])('the model history %s is ignored', (history) => {
  expect(joinModels(runWith(history), [], [])).toEqual([])
})
