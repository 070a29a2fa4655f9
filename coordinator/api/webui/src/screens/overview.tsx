import type { Overview } from '../lib/findings'
import { duration, plural } from '../lib/format'
import { jobsPath, progressOf, runningFirst } from '../lib/jobs'
import { useLive } from '../lib/live'
import { link } from '../lib/route'
import type { Job } from '../lib/types'
import { Detail, Name } from '../ui/clamp'
import { Loaded } from '../ui/hint'
import { State } from '../ui/state'
import { NeedsAttention } from './attention'
import { JobTable } from './job-table'
import { NoJobYet, useOverview } from './jobs'
import { LiveCharts, Production } from './production'

const newestJobs = 10
const runningShown = 5

// OverviewScreen shows the items that need attention, the production models, the running jobs and the newest
// jobs.
export function OverviewScreen() {
  const overview = useOverview()
  const jobs = useLive<Job[]>(jobsPath(new URLSearchParams(), newestJobs), '3s')
  return (
    <>
      <h1>Overview</h1>
      <Loaded live={overview}>
        {(o) =>
          jobs.value?.length === 0 && o.production.length === 0 ? (
            <NoJobYet />
          ) : (
            <>
              <NeedsAttention overview={o} />
              <Production models={o.production} />
              {o.open.length > 0 && <Running of={o} />}
              {o.production.map((m) => (
                <LiveCharts key={m.name} model={m} />
              ))}
              <section>
                <div class="title">
                  <h2>Jobs</h2>
                  <span class="actions">
                    <a href="#/jobs">All jobs</a>
                  </span>
                </div>
                <Loaded live={jobs}>
                  {(newest) => <JobTable jobs={runningFirst(newest, o.open).slice(0, newestJobs)} />}
                </Loaded>
              </section>
            </>
          )
        }
      </Loaded>
    </>
  )
}

function Running({ of: o }: { of: Overview }) {
  const more = o.open.length - runningShown + (o.open_left_out ?? 0)
  return (
    <section aria-labelledby="running">
      <h2 id="running">Running now</h2>
      <ul class="items">
        {o.open.slice(0, runningShown).map((j) => (
          <Progress key={j.id} job={j} />
        ))}
      </ul>
      {more > 0 && <a href="#/jobs">and {plural(more, 'more job')}</a>}
    </section>
  )
}

function Progress({ job: j }: { job: Job }) {
  const { text, share } = progressOf(j)
  return (
    <li>
      <div>
        <Name of={j.id} href={link(['jobs', j.id])} />
        {share !== undefined && <progress value={share} aria-label={`Progress of ${j.id}`} />}
        <Detail>{text}</Detail>
        <Detail>
          ran for {duration(j.worked_ms)}, waited {duration(j.waited_ms)}
          {j.warning && `; ${j.warning}`}
        </Detail>
      </div>
      <State of={j.status} />
    </li>
  )
}
