import { useRef } from 'preact/hooks'
import type { Overview } from '../lib/findings'
import { jobsPath, runningFirst, times } from '../lib/jobs'
import { type Live, useLive } from '../lib/live'
import { link, type Route, setQuery } from '../lib/route'
import type { Job, Status } from '../lib/types'
import { Hint, Loaded } from '../ui/hint'
import { JobTable } from './job-table'

const statuses: Status[] = ['running', 'pending', 'done', 'failed', 'stopped']
const page = 50

// useOverview follows the production models, the unfinished jobs and the items that need attention. The wait
// is short because job progress is not replicated state.
export function useOverview(wanted = true): Live<Overview> {
  return useLive<Overview>(wanted ? '/v1/overview' : undefined, '2s')
}

// Jobs lists one page of jobs. The coordinator filters and paginates, so the screen stays fast with 100,000
// jobs.
export function Jobs({ route: { query } }: { route: Route }) {
  const asked = jobsPath(query, page)
  const unfiltered = asked === jobsPath(new URLSearchParams(), page)
  const answer = useLive<Job[]>(asked, '3s')
  const open = useOverview(unfiltered).value?.open ?? []
  const shown = useRef(answer) // keeps the previous list visible while the user types
  if (answer.value || answer.error || answer.lost) shown.current = answer
  return (
    <>
      <h1>Jobs</h1>
      <Filter query={query} />
      <Loaded live={shown.current}>
        {(jobs) => {
          if (jobs.length === 0 && unfiltered && answer.value) return <NoJobYet />
          const found = runningFirst(jobs, open)
          const from = (before: string) => link(['jobs'], { ...Object.fromEntries(query), before })
          return (
            <>
              <section>
                <JobTable jobs={found} empty={<NoneFound selected={query.get('selected')} />} />
              </section>
              <p class="actions">
                {query.get('before') && (
                  <a class="button" href={from('')}>
                    Newest jobs
                  </a>
                )}
                {jobs.length >= page && (
                  <a
                    class="button"
                    href={from(String(jobs.at(-1)?.create_index))}
                    onClick={() => scrollTo(0, 0)}
                  >
                    Older jobs
                  </a>
                )}
              </p>
            </>
          )
        }}
      </Loaded>
    </>
  )
}

export function NoJobYet() {
  return (
    <Hint
      title="No jobs yet"
      command="cohort job init --from log.csv > train.yaml && cohort job run train.yaml"
    >
      This command creates a commented job file and runs it.
    </Hint>
  )
}

// choose changes a filter and returns to the first page.
function choose(name: string, value: string): void {
  setQuery('before', '')
  setQuery(name, value)
}

function Filter({ query }: { query: URLSearchParams }) {
  return (
    <search class="filter">
      <label>
        Name or note
        <input
          type="search"
          value={query.get('name') ?? ''}
          onInput={(e) => choose('name', e.currentTarget.value)}
        />
      </label>
      <label>
        State
        <select value={query.get('status') ?? ''} onChange={(e) => choose('status', e.currentTarget.value)}>
          <option value="">Any state</option>
          {statuses.map((s) => (
            <option key={s}>{s}</option>
          ))}
        </select>
      </label>
      <label>
        Submitted
        <select value={query.get('time') ?? ''} onChange={(e) => choose('time', e.currentTarget.value)}>
          {times.map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {[
        ['starred', 'true', 'Starred'],
        ['kind', 'all', 'Include replicas and benchmarks'],
      ].map(([name = '', value = '', label]) => (
        <label key={name} class="check">
          <input
            type="checkbox"
            checked={query.get(name) === value}
            onChange={(e) => choose(name, e.currentTarget.checked ? value : '')}
          />
          {label}
        </label>
      ))}
    </search>
  )
}

function NoneFound({ selected }: { selected: string | null }) {
  return (
    <Hint title="No matching jobs">
      <a href={link(['jobs'], selected ? { selected } : {})}>Show all jobs</a>
    </Hint>
  )
}
