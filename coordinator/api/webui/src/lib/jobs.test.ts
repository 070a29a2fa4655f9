import { expect, test } from 'vitest'
import { jobsPath, progressOf, runningFirst, warningsOf } from './jobs'
import type { Job } from './types'

const job = (id: string, status: string, more: object = {}) =>
  ({ id, status, kind: 'train', result: {}, ...more }) as Job

test('the coordinators look for what the address asks for', () => {
  const results = 'result='
  expect(jobsPath(new URLSearchParams(), 200)).toBe(
    `/v1/jobs?limit=200&${results}&omit_replicas=true&omit_benchmarks=true`,
  )
  expect(jobsPath(new URLSearchParams('name=a%26b&status=failed&time=day&kind=all&before=7'), 9)).toBe(
    `/v1/jobs?limit=9&${results}&search=a%26b&status=failed&before=7&since=24h`,
  )
})

test('jobs that run come first, also those that are older than the page', () => {
  const newest = [job('e', 'done'), job('d', 'pending'), job('c', 'running'), job('b', 'failed')]
  const open = [
    job('c', 'running'),
    job('a', 'running'),
    job('d', 'pending'),
    job('x', 'running', { role: 'benchmark' }),
  ]
  expect(runningFirst(newest, open).map((j) => j.id)).toEqual(['c', 'a', 'd', 'e', 'b'])
})

test('the warnings are the notices of the coordinator', () => {
  const result = { warnings: ['stored'], baselines: { logistic: { auc: 0.7 } } }
  expect(warningsOf(job('a', 'done', { test_auc: 0.6, result }))).toEqual([])
  const notices = ['data', 'left_out', 'gates', 'future'].map((code) => ({ code, text: `about ${code}` }))
  expect(warningsOf(job('a', 'done', { notices }))).toEqual(['about data', 'about future'])
})

test('progress is by epochs in a training, and else by stages', () => {
  const running = (kind: string) => ({
    stages: [{ name: kind, kind, status: 'running' }],
    stage_counts: { done: 1, running: 1, pending: 2 },
    epoch: 3,
    epochs: 6,
  })
  expect(progressOf(job('a', 'running', running('train')))).toEqual({
    text: 'epoch 3 of at most 6',
    share: 0.5,
  })
  expect(progressOf(job('a', 'running', { ...running('train'), length_note: 'extended' })).text).toBe(
    'epoch 3 of 6 (extended)',
  )
  expect(progressOf(job('a', 'running', running('test')))).toEqual({
    text: 'test; 1 of 4 stages done',
    share: 0.25,
  })
  expect(progressOf(job('a', 'pending', { reason: 'waits for a GPU' }))).toEqual({ text: 'waits for a GPU' })
})
