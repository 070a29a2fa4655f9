// Prepares a model's traffic history for the charts of the Serving screen.

import type { Filled, Route, Schemas } from './types'

export type TrafficHistory = Filled<Schemas['TrafficHistory'], 'points' | 'moves'>

// seriesOf returns the charts' values. x is in Unix seconds, and extends to moves outside the complete intervals.
export function seriesOf({ points, moves, interval_ms, since_ms }: TrafficHistory) {
  const start = Math.min(since_ms, ...moves.map((m) => m.time_ms))
  const end = Math.max(since_ms + points.length * interval_ms, ...moves.map((m) => m.time_ms))
  const middles = points.map((p) => p.time_ms + interval_ms / 2)
  const perSecond = (n: number) => (1_000 * n) / interval_ms
  return {
    x: [start, ...middles, end].map((ms) => ms / 1_000),
    requests: [null, ...points.map((p) => perSecond(p.requests)), null],
    errors: [null, ...points.map((p) => perSecond(p.errors)), null],
    latency: [null, ...points.map((p) => p.p99_ms ?? null), null],
  }
}

// splitLabel names a traffic split by its newest version that has traffic: "@2: 10 %".
export function splitLabel(routes: Route[] | null): string {
  const newest = routes?.findLast((r) => r.percent > 0)
  return newest ? `@${newest.version}: ${newest.percent} %` : 'no traffic'
}
