import { path } from '../lib/api'
import { clockTime, plural, significant } from '../lib/format'
import { useNow, useOnce } from '../lib/live'
import { seriesOf, splitLabel, type TrafficHistory } from '../lib/traffic'
import { Curve } from '../ui/curve'
import { Loaded } from '../ui/hint'

const maxListedMoves = 6

// Traffic charts a model's requests, errors and latency in the last hour, and marks the steps of rollouts.
export function Traffic({ model }: { model: string }) {
  const history = useOnce<TrafficHistory>(path('deployments', model, 'history'), useNow())
  if (history.error?.code === 'not_found') return null // the gateway does not route to the model yet
  return <Loaded live={history}>{(h) => <LastHour history={h} />}</Loaded>
}

function LastHour({ history: h }: { history: TrafficHistory }) {
  const requests = h.points.reduce((sum, p) => sum + p.requests, 0)
  const errors = h.points.reduce((sum, p) => sum + p.errors, 0)
  const isWholeHour = h.points.length * h.interval_ms >= 59 * 60_000
  const moves = h.moves
    .slice(-maxListedMoves)
    .map((m) => `${splitLabel(m.routes)} at ${clockTime(m.time_ms)}`)
  return (
    <>
      <h3 title="Requests to all coordinators that reach the leader, except for batches. The history restarts with each new leader.">
        {isWholeHour ? 'Last hour' : `Since ${clockTime(h.since_ms)}`}: {plural(requests, 'request')},{' '}
        {plural(errors, 'error')}
      </h3>
      {requests > 0 && <TrafficCharts history={h} />}
      {requests > 0 && moves.length > 1 && <p>Rollout steps (dashed lines): {moves.join(' → ')}</p>}
    </>
  )
}

function TrafficCharts({ history }: { history: TrafficHistory }) {
  const { x, requests, errors, latency } = seriesOf(history)
  const lines = [
    { label: 'Requests per second', points: requests, color: '--line-1' },
    { label: 'Errors per second', points: errors, color: '--bad' },
    { label: 'p99 latency in ms', points: latency, color: '--line-3' },
  ]
  return (
    <div class="traffic-charts">
      {lines.map((line) => (
        <Curve
          key={line.label}
          title={line.label}
          x={x}
          lines={[{ ...line, dots: true }]}
          marks={history.moves.map((m) => m.time_ms / 1_000)}
          markLabels={history.moves.map((m) => splitLabel(m.routes))}
          text={significant}
          legend={false}
          height={180}
          clock
          fromZero
        />
      ))}
    </div>
  )
}
