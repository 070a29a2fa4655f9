import { useEffect, useRef, useState } from 'preact/hooks'
import { maxComparedRuns } from '../lib/compare-logged'
import { plural } from '../lib/format'
import { type Live, useOnce, usePolled } from '../lib/live'
import { callPath, type Experiment, type LoggedRun } from '../lib/mlflow'
import { link } from '../lib/route'
import {
  changedLink,
  changeView,
  childrenPath,
  columnsOf,
  flattenTree,
  isTree,
  type RunPage,
  runLink,
  runsPath,
} from '../lib/run-table'
import { Hint, Loaded } from '../ui/hint'
import { ColumnChooser } from './runs-columns'
import { RunsTable } from './runs-table'

// RunList shows the page of runs that the URL asks for.
export function RunList({ query }: { query: URLSearchParams }) {
  const live = usePolled<RunPage>(runsPath(query))
  // The previous page stays while the next page loads, so that a column header keeps the keyboard focus.
  const previous = useRef<Live<RunPage>>(live)
  const loading = !live.value && !live.error && !live.lost
  if (!loading) previous.current = live
  const parent = query.get('parent')
  return (
    <>
      {parent && <Parent id={parent} query={query} />}
      <Loaded live={previous.current}>
        {({ runs, next_page_token: next, matching_runs: total }) => (
          <>
            {runs.length > 0 ? (
              <Listing runs={runs} total={total} query={query} loading={loading} />
            ) : (
              <Empty query={query} />
            )}
            <Pages query={query} next={next} />
          </>
        )}
      </Loaded>
    </>
  )
}

function Parent({ id, query }: { id: string; query: URLSearchParams }) {
  const run = useOnce<{ run: LoggedRun }>(callPath('runs/get', { run_id: id })).value?.run
  return (
    <div class="title">
      <h2>Child runs of {run ? <a href={runLink(run)}>{run.info.run_name}</a> : id}</h2>
      <a href={changedLink(query, { parent: [], page: [] })}>Show all runs</a>
    </div>
  )
}

// Empty says why there are no runs. A search also succeeds in an experiment that is deleted or unknown.
function Empty({ query }: { query: URLSearchParams }) {
  const experiment_id = query.get('experiment') ?? ''
  const live = usePolled<{ experiment: Experiment }>(callPath('experiments/get', { experiment_id }))
  const experiment = live.value?.experiment
  if (!experiment) return <Loaded live={live}>{() => null}</Loaded>
  if (experiment.lifecycle_stage === 'deleted')
    return <Hint title={`The experiment ${experiment.name} has been deleted`} />
  if (['filter', 'running', 'page', 'parent'].some((name) => query.get(name))) {
    return <Hint title="No matching runs" />
  }
  return (
    <Hint title="This experiment has no runs yet" command={`export MLFLOW_TRACKING_URI=${location.origin}`}>
      Set this variable to make the MLflow client log to this coordinator. For tokens and certificates, see{' '}
      <code>cohort docs mlflow</code>.
    </Hint>
  )
}

function Pages({ query, next }: { query: URLSearchParams; next: string | undefined }) {
  const [first, more] = query.get('sort') ? ['First page', 'Next page'] : ['Newest runs', 'Older runs']
  const pageLink = (page: string[], text: string) => (
    <a class="button" href={changedLink(query, { page })} onClick={() => scrollTo(0, 0)}>
      {text}
    </a>
  )
  return (
    <p class="actions">
      {query.get('page') && pageLink([], first)}
      {next && pageLink([next], more)}
    </p>
  )
}

interface ListingProps {
  runs: LoggedRun[]
  total: number | undefined
  query: URLSearchParams
  loading: boolean
}

function Listing({ runs, total, query, loading }: ListingProps) {
  const [children, setChildren] = useState(new Map<string, LoggedRun[]>())
  const [choosing, setChoosing] = useState(false)
  const open = isTree(query) ? query.getAll('open') : []
  const rows = flattenTree(runs, (id) => (open.includes(id) ? children.get(id) : undefined))
  const listed = rows.map((r) => r.run)
  const expanded = listed.filter((r) => open.includes(r.info.run_id))
  const fields = columnsOf(query, listed)
  return (
    <section class="runs run-table" aria-busy={loading}>
      <Toolbar listed={listed} total={total} query={query} choosing={choosing} setChoosing={setChoosing} />
      {choosing && <ColumnChooser runs={listed} shown={fields} query={query} />}
      <RunsTable rows={rows} fields={fields} query={query} />
      {expanded.map((run) => (
        <Children
          key={run.info.run_id}
          parent={run}
          query={query}
          loaded={(found) => setChildren((known) => new Map(known).set(run.info.run_id, found))}
        />
      ))}
    </section>
  )
}

interface ToolbarProps {
  listed: LoggedRun[]
  total: number | undefined
  query: URLSearchParams
  choosing: boolean
  setChoosing: (open: boolean) => void
}

function Toolbar({ listed, total, query, choosing, setChoosing }: ToolbarProps) {
  const selected = query.getAll('run')
  const compared = selected.map((id) => ['run', id])
  const all = listed.slice(0, maxComparedRuns).map((r) => r.info.run_id)
  return (
    <div class={selected.length > 0 ? 'title selecting' : 'title'}>
      {selected.length > 0 ? (
        <a class="button main" href={link(['compare'], compared)}>
          Compare {plural(selected.length, 'run')}
        </a>
      ) : (
        total !== undefined && <strong>{plural(total, 'run')}</strong>
      )}
      <button type="button" class="quiet" onClick={() => changeView({ run: selected.length > 0 ? [] : all })}>
        {selected.length > 0 ? 'Clear selection' : 'Select page'}
      </button>
      <span class="actions">
        {query.get('sort') && (
          <button type="button" class="quiet" onClick={() => changeView({ sort: [], page: [] })}>
            Reset order
          </button>
        )}
        <button type="button" aria-expanded={choosing} onClick={() => setChoosing(!choosing)}>
          Columns
        </button>
      </span>
    </div>
  )
}

interface ChildrenProps {
  parent: LoggedRun
  query: URLSearchParams
  loaded: (runs: LoggedRun[]) => void
}

// Children loads the child runs of an expanded run. It renders only an error, or a link to the omitted children.
function Children({ parent: { info }, query, loaded }: ChildrenProps) {
  const { value, error } = usePolled<RunPage>(childrenPath(query, info.run_id))
  useEffect(() => {
    if (value) loaded(value.runs)
  }, [value])
  if (error) return <p class="fault">{error.message}</p>
  if (!value?.next_page_token) return null
  return (
    <p class="dim">
      The tree shows the newest {value.runs.length} child runs of {info.run_name}.{' '}
      <a href={changedLink(query, { parent: [info.run_id], page: [], open: [] })}>
        Show all {info.child_runs}
      </a>
    </p>
  )
}
