// The comparison of MLflow runs: their parameters, metrics and metric histories side by side.

import { quote } from './compare'
import type { LoggedRun, Metric } from './mlflow'
import { type Field, fieldsOf, fieldValue, metricRank, runName } from './run-table'

// maxComparedRuns is the API's limit on the number of runs in a request for metric histories.
export const maxComparedRuns = 100

export interface RunPoint extends Metric {
  run_id: string
  position?: number // the place in a downsampled history without steps
}

// labelOf returns a run's name, followed by the start of its ID if another run has the same name.
export function labelOf(run: LoggedRun, runs: LoggedRun[]): string {
  const isAmbiguous = runs.some((r) => r !== run && runName(r) === runName(run))
  return isAmbiguous ? `${runName(run)} (${run.info.run_id.slice(0, 6)})` : runName(run)
}

// splitParams splits the parameters into differing and identical. A parameter that some runs lack counts as
// differing.
export function splitParams(runs: LoggedRun[]): { differing: Field[]; identical: Field[] } {
  const params = fieldsOf(runs, 'params')
  const identical = params.filter((p) => p.values === 1 && p.runs === runs.length)
  return {
    differing: params.filter((p) => !identical.includes(p)).map((p) => p.field),
    identical: identical.map((p) => p.field),
  }
}

// differingTags returns the tags that differ, except for the run's name and MLflow's internal records.
export function differingTags(runs: LoggedRun[]): Field[] {
  return fieldsOf(runs, 'tags')
    .filter((t) => t.values > 1 || t.runs < runs.length)
    .map((t) => t.field)
    .filter((field) => !/^tags\.mlflow\.(runName|parentRunId|log-model\.history)$/.test(field))
}

export interface Axis {
  positions: number[] // one position per value, from 0 to 1
  ticks: [position: number, value: string][]
  logarithmic: boolean
}

// axisOf places parameter values on an axis. The axis is logarithmic for positive numbers that span a factor of 30 or
// more, and categorical unless all values are numbers. Only the extremes are labelled if the labels would overlap.
export function axisOf(values: string[]): Axis {
  const numeric = values.every((v) => v.trim() !== '' && Number.isFinite(Number(v)))
  const distinct = [...new Set(values)].sort(numeric ? (a, b) => Number(a) - Number(b) : undefined)
  const [first = '', last = ''] = [distinct[0], distinct.at(-1)]
  const logarithmic = numeric && Number(first) > 0 && Number(last) >= 30 * Number(first)
  const scale = (v: string) => (logarithmic ? Math.log(Number(v)) : numeric ? Number(v) : distinct.indexOf(v))
  const place = (v: string) => (scale(v) - scale(first)) / (scale(last) - scale(first) || 1)
  const crowded = distinct.some((v, k) => k > 0 && place(v) - place(distinct[k - 1] ?? v) < 0.3)
  const labelled = crowded ? [first, last] : distinct
  return { positions: values.map(place), ticks: labelled.map((v) => [place(v), v]), logarithmic }
}

// rankedMetrics returns the metrics of the runs, with held-out metrics first.
export function rankedMetrics(runs: LoggedRun[]): Field[] {
  return fieldsOf(runs, 'metrics')
    .map((m) => m.field)
    .sort((a, b) => metricRank(a) - metricRank(b))
}

// chartedMetrics returns the four metrics to chart by default. Metrics that were logged with steps are preferred.
export function chartedMetrics(runs: LoggedRun[]): Field[] {
  const all = rankedMetrics(runs).filter((field) => !field.startsWith('metrics.system/'))
  const latest = runs.flatMap((r) => r.data.metrics ?? [])
  const stepped = new Set(latest.filter((m) => m.step > 0).map((m) => `metrics.${m.key}`))
  const curves = all.filter((field) => stepped.has(field))
  return (curves.length > 0 ? curves : all).slice(0, 4)
}

export interface Overlay {
  x: number[]
  lines: (number | null)[][] // by run, then by x; null where the run has no finite value
  xLabel: string // x counts the points of a run that logged all its points at one step
}

// overlayHistories aligns the histories of runs, which may have logged at different steps. A step is repeated
// in x if a run has several points at it.
export function overlayHistories(ids: string[], points: RunPoint[]): Overlay {
  const histories = ids.map((id) => points.filter((p) => p.run_id === id))
  const hasSteps = (h: RunPoint[]) => h[0]?.step !== h.at(-1)?.step
  const stepless = histories.some((h) => h.length > 1 && !hasSteps(h))
  const stepped = histories.some(hasSteps)
  const isCounted = (h: RunPoint[]) => stepless && !hasSteps(h) && (h.length > 1 || !stepped)
  const positionOf = (p: RunPoint, k: number) => p.position ?? k + 1
  const values = histories.map((h) => Map.groupBy(h, isCounted(h) ? positionOf : (p) => p.step))
  const steps = [...new Set(values.flatMap((v) => [...v.keys()]))].sort((a, b) => a - b)
  const x = steps.flatMap((at) => Array(Math.max(...values.map((v) => v.get(at)?.length ?? 0))).fill(at))
  const finite = (value: unknown) => (typeof value === 'number' ? value : null)
  const lines = values.map((v) => x.map((at) => finite(v.get(at)?.shift()?.value)))
  return { x, lines, xLabel: !stepless ? 'Step' : stepped ? 'Step or point' : 'Point' }
}

// csvOfRuns returns a CSV file with one row per run: its metrics and the parameters that differ.
export function csvOfRuns(runs: LoggedRun[]): string {
  const fields = [...rankedMetrics(runs), ...splitParams(runs).differing]
  const rows = runs.map((r) => [r.info.run_id, r.info.run_name, ...fields.map((f) => fieldValue(r, f))])
  return [['run_id', 'run_name', ...fields], ...rows]
    .map((line) => `${line.map((f) => quote(String(f ?? ''))).join(',')}\r\n`)
    .join('')
}
