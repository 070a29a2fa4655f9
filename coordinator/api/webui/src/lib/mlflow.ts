// Types and helpers for reading experiments and runs through the MLflow API.

import { withBody } from './api'

export interface Experiment {
  experiment_id: string
  name: string
  lifecycle_stage: 'active' | 'deleted'
}

export interface Pair {
  key: string
  value: string
}

export interface Metric {
  key: string
  value: number | string // "NaN", "Infinity" and "-Infinity" are strings
  step: number
}

export interface RunInfo {
  run_id: string
  run_name: string
  experiment_id: string
  user_id?: string
  status: 'RUNNING' | 'SCHEDULED' | 'FINISHED' | 'FAILED' | 'KILLED'
  start_time: number
  end_time?: number
  lifecycle_stage: 'active' | 'deleted'
  last_logged_time?: number // absent if the run is a cohort job, in which case run_id is the job's ID
  child_runs?: number // set only in search results for the runs table
}

export interface LoggedRun {
  info: RunInfo
  data: { metrics?: Metric[]; params?: Pair[]; tags?: Pair[] }
  inputs: {
    dataset_inputs?: { tags?: Pair[]; dataset: { name: string; digest: string; source: string } }[]
  }
}

export interface Artifact {
  path: string
  is_dir: boolean
  file_size?: number
  revision?: string // changes with the content
}

// callPath returns the path of an MLflow endpoint. `fields` are the query parameters of a GET request.
export function callPath(call: string, fields?: Record<string, string>): string {
  return `/api/2.0/mlflow/${call}${fields ? `?${new URLSearchParams(fields)}` : ''}`
}

// experimentsPath reads the newest 1,000 experiments.
export const experimentsPath = withBody(callPath('experiments/search'), {})

const longSilence = 600_000

// isSilent reports whether a client's run is running, and has logged nothing for more than ten minutes.
export function isSilent(r: RunInfo, now: number): boolean {
  return r.status === 'RUNNING' && now - (r.last_logged_time ?? now) > longSilence
}

// runTime returns a run's duration so far in milliseconds. A silent run counts only until it last logged.
export function runTime(r: RunInfo, now: number): number | undefined {
  const end = r.status === 'RUNNING' ? (isSilent(r, now) ? r.last_logged_time : now) : r.end_time
  return end && r.start_time ? end - r.start_time : undefined
}

// restoreInfinity returns a metric's value as it was logged. Like MLflow's server, the coordinator stores an infinity
// as the largest float64.
export function restoreInfinity(value: Metric['value']): Metric['value'] {
  return typeof value === 'number' && Math.abs(value) === Number.MAX_VALUE ? String(value * Infinity) : value
}

// byName orders names with their numbers by value, so that layer2 comes before layer10.
export const byName = new Intl.Collator('en', { numeric: true }).compare

// metricsOf returns the latest value of each metric, sorted by name. System metrics come last.
export function metricsOf(run: LoggedRun): Metric[] {
  const rank = (m: Metric) => Number(m.key.startsWith('system/'))
  return (run.data.metrics ?? []).toSorted((a, b) => rank(a) - rank(b) || byName(a.key, b.key))
}
