// Filters for the job list, and texts that describe a job's progress and warnings.

import { decimal, plural } from './format'
import type { Job } from './types'

export const times: [value: string, label: string, hours?: number][] = [
  ['', 'Any time'],
  ['hour', 'Last hour', 1],
  ['day', 'Last 24 hours', 24],
  ['week', 'Last 7 days', 168],
]

// filters maps the URL parameters of the Jobs screen to the API's query parameters.
const filters = { name: 'search', status: 'status', starred: 'starred', before: 'before' }

// jobsPath returns the API path that lists the newest jobs that match the URL's filters.
export function jobsPath(query: URLSearchParams, limit: number): string {
  const asked = new URLSearchParams({ limit: String(limit), result: '' }) // results can be large
  if (query.get('kind') !== 'all') {
    asked.set('omit_replicas', 'true')
    asked.set('omit_benchmarks', 'true')
  }
  for (const [ours, theirs] of Object.entries(filters)) {
    const value = query.get(ours)
    if (value) asked.set(theirs, value)
  }
  const hours = times.find(([value]) => value === query.get('time'))?.[2]
  if (hours) asked.set('since', `${hours}h`)
  return `/v1/jobs?${asked}`
}

// runningFirst merges both lists and puts running jobs first, then pending jobs, then the rest. `open` holds
// unfinished jobs, which may be older than every job in `newest`. The jobs of benchmarks among them are left out.
export function runningFirst(newest: Job[], open: Job[]): Job[] {
  const listed = new Set(newest.map((j) => j.id))
  const rank = (j: Job) =>
    j.kind === 'serve' ? 2 : j.status === 'running' ? 0 : j.status === 'pending' ? 1 : 2
  const older = open.filter((j) => !listed.has(j.id) && j.role !== 'benchmark')
  return [...newest, ...older].sort((a, b) => rank(a) - rank(b))
}

// warningsOf returns the texts of a job's notices. The table of excluded data and the result note show the
// omitted notices.
export function warningsOf({ notices }: Job): string[] {
  return (notices ?? []).filter((n) => !['left_out', 'gates'].includes(n.code)).map((n) => n.text)
}

// epochOf says which epoch a training run has reached, and how many it will run.
export function epochOf(j: Job): string {
  const epoch = `epoch ${j.epoch ?? 0}`
  return j.length_note ? `${epoch} of ${j.epochs} (${j.length_note})` : `${epoch} of at most ${j.epochs}`
}

// progressOf describes what a job is doing, and returns the completed fraction if it is known.
export function progressOf(j: Job): { text: string; share?: number } {
  const stage = j.stages?.find((s) => s.status === 'running')
  if (!stage) return { text: j.reason || 'waiting' }
  const report = j.progress?.find((p) => p.task.startsWith(`${j.id}/${stage.name}/`))
  if (stage.kind === 'train' && j.epochs) {
    const auc = j.valid_auc ? `, validation AUC ${decimal(j.valid_auc)}` : ''
    return { text: `${epochOf(j)}${auc}`, share: (j.epoch ?? 0) / j.epochs }
  }
  const counts = Object.values(j.stage_counts ?? {}).reduce((sum, n) => sum + n, 0)
  const done = j.stage_counts?.done ?? 0
  const doing = `${stage.name}${report?.message ? `: ${report.message}` : ''}`
  return { text: `${doing}; ${done} of ${counts} stages done`, share: done / Math.max(1, counts) }
}

// describeResumption says what a retry keeps. The stages may be unknown, as in a list of jobs.
export function describeResumption(stages: Job['stages']): string {
  const kept = 'Stages that succeeded do not run again.'
  const [saved, ...others] = (stages ?? []).filter((s) => s.status !== 'done' && s.checkpoint)
  if (saved?.checkpoint && others.length === 0) {
    const { epoch, step } = saved.checkpoint
    const point = `${plural(epoch, 'epoch')}${step > 0 ? ` and ${plural(step, 'step')}` : ''}`
    return `${kept} Stage ${saved.name} resumes from its checkpoint (${point} done), and repeats any later steps.`
  }
  return `${kept} Unfinished stages resume from their last checkpoint, or restart if they have none.`
}

// hasTraining reports whether a job trains a model. A job with many stages may not list its training stage.
export function hasTraining(j: Job): boolean {
  return j.kind === 'train' || j.kind === 'pipeline' || (j.stages ?? []).some((s) => s.kind === 'train')
}
