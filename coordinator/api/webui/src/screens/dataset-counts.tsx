import type { AnswersOf, Counts } from '../lib/datasets'
import { count, percent, plural } from '../lib/format'
import { Bar } from '../ui/bar'
import { Name } from '../ui/clamp'
import { Scroll } from '../ui/scroll'
import { Table } from '../ui/table'

const compact = new Intl.NumberFormat('en', { notation: 'compact' })
const monthName = new Intl.DateTimeFormat('en', { month: 'short', timeZone: 'UTC' })

function height(share: number) {
  return { height: `${100 * share}%` }
}

// Months draws a bar for each month. Its height is the number of answers, and its lower part shows the
// correct answers.
export function Months({ months }: { months: AnswersOf[] }) {
  const most = Math.max(...months.map((m) => m.answers))
  return (
    <section>
      <div class="title">
        <h2>Answers by month</h2>
        <small class="actions">
          <span>
            <span class="key first" /> correct
          </span>
          <span>
            <span class="key rest" /> incorrect
          </span>
        </small>
      </div>
      <Scroll label="Months" end>
        <ol class="months">
          {months.map((m, k) => {
            const right = percent(m.right / m.answers)
            const text = `${m.name}: ${plural(m.answers, 'answer')}${m.answers ? `, ${right} correct` : ''}`
            return (
              <li key={m.name}>
                <div role="img" aria-label={text} title={text}>
                  <div class="stack">
                    <small>{compact.format(m.answers)}</small>
                    <div style={height(m.answers / most)}>
                      <div style={height(m.right / (m.answers || 1))} />
                    </div>
                  </div>
                  <b>{right}</b>
                  <small>{monthName.format(Date.parse(m.name))}</small>
                  <small>{(k === 0 || m.name.endsWith('-01')) && m.name.slice(0, 4)}</small>
                </div>
              </li>
            )
          })}
        </ol>
      </Scroll>
      <small class="dim">
        The number of answers is above each bar, and the percentage correct is below it.
      </small>
    </section>
  )
}

export function Students({ of: s }: { of: Counts['per_student'] }) {
  const most = Math.max(...s.ranges.map((r) => r.students))
  return (
    <section>
      <h2>Students by number of answers</h2>
      <ol class="lengths">
        {s.ranges.map((r) => {
          const [from, to] = [Math.max(r.from, s.least), Math.min(r.to, s.most)]
          return (
            <li key={r.from}>
              <span class="dim">
                {from === to ? count(from) : `${count(from)}–${count(to)}`}
                <span class="unseen"> answers: </span>
              </span>
              <span>
                <i style={{ width: `${(80 * r.students) / most}%` }} /> {count(r.students)}
              </span>
            </li>
          )
        })}
      </ol>
    </section>
  )
}

interface SkillsProps {
  skills: AnswersOf[]
  all: number
  nameOf: (skill: string) => string
}

export function Skills({ skills, all, nameOf }: SkillsProps) {
  const share = (s: AnswersOf) => s.right / s.answers
  return (
    <section>
      <h2>Skills</h2>
      <Scroll label="List of skills" tall>
        <Table
          caption="Answers by skill"
          id={(s) => s.name}
          rows={skills}
          columns={[
            {
              head: 'Skill',
              main: true,
              sort: (s) => nameOf(s.name),
              cell: (s) => <Name of={nameOf(s.name)} />,
            },
            { head: 'Answers', num: true, sort: (s) => s.answers, cell: (s) => count(s.answers) },
            {
              head: 'Correct',
              num: true,
              sort: share,
              cell: (s) => <Bar share={share(s)} label={percent(share(s))} tone="right" />,
            },
          ]}
        />
      </Scroll>
      {all > skills.length && (
        <p class="dim">And {plural(all - skills.length, 'skill')} with fewer answers.</p>
      )}
      <small class="dim">
        An answer tagged with several skills has one event per skill, and is counted here under each skill.
      </small>
    </section>
  )
}
