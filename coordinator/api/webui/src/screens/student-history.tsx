import { useMemo, useState } from 'preact/hooks'
import { moment, percent, plural } from '../lib/format'
import type { Skill } from '../lib/progress'
import { SkillName, useSkillName } from '../lib/skill-names'
import { sortRows } from '../lib/sort'
import type { Student } from '../lib/types'
import { Curve } from '../ui/curve'
import { State } from '../ui/state'
import { Table } from '../ui/table'
import { calendarDay, FirstRows } from './student-parts'

type Answer = Student['history'][number]

function skillsOf(h: Answer): string[] {
  return h.skills ?? [h.skill]
}

// stepsOf returns a skill's chance before each answer, oldest first. Each value is repeated until the next
// answer on that skill. The last value is the current chance, so the chart's legend agrees with the table.
export function stepsOf(answers: Answer[], skill: Pick<Skill, 'name' | 'p'>): (number | null)[] {
  let last: number | null = null
  const before = answers.map((h) => {
    if (skillsOf(h).includes(skill.name)) last = h.p ?? last
    return last
  })
  return [...before, skill.p ?? null]
}

const mostLines = 3

// firstDateMs is the start of 1990. An earlier time only gives the order of the answers.
const firstDateMs = Date.UTC(1990, 0)

// timeOf returns the time of an answer in milliseconds, or 0 if it has none.
function timeOf(h: Answer): number {
  const ms = h.time_us / 1_000
  return ms >= firstDateMs ? ms : 0
}

// History shows a student's answers as a chart and a list, optionally filtered by skill.
export function History({ student: s, skills }: { student: Student; skills: Skill[] }) {
  const [chosen, setChosen] = useState('')
  const nameOf = useSkillName()
  const answers = useMemo(() => s.history.filter((h) => !chosen || skillsOf(h).includes(chosen)), [s, chosen])
  const old = answers.toReversed()
  const drawn = chosen ? skills.filter((k) => k.name === chosen) : skills.slice(0, mostLines)
  const x = old.map((h, k) => (chosen ? k : h.at) + 1)
  const next = (x.at(-1) ?? 0) + 1
  const practised = new Set([...skills.map((k) => k.name), ...s.history.flatMap(skillsOf)])
  const times = old.map(timeOf).filter(Boolean)
  const days = new Set([...times.slice(0, 1), ...times.slice(-1)].map(calendarDay))
  return (
    <section>
      <div class="title">
        <h2>Answer history</h2>
        <label class="actions inline">
          Skill
          <select value={chosen} onChange={(e) => setChosen(e.currentTarget.value)}>
            <option value="">All skills</option>
            {sortRows([...practised], nameOf, false).map((skill) => (
              <option key={skill} value={skill}>
                {nameOf(skill)}
              </option>
            ))}
          </select>
        </label>
      </div>
      <p class="dim">
        {s.older ? 'Most recent' : 'Full history:'} {plural(answers.length, 'answer')}
        {chosen && (
          <>
            {' '}
            on <SkillName of={chosen} />
          </>
        )}
        {days.size > 0 && `, ${[...days].join(' to ')}`}
      </p>
      {s.model && drawn.length > 0 && old.length > 1 && (
        <Curve
          title={`Chance before each answer, and now${chosen ? '' : ', in the most urgent skills'}`}
          x={[...x, next]}
          xText={(at) => (at === next ? 'now' : String(at))}
          xLabel="Answer"
          yLabel="Chance"
          steps
          shares
          lines={drawn.map((skill, k) => ({
            label: nameOf(skill.name),
            dashed: k === 1,
            points: stepsOf(old, skill),
          }))}
        />
      )}
      <FirstRows key={chosen} rows={answers} first={8} noun="answers">
        {(shown) => <Answers answers={shown} />}
      </FirstRows>
    </section>
  )
}

function Answers({ answers }: { answers: Answer[] }) {
  const chance = { head: 'Chance before', num: true, cell: (h: Answer) => percent(h.p) }
  const time = { head: 'Time', num: true, wide: true, cell: (h: Answer) => moment(timeOf(h)) }
  return (
    <Table
      caption="Answers, newest first"
      id={(h) => h.at}
      rows={answers}
      columns={[
        {
          head: 'Answer',
          cell: (h) => (
            <>
              <State of={h.correct ? 'done' : 'failed'} text={h.correct ? 'correct' : 'incorrect'} />
              {h.retry && (
                <>
                  {' '}
                  <State of="retry" />
                </>
              )}
            </>
          ),
        },
        {
          head: 'Skill',
          main: true,
          cell: (h) => (
            <>
              {skillsOf(h).map((skill) => (
                <div key={skill} class="tagged">
                  <SkillName of={skill} />
                </div>
              ))}
              <small>{h.item}</small>
            </>
          ),
        },
        ...(answers.some((h) => h.p !== undefined) ? [chance] : []),
        ...(answers.some(timeOf) ? [time] : []),
      ]}
    />
  )
}
