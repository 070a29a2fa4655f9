import { calendarTime, fromNow, moment } from '../lib/format'
import { isSilent, type RunInfo } from '../lib/mlflow'
import { State } from '../ui/state'

// RunState is the status of a run. Clients send no sign of life, so a running one also says when it last logged.
export function RunState({ info, now }: { info: RunInfo; now: number }) {
  const logged = info.status === 'RUNNING' && info.last_logged_time
  return (
    <span class="run-state">
      <State of={info.status.toLowerCase()} />
      {logged && (
        <time title={moment(logged)}>
          {isSilent(info, now) ? (
            <State
              of="warned"
              text={`nothing logged since ${clockTime(logged, now)}, ${fromNow(logged, now)}`}
            />
          ) : (
            <small class="dim">last logged {fromNow(logged, Math.max(logged, now))}</small>
          )}
        </time>
      )}
    </span>
  )
}

// clockTime returns "14:02" for a time of today, and else the day, too.
function clockTime(ms: number, now: number): string {
  const today = new Date(ms).toDateString() === new Date(now).toDateString()
  return calendarTime(ms).slice(today ? -5 : 4)
}
