import { expect, test } from 'vitest'
import { isSilent, type RunInfo, runTime } from './mlflow'

const minute = 60_000
const training: RunInfo = {
  run_id: 'a',
  run_name: 'a',
  experiment_id: '0',
  status: 'RUNNING',
  start_time: minute,
  lifecycle_stage: 'active',
}
const logged: RunInfo = { ...training, last_logged_time: 5 * minute }

test("only a client's running run is silent, after more than ten minutes", () => {
  expect(isSilent(logged, 15 * minute)).toBe(false)
  expect(isSilent(logged, 15 * minute + 1)).toBe(true)
  expect(isSilent({ ...logged, status: 'FINISHED' }, 60 * minute)).toBe(false)
  expect(isSilent(training, 60 * minute)).toBe(false)
})

test('a long silence is not of the duration', () => {
  expect(runTime(logged, 7 * minute)).toBe(6 * minute)
  expect(runTime(logged, 60 * minute)).toBe(4 * minute)
  expect(runTime({ ...logged, end_time: 2 * minute }, 7 * minute)).toBe(6 * minute) // it was resumed
  expect(runTime({ ...logged, status: 'FAILED', end_time: 3 * minute }, 60 * minute)).toBe(2 * minute)
  expect(runTime({ ...logged, status: 'FAILED' }, 60 * minute)).toBeUndefined()
  expect(runTime({ ...logged, start_time: 0 }, 7 * minute)).toBeUndefined()
})
