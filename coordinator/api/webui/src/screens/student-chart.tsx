import { count, moment, plural } from '../lib/format'
import { dayMs } from '../lib/period'
import type { Schemas } from '../lib/types'
import { Curve } from '../ui/curve'

type Milestone = Schemas['Milestone']

// minDays is the number of days with milestones from which a chart by day has a shape.
const minDays = 3

// dayOf returns the browser's date of a milestone, in days since 1970.
function dayOf(m: Milestone): number {
  return Date.parse(moment((m.time_us ?? 0) / 1_000).slice(0, 10)) / dayMs
}

// pointsOf returns the last milestone of each day. A short or undated history is charted by answer instead.
function pointsOf(milestones: Milestone[]): { days: boolean; points: Map<number, Milestone> } {
  const byDay = new Map(milestones.map((m) => [dayOf(m), m]))
  const days = byDay.size >= minDays && milestones.every((m) => m.time_us)
  return { days, points: days ? byDay : new Map(milestones.map((m) => [m.answers, m])) }
}

// ProgressChart shows how the numbers of practised and done skills have grown.
export function ProgressChart({ milestones }: { milestones: Milestone[] }) {
  const last = milestones.at(-1)
  if (!last) return null
  const { days, points } = pointsOf(milestones)
  const values = [...points.values()]
  return (
    <section class="skills">
      <h2>
        {count(last.done)} of {plural(last.practised, 'practised skill')} done so far
      </h2>
      <Curve
        title={`Skills by ${days ? 'day' : 'answer'}. Done includes skills that later became due for review or stuck.`}
        x={[...points.keys()]}
        xLabel={days ? 'Day' : 'Answer'}
        days={days}
        height={170}
        steps
        text={(skills) => (Number.isInteger(skills) ? count(skills) : '')}
        lines={[
          { label: 'Done', color: '--good', points: values.map((m) => m.done) },
          { label: 'Practised', color: '--dim', dashed: true, points: values.map((m) => m.practised) },
        ]}
      />
    </section>
  )
}
