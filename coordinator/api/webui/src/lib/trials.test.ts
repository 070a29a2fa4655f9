import { expect, test } from 'vitest'
import { bestSoFar, paramLabel, scoredTrials, searchedKeys, type Trial } from './trials'

function trialWith(fields: Partial<Trial>): Trial {
  const progress = { number: 0, rung: 0, epochs: 1, started_ms: 1, ended_ms: 2 }
  return { ...progress, status: 'done', reason: '', value: 0.5, params: null, ...fields }
}

test('all searched keys are shown, even if a trial lacks their values', () => {
  const first = trialWith({ params: { 'model.dropout': 0.1 } })
  const second = trialWith({ params: { 'train.lr': 0.000123456, 'model.dropout': 0 } })
  expect(searchedKeys([first, second, trialWith({})])).toEqual(['model.dropout', 'train.lr'])
  expect(paramLabel(first, 'train.lr')).toBeUndefined()
  expect(paramLabel(second, 'train.lr')).toBe('0.0001235')
  expect(paramLabel(second, 'model.dropout')).toBe('0')
})

test('the best AUC so far ignores failed and unscored trials', () => {
  const failed = trialWith({ value: 0.9, status: 'failed' })
  const others = [0.7, null, 0.6, 0.8].map((value) => trialWith({ value }))
  expect(bestSoFar(scoredTrials([failed, ...others]))).toEqual([0.7, 0.7, 0.8])
})
