import { expect, test } from 'vitest'
import { axisOf, chartedMetrics, csvOfRuns, overlayHistories, splitParams } from './compare-logged'
import type { LoggedRun } from './mlflow'
import { columnsOf, flattenTree, runsPath, sortsDescendingFirst } from './run-table'

function run(id: string, params: Record<string, string> = {}, steps: Record<string, number> = {}): LoggedRun {
  return {
    info: {
      run_id: id,
      run_name: id,
      experiment_id: '1',
      status: 'FINISHED',
      start_time: 1,
      lifecycle_stage: 'active',
    },
    data: {
      params: Object.entries(params).map(([key, value]) => ({ key, value })),
      metrics: Object.entries(steps).map(([key, step]) => ({ key, value: 0.5, step })),
    },
    inputs: {},
  }
}

const runs = [
  run('a', { lr: '1', seed: '7', extra: 'x' }, { loss: 9, val_auc: 0, 'system/cpu': 3 }),
  run('b', { lr: '2', seed: '7' }, { loss: 9 }),
]
const columns = (query: string) => columnsOf(new URLSearchParams(query), runs)
const request = (query: string) => JSON.parse(runsPath(new URLSearchParams(query)).split('#')[1] ?? '')

test('the default columns are held-out metrics, other metrics and the parameters that vary', () => {
  expect(columns('')).toEqual([
    'metrics.val_auc',
    'metrics.loss',
    'params.lr',
    'attributes.start_time',
    'attributes.duration',
  ])
})

test('the columns of a URL replace the defaults, and include the sort column', () => {
  expect(columns('column=params.seed&sort=-metrics.a.b')).toEqual(['metrics.a.b', 'params.seed'])
  expect(columns('column=')).toEqual([])
})

test('the coordinator sorts, and only the default view is a tree', () => {
  expect(request('experiment=1').table_view).toBe('tree')
  expect(request('sort=-metrics.val auc.1')).toMatchObject({
    order_by: ['metrics.`val auc.1` DESC'],
    table_view: 'list',
  })
  expect(request('filter=metrics.a>1').table_view).toBe('list')
})

test('losses and errors are sorted in ascending order first', () => {
  const fields = ['metrics.auc', 'metrics.val_loss', 'metrics.test_rmse', 'params.lr']
  expect(fields.map(sortsDescendingFirst)).toEqual([true, false, false, false])
})

test('a tree lists descendants below their parent, and survives a cycle', () => {
  const children: Record<string, LoggedRun[]> = { a: [run('b')], b: [run('c'), run('a')] }
  const rows = flattenTree([run('a'), run('d')], (id) => children[id])
  expect(rows.map((r) => `${r.run.info.run_id}${r.depth}`)).toEqual(['a0', 'b1', 'c2', 'd0'])
})

test('a comparison has the parameters that differ or are missing, and charts metrics with steps', () => {
  expect(splitParams(runs)).toEqual({ differing: ['params.extra', 'params.lr'], identical: ['params.seed'] })
  expect(chartedMetrics(runs)).toEqual(['metrics.loss'])
  expect(csvOfRuns(runs).split('\r\n')[2]).toBe('b,b,,0.5,,,2')
})

test('histories are aligned by step, or by position if they have no steps', () => {
  const point = (run_id: string, step: number, value: number | string) => ({ run_id, key: 'm', step, value })
  const stepped = [point('a', 2, 1), point('a', 10, 'NaN'), point('b', 5, 3)]
  expect(overlayHistories(['a', 'b'], stepped)).toEqual({
    x: [2, 5, 10],
    lines: [
      [1, null, null],
      [null, 3, null],
    ],
    xLabel: 'Step',
  })
  const stepless = [point('a', 0, 1), point('a', 0, 2), point('b', 0, 3)]
  expect(overlayHistories(['a', 'b'], stepless)).toEqual({
    x: [1, 2],
    lines: [
      [1, 2],
      [3, null],
    ],
    xLabel: 'Point',
  })
})

test('a parameter axis is linear, logarithmic or categorical', () => {
  expect(axisOf(['3', '1', '2']).positions).toEqual([1, 0, 0.5])
  expect(axisOf(['1e-4', '0.001', '0.01']).positions[1]).toBeCloseTo(0.5)
  expect(axisOf(['sgd', 'adam', 'sgd'])).toMatchObject({ positions: [1, 0, 1], logarithmic: false })
  expect(axisOf(['1', '2', '20']).ticks.map(([, label]) => label)).toEqual(['1', '20'])
})

test('every point is drawn, also of a run without steps beside a run that repeats a step', () => {
  const point = (run_id: string, step: number, value: number) => ({ run_id, key: 'm', step, value })
  const stepless = [point('a', 0, 1), { ...point('a', 0, 2), position: 40 }]
  const stepped = [point('b', 1, 9), point('b', 1, 3), point('b', 5, 4)]
  expect(overlayHistories(['a', 'b'], [...stepless, ...stepped])).toEqual({
    x: [1, 1, 5, 40],
    lines: [
      [1, null, null, 2],
      [9, 3, 4, null],
    ],
    xLabel: 'Step or point',
  })
})
