import { useEffect, useState } from 'preact/hooks'
import { duration, fromNow, moment, significant } from '../lib/format'
import { useNow, usePolled } from '../lib/live'
import { type Experiment, experimentsPath, type LoggedRun, metricsOf, runsPath, runTime } from '../lib/mlflow'
import { link, type Route, setQuery } from '../lib/route'
import { Hint, Loaded } from '../ui/hint'
import { Table } from '../ui/table'
import { RunState } from './run-state'

export function useExperiments() {
  return usePolled<{ experiments: Experiment[] }>(experimentsPath)
}

// Runs lists a page of an experiment's runs. An address without an experiment gets the newest.
export function Runs({ route: { query } }: { route: Route }) {
  const experiments = useExperiments()
  const chosen = query.get('experiment')
  const newest = experiments.value?.experiments[0]?.experiment_id
  useEffect(() => {
    if (!chosen && newest) setQuery('experiment', newest)
  }, [chosen, newest])
  return (
    <>
      <h1>Runs</h1>
      <Filter query={query} experiments={experiments.value?.experiments ?? []} />
      {chosen ? <RunList query={query} /> : <Loaded live={experiments}>{() => null}</Loaded>}
    </>
  )
}

// choose changes the search, which then begins with the newest runs.
function choose(name: string, value: string): void {
  setQuery('page', '')
  setQuery(name, value)
}

function Filter({ query, experiments }: { query: URLSearchParams; experiments: Experiment[] }) {
  const filter = query.get('filter') ?? ''
  const [typed, setTyped] = useState(filter) // half a filter is a wrong one, so it is sent by Enter
  useEffect(() => setTyped(filter), [filter])
  return (
    <search class="filter of-runs">
      <label>
        Experiment
        <select
          value={query.get('experiment') ?? ''}
          onChange={(e) => choose('experiment', e.currentTarget.value)}
        >
          {experiments.map((e) => (
            <option key={e.experiment_id} value={e.experiment_id}>
              {e.name}
            </option>
          ))}
        </select>
      </label>
      <label class="grows">
        Filter (press Enter to apply)
        <input
          type="search"
          placeholder="metrics.loss < 0.5 AND params.lr = '0.01'"
          spellcheck={false}
          autocapitalize="off"
          value={typed}
          onInput={(e) => {
            setTyped(e.currentTarget.value)
            if (!e.currentTarget.value) choose('filter', '')
          }}
          onChange={(e) => choose('filter', e.currentTarget.value)}
        />
      </label>
      <label class="check">
        <input
          type="checkbox"
          checked={Boolean(query.get('running'))}
          onChange={(e) => choose('running', e.currentTarget.checked ? 'true' : '')}
        />
        Only running
      </label>
    </search>
  )
}

function RunList({ query }: { query: URLSearchParams }) {
  const found = usePolled<{ runs: LoggedRun[]; next_page_token?: string }>(runsPath(query))
  const pageLink = (page: string, text: string) => (
    <a
      class="button"
      href={link(['runs'], { ...Object.fromEntries(query), page })}
      onClick={() => scrollTo(0, 0)}
    >
      {text}
    </a>
  )
  return (
    <Loaded live={found}>
      {({ runs, next_page_token: next }) => (
        <>
          {runs.length > 0 ? (
            <RunTable runs={runs} />
          ) : ['filter', 'running', 'page'].some((name) => query.get(name)) ? (
            <Hint title="No matching runs" />
          ) : (
            <Hint
              title="This experiment has no runs yet"
              command={`export MLFLOW_TRACKING_URI=${location.origin}`}
            >
              Set this variable to make the MLflow client log to this coordinator. For tokens and
              certificates, see <code>cohort docs mlflow</code>.
            </Hint>
          )}
          <p class="actions">
            {query.get('page') && pageLink('', 'Newest runs')}
            {next && pageLink(next, 'Older runs')}
          </p>
        </>
      )}
    </Loaded>
  )
}

function RunTable({ runs }: { runs: LoggedRun[] }) {
  const now = useNow()
  return (
    <section class="of-runs">
      <Table
        caption="Runs, newest first"
        cards
        id={(r) => r.info.run_id}
        rows={runs}
        columns={[
          {
            head: 'Run',
            main: true,
            cell: (r) => (
              <>
                <a href={link([r.info.last_logged_time ? 'runs' : 'jobs', r.info.run_id])}>
                  {r.info.run_name}
                </a>
                <small>
                  {metricsOf(r)
                    .slice(0, 3)
                    .map((m) => `${m.key} ${significant(m.value)}`)
                    .join(' · ')}
                </small>
              </>
            ),
          },
          { head: 'State', cell: (r) => <RunState info={r.info} now={now} /> },
          {
            head: 'Started',
            num: true,
            cell: ({ info: { start_time: ms } }) => (
              <time title={moment(ms)}>{fromNow(ms, Math.max(ms, now))}</time>
            ),
          },
          { head: 'Duration', num: true, cell: (r) => duration(runTime(r.info, now)) },
          { head: 'User', cell: (r) => <span class="user">{r.info.user_id ?? '–'}</span> },
        ]}
      />
    </section>
  )
}
