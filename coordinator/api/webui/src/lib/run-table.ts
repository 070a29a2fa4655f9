// The table of the Runs screen: its columns, its sort order and the searches that fill it.

import { withBody } from './api'
import { callPath, type LoggedRun, restoreInfinity } from './mlflow'
import { link, parseRoute } from './route'

// A Field names a column as MLflow's filters do: "metrics.auc", "params.lr", "tags.team" or "attributes.status".
export type Field = string

export interface Order {
  field: Field
  descending: boolean
}

export interface RunPage {
  runs: LoggedRun[]
  next_page_token?: string
  matching_runs?: number // the total over all pages, including nested runs
}

export const startTime = 'attributes.start_time'
const parentTag = 'mlflow.parentRunId'

export function splitField(field: Field): [kind: string, key: string] {
  const [kind = '', key = ''] = field.split(/\.(.*)/s)
  return [kind, key]
}

// fieldValue returns a run's metric, parameter or tag.
export function fieldValue(run: LoggedRun, field: Field): string | number | undefined {
  const [kind, key] = splitField(field)
  if (kind !== 'metrics' && kind !== 'params' && kind !== 'tags') return undefined
  const value = run.data[kind]?.find((entry) => entry.key === key)?.value
  return value === undefined ? undefined : restoreInfinity(value)
}

export function parentOf(run: LoggedRun): string | undefined {
  return run.data.tags?.find((t) => t.key === parentTag)?.value
}

// isJob reports whether a run is a cohort job, rather than a run that a client logged.
export function isJob(run: LoggedRun): boolean {
  return !run.info.last_logged_time
}

// runName names a run in a text. A job has its ID and its nickname, as in the lists of jobs.
export function runName(run: LoggedRun): string {
  return isJob(run) ? `${run.info.run_id} ${run.info.run_name}` : run.info.run_name
}

export function runLink(run: LoggedRun): string {
  return link([isJob(run) ? 'jobs' : 'runs', run.info.run_id])
}

// FieldUse describes how a set of runs uses a field.
export interface FieldUse {
  field: Field
  runs: number // the number of runs that have the field
  values: number // the number of distinct values
}

// fieldsOf returns the metrics, parameters or tags of the runs, sorted by name. System metrics come last.
export function fieldsOf(runs: LoggedRun[], kind: 'metrics' | 'params' | 'tags'): FieldUse[] {
  const values = new Map<string, unknown[]>()
  for (const { key, value } of runs.flatMap((r): { key: string; value: unknown }[] => r.data[kind] ?? [])) {
    values.set(key, [...(values.get(key) ?? []), value])
  }
  const system = (key: string) => Number(key.startsWith('system/'))
  return [...values]
    .sort(([a], [b]) => system(a) - system(b) || a.localeCompare(b, 'en', { numeric: true }))
    .map(([key, all]) => ({ field: `${kind}.${key}`, runs: all.length, values: new Set(all).size }))
}

const metricPatterns = [
  /\.best_valid_auc$/,
  /[._/](val|validation|eval)([_/]|$)/i,
  /\.test_auc$/,
  /[._/](valid|best)([_/]|$)/i,
  /[._/]test([_/]|$)/i,
  /^metrics\.(?!system\/)/,
]

// metricRank orders metrics by interest: a job's AUCs, other held-out metrics, the rest, and system metrics.
export function metricRank(field: Field): number {
  const rank = metricPatterns.findIndex((p) => p.test(field))
  return rank < 0 ? metricPatterns.length : rank
}

// defaultColumns returns up to three metrics and up to three parameters that differ between the runs.
export function defaultColumns(runs: LoggedRun[]): Field[] {
  const metrics = fieldsOf(runs, 'metrics')
    .filter((m) => !m.field.startsWith('metrics.system/'))
    .sort((a, b) => metricRank(a.field) - metricRank(b.field) || b.runs - a.runs)
  const hyperparameter = (p: FieldUse) =>
    p.field === 'params.model.kind' ? 2 : Number(/^params\.(model|train)\./.test(p.field))
  const params = fieldsOf(runs, 'params')
    .filter((p) => p.values > 1)
    .sort((a, b) => hyperparameter(b) - hyperparameter(a) || b.runs - a.runs)
  return [...metrics.slice(0, 3), ...params.slice(0, 3)]
    .map((f) => f.field)
    .concat(startTime, 'attributes.duration')
}

// orderOf returns the order in a URL: "sort=metrics.loss" is ascending, and "sort=-metrics.auc" is descending.
export function orderOf(query: URLSearchParams): Order {
  const sort = query.get('sort') || `-${startTime}`
  return { field: sort.replace(/^-/, ''), descending: sort.startsWith('-') }
}

// columnsOf returns the columns in a URL, or else the default columns. The sort column is always included.
export function columnsOf(query: URLSearchParams, runs: LoggedRun[]): Field[] {
  const columns = query.has('column') ? query.getAll('column').filter(Boolean) : defaultColumns(runs)
  const { field } = orderOf(query)
  const fixed = [startTime, 'attributes.run_name'].includes(field)
  return [...new Set(fixed || columns.includes(field) ? columns : [field, ...columns])]
}

// sortsDescendingFirst guesses the direction that puts the best or newest runs first.
export function sortsDescendingFirst(field: Field): boolean {
  const lowerIsBetter = /loss|error|perplexity|(\b|_)(r?mse|mae|mape|nll)(\b|_)/i
  return field === startTime || (field.startsWith('metrics.') && !lowerIsBetter.test(field))
}

// isTree reports whether child runs are listed under their parents. A sorted or filtered table is flat, because a
// collapsed parent would hide the best run or a matching run.
export function isTree(query: URLSearchParams): boolean {
  return !['sort', 'filter', 'running', 'parent'].some((name) => query.get(name))
}

function searchPath(query: URLSearchParams, clauses: (string | null | undefined)[], more: object): string {
  const { field, descending } = orderOf(query)
  const [kind, key] = splitField(field)
  return withBody(callPath('runs/search'), {
    experiment_ids: [query.get('experiment')],
    filter: clauses.filter(Boolean).join(' AND '), // needs no parentheses, because filters have no OR
    order_by: [`${kind}.\`${key}\` ${descending ? 'DESC' : 'ASC'}`],
    ...more,
  })
}

const childOf = (parent: string) => `tags.${parentTag} = '${parent}'`

// runsPath returns the search request for the page of runs that a URL selects.
export function runsPath(query: URLSearchParams): string {
  const parent = query.get('parent')
  const running = query.get('running') && "attributes.status = 'RUNNING'"
  return searchPath(query, [query.get('filter')?.trim(), running, parent && childOf(parent)], {
    table_view: isTree(query) ? 'tree' : 'list',
    max_results: 50,
    page_token: query.get('page') ?? '',
  })
}

// childrenPath returns the search request for the child runs of an expanded parent.
export function childrenPath(query: URLSearchParams, parent: string): string {
  return searchPath(query, [childOf(parent)], { table_view: 'list', max_results: 20 })
}

export interface TreeRow {
  run: LoggedRun
  depth: number
}

// flattenTree returns each run followed by the loaded descendants of expanded runs. No run is listed twice.
export function flattenTree(
  roots: LoggedRun[],
  childrenOf: (id: string) => LoggedRun[] | undefined,
): TreeRow[] {
  const rows = new Map<string, TreeRow>()
  const add = (run: LoggedRun, depth: number) => {
    if (rows.has(run.info.run_id)) return
    rows.set(run.info.run_id, { run, depth })
    for (const child of childrenOf(run.info.run_id) ?? []) add(child, depth + 1)
  }
  for (const run of roots) add(run, 0)
  return [...rows.values()]
}

// changedLink returns the URL of the Runs screen with some parameters replaced. An empty list removes a parameter.
export function changedLink(query: URLSearchParams, changes: Record<string, string[]>): string {
  const kept = [...query].filter(([name]) => !Object.hasOwn(changes, name))
  const added = Object.entries(changes).flatMap(([name, values]) => values.map((v) => [name, v]))
  return link(['runs'], [...kept, ...added])
}

// changeView replaces parameters of the current URL, without a new entry in the browser's history.
export function changeView(changes: Record<string, string[]>): void {
  location.replace(changedLink(parseRoute(location.hash).query, changes))
}

// toggleInView adds a value to a repeated parameter of the current URL, or removes the value.
export function toggleInView(name: string, value: string): void {
  const values = parseRoute(location.hash).query.getAll(name)
  changeView({ [name]: values.includes(value) ? values.filter((v) => v !== value) : [...values, value] })
}
