import type { ComponentChildren } from 'preact'
import { write } from '../lib/api'
import { count, duration, fileSize, moment, significant } from '../lib/format'
import { useNow, useOnce, usePolled } from '../lib/live'
import {
  type Artifact,
  callPath,
  isSilent,
  type LoggedRun,
  type Metric,
  metricsOf,
  type Pair,
  type RunInfo,
  runTime,
} from '../lib/mlflow'
import { link, type Route, setQuery } from '../lib/route'
import { useMay } from '../lib/session'
import { Ask } from '../ui/ask'
import { Curve } from '../ui/curve'
import { Loaded } from '../ui/hint'
import { RunState } from './run-state'
import { useExperiments } from './runs'

export function RunScreen({ route: { parts, query } }: { route: Route }) {
  const live = usePolled<{ run: LoggedRun }>(callPath('runs/get', { run_id: parts[1] ?? '' }))
  return (
    <Loaded live={live}>
      {({ run }) => (
        <>
          <Head info={run.info} />
          <Metrics run={run} asked={query.get('metric')} />
          <div class="halves">
            <Pairs title="Parameters" pairs={run.data.params} />
            <Pairs title="Tags" pairs={run.data.tags} />
            <Pairs title="Datasets" pairs={datasetsOf(run)} />
            <Artifacts id={run.info.run_id} query={query} />
          </div>
        </>
      )}
    </Loaded>
  )
}

function Head({ info: r }: { info: RunInfo }) {
  const now = useNow()
  const operator = useMay('operator')
  const experiment = useExperiments().value?.experiments.find((e) => e.experiment_id === r.experiment_id)
  const deleted = r.lifecycle_stage === 'deleted'
  const killed = { run_id: r.run_id, status: 'KILLED', end_time: r.last_logged_time }
  return (
    <>
      <div class="title">
        <h1>{r.run_name}</h1>
        <RunState info={r} now={now} />
        <span class="actions">
          {!r.last_logged_time && <a href={link(['jobs', r.run_id])}>View job</a>}
          {operator && !deleted && isSilent(r, now) && (
            <Ask
              label="Mark as killed"
              bad
              title={`Mark ${r.run_name} as killed?`}
              text="The run's end time is set to the time when it last logged. If the client is still running, this does not stop it."
              run={() => write(callPath('runs/update'), killed)}
            />
          )}
        </span>
      </div>
      <p class="dim">
        Started {moment(r.start_time)}
        {r.user_id && ` by ${r.user_id}`} in the experiment{' '}
        <a href={link(['runs'], { experiment: r.experiment_id })}>{experiment?.name ?? r.experiment_id}</a>.
        Duration: {duration(runTime(r, now))}
      </p>
      {deleted && <p class="note wait">This run has been deleted.</p>}
    </>
  )
}

function Metrics({ run, asked }: { run: LoggedRun; asked: string | null }) {
  const latest = metricsOf(run)
  const key = (latest.find((m) => m.key === asked) ?? latest[0])?.key
  const fields = { run_ids: run.info.run_id, metric_key: key ?? '', max_results: '500' }
  // A history may be long, so it is read again only when the run has logged.
  const history = useOnce<{ metrics: Metric[] }>(
    key && callPath('metrics/get-history-bulk-interval', fields),
    run.info.last_logged_time,
  )
  if (!key) return <Pairs title="Metrics" pairs={[]} />
  return (
    <section>
      <div class="title of-runs">
        <h2>Metrics</h2>
        <select aria-label="Metric" value={key} onChange={(e) => setQuery('metric', e.currentTarget.value)}>
          {latest.map((m) => (
            <option key={m.key} value={m.key}>
              {m.key}: {significant(m.value)}
            </option>
          ))}
        </select>
      </div>
      <Loaded live={history}>
        {({ metrics: points }) => {
          // A client that gives no steps logs each value at step 0.
          const stepless = points.length > 1 && points[0]?.step === points.at(-1)?.step
          return (
            <Curve
              key={stepless}
              title={key}
              xLabel={stepless ? 'Point' : 'Step'}
              x={points.map((p, k) => (stepless ? k + 1 : p.step))}
              lines={[
                { label: key, points: points.map((p) => (typeof p.value === 'number' ? p.value : null)) },
              ]}
              text={significant}
            />
          )
        }}
      </Loaded>
    </section>
  )
}

function datasetsOf(run: LoggedRun): Pair[] | undefined {
  return run.inputs.dataset_inputs?.map(({ dataset: d, tags = [] }) => ({
    key: d.name,
    value: [...tags.map((t) => t.value), d.digest, d.source].join(' · '),
  }))
}

function Pairs({ title, pairs = [] }: { title: string; pairs: Pair[] | undefined }) {
  return (
    <section>
      <h2>{title}</h2>
      <List rows={pairs.map((p) => [p.key, p.value])} />
    </section>
  )
}

const mostRows = 500

function List({ rows }: { rows: [name: ComponentChildren, value: string][] }) {
  if (rows.length === 0) return <p class="dim">None</p>
  return (
    <>
      <dl class="logged">
        {rows
          .slice(0, mostRows)
          .map(([name, value]) => [<dt key="name">{name}</dt>, <dd key="value">{value}</dd>])}
      </dl>
      {rows.length > mostRows && <p class="dim">and {count(rows.length - mostRows)} more</p>}
    </>
  )
}

// Artifacts lists the folder that the address names.
function Artifacts({ id, query }: { id: string; query: URLSearchParams }) {
  const folder = query.get('folder') ?? ''
  const list = usePolled<{ files: Artifact[] }>(callPath('artifacts/list', { run_id: id, path: folder }))
  const folderLink = (to: string, text: string) => (
    <a href={link(['runs', id], { ...Object.fromEntries(query), folder: to })}>{text}</a>
  )
  return (
    <section>
      <div class="title">
        <h2>Artifacts{folder && ` in ${folder}`}</h2>
        {folder && folderLink(folder.replace(/\/?[^/]*$/, ''), 'Parent directory')}
      </div>
      <Loaded live={list}>
        {({ files }) => (
          <List
            rows={files.map((f) => {
              const name = f.path.replace(/.*\//, '')
              return f.is_dir ? [folderLink(f.path, `${name}/`), 'directory'] : [name, fileSize(f.file_size)]
            })}
          />
        )}
      </Loaded>
    </section>
  )
}
