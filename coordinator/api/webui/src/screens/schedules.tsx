import { path, write } from '../lib/api'
import { calendarTime, fromNow, moment } from '../lib/format'
import { useLive, useNow } from '../lib/live'
import { link, type Route } from '../lib/route'
import { localTime, zoneOf } from '../lib/schedules'
import { useMay } from '../lib/session'
import type { Firing, Job, Schedule } from '../lib/types'
import { Ask } from '../ui/ask'
import { Clamp } from '../ui/clamp'
import { Hint, Loaded } from '../ui/hint'
import { Backfills, StartBackfill } from './backfill'
import { RunGrid } from './run-grid'

// Schedules shows each schedule with a grid of its recent runs. Schedules are sorted by their next run.
export function Schedules({ route }: { route: Route }) {
  const schedules = useLive<Schedule[]>('/v1/schedules')
  const only = route.parts[1]
  return (
    <>
      <h1>Schedules</h1>
      <Loaded live={schedules}>
        {(all) => {
          const shown = all.filter((s) => !only || s.name === only).sort((a, b) => order(a) - order(b))
          if (all.length === 0) {
            return (
              <Hint
                title="No schedules yet"
                command="cohort job run train.yaml --set 'schedule.cron=0 3 * * 1'"
              >
                A job file with a line such as <code>{'schedule: {cron: "0 3 * * 1"}'}</code> runs on that
                schedule.
              </Hint>
            )
          }
          if (shown.length === 0)
            return <Hint title={`Schedule ${only} not found`} command="cohort schedule list" />
          return shown.map((s) => <One key={s.name} schedule={s} />)
        }}
      </Loaded>
    </>
  )
}

function order(s: Schedule): number {
  return s.paused || !s.next_ms ? Number.POSITIVE_INFINITY : s.next_ms
}

// mostRuns is the maximum number of runs in the grid.
const mostRuns = 20

function One({ schedule: s }: { schedule: Schedule }) {
  const runs = useLive<Job[]>(`/v1/jobs?name=${encodeURIComponent(s.name)}&by_time=true&limit=${mostRuns}`)
  const operator = useMay('operator')
  return (
    <section>
      <div class="title">
        <h2>{s.name}</h2>
        {operator && <Actions schedule={s} />}
      </div>
      <Upcoming schedule={s} />
      <Loaded live={runs}>{(all) => <RunGrid runs={all} zone={zoneOf(s)} />}</Loaded>
      <Odd firings={s.history ?? []} zone={zoneOf(s)} />
      <Backfills schedule={s} />
    </section>
  )
}

// Upcoming lists a schedule's next runs in its own time zone, and also in local time if that differs.
function Upcoming({ schedule: s }: { schedule: Schedule }) {
  const now = useNow()
  const zone = zoneOf(s)
  const times = s.upcoming_ms ?? []
  if (s.paused)
    return <p class="note">This schedule is paused. No scheduled runs start until it is resumed.</p>
  if (times.length === 0) return <p class="dim">This schedule has no upcoming runs.</p>
  const away = times.some((ms) => calendarTime(ms) !== calendarTime(ms, zone))
  return (
    <div>
      <p>
        Next run <strong>{fromNow(s.next_ms, now)}</strong>{' '}
        <span class="dim">
          (cron <code>{s.when.cron}</code>, time zone {zone})
        </span>
      </p>
      <ol class="times" aria-label={`Next runs of ${s.name}`}>
        {times.map((ms) => (
          <li key={ms}>
            {calendarTime(ms, zone)}
            {away && <small>{localTime(ms, zone)} local time</small>}
          </li>
        ))}
      </ol>
    </div>
  )
}

// Odd lists the last three scheduled times at which no run started, with the reason.
function Odd({ firings, zone }: { firings: Firing[]; zone: string }) {
  const odd = firings.filter((f) => f.state !== 'started').slice(-3)
  if (odd.length === 0) return null
  return (
    <ul class="plain">
      {odd.map((f) => (
        <li key={f.at_ms}>
          <Clamp>
            {moment(f.at_ms, zone)} ({zone}) {f.state}
            {f.reason && `: ${f.reason}`}
          </Clamp>
        </li>
      ))}
    </ul>
  )
}

function Actions({ schedule: s }: { schedule: Schedule }) {
  return (
    <span class="actions">
      <Ask
        label="Run now"
        of={s.name}
        title={`Run ${s.name} now?`}
        text="The schedule does not change. If a run is in progress, the new run waits for it to finish."
        run={() => write(path('schedules', s.name, 'trigger'))}
      />
      <Ask
        label={s.paused ? 'Resume' : 'Pause'}
        of={s.name}
        title={s.paused ? `Resume the schedule ${s.name}?` : `Pause the schedule ${s.name}?`}
        run={() => write(path('schedules', s.name, s.paused ? 'resume' : 'pause'))}
      />
      <StartBackfill schedule={s} />
      <a href={link(['compare'], { name: s.name })}>Compare runs</a>
    </span>
  )
}
