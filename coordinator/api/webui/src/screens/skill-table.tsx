import { useState } from 'preact/hooks'
import { count, decimal, percent, plural, signed } from '../lib/format'
import type { SkillMeasures } from '../lib/types'
import { type Column, Table } from '../ui/table'

const few = 12 // number of skills shown before the table is expanded

const orders = {
  answers: 'Most answers',
  gain: 'Worst relative to baseline',
  auc: 'Lowest AUC',
  name: 'Name',
} as const

const byName = new Intl.Collator('en', { numeric: true })

export type Order = keyof typeof orders

export function gainOf(s: SkillMeasures): number | undefined {
  return s.auc && s.auc.candidate - s.auc.baseline
}

// sortSkills returns the skills whose name contains `text`, in the given order. When sorting by AUC or gain,
// skills without an AUC come last.
export function sortSkills<T extends SkillMeasures>(skills: T[], text: string, order: Order): T[] {
  const wanted = text.trim().toLowerCase()
  const rank = {
    answers: (s: SkillMeasures) => -s.answers,
    gain: (s: SkillMeasures) => gainOf(s) ?? 2,
    auc: (s: SkillMeasures) => s.auc?.candidate ?? 2,
    name: () => 0,
  }[order]
  return skills
    .filter((s) => s.skill.toLowerCase().includes(wanted))
    .sort((a, b) => rank(a) - rank(b) || byName.compare(a.skill, b.skill))
}

function rivalColumns(rival: string): Column<SkillMeasures>[] {
  return [
    { head: rival, num: true, wide: true, cell: (s) => decimal(s.auc?.baseline, 3) },
    { head: 'Difference', num: true, cell: (s) => signed(gainOf(s)) },
  ]
}

interface Props {
  skills: SkillMeasures[]
  leftOut: number
  name: string
  rival: string | undefined // absent for the per-skill mean, whose AUC within a skill is always 0.5
  nameOf: (skill: string) => string
}

// SkillTable shows how well a version, and the version that it was compared with, predict the answers to each skill.
export function SkillTable({ skills, leftOut, name, rival, nameOf }: Props) {
  const [text, setText] = useState('')
  const [order, setOrder] = useState<Order>('answers')
  const [all, setAll] = useState(false)
  const named = skills.map((s) => ({ ...s, id: s.skill, skill: nameOf(s.skill) }))
  const found = sortSkills(named, text, order)
  const shown = all ? found : found.slice(0, few)
  return (
    <section>
      <h2>AUC by skill</h2>
      {skills.length > few && (
        <div class="filter">
          <label>
            Skill
            <input type="search" value={text} onInput={(e) => setText(e.currentTarget.value)} />
          </label>
          <label>
            Sort by
            <select value={order} onChange={(e) => setOrder(e.currentTarget.value as Order)}>
              {Object.entries(orders)
                .filter(([value]) => rival || value !== 'gain')
                .map(([value, label]) => (
                  <option key={value} value={value}>
                    {label}
                  </option>
                ))}
            </select>
          </label>
        </div>
      )}
      <Table
        caption="AUC by skill"
        id={(s) => s.id}
        rows={shown}
        columns={[
          { head: 'Skill', main: true, cell: (s) => s.skill },
          { head: 'Predicted answers', num: true, wide: true, cell: (s) => count(s.answers) },
          { head: 'Correct', num: true, wide: true, cell: (s) => percent(s.right) },
          { head: name, num: true, cell: (s) => decimal(s.auc?.candidate, 3) },
          ...(rival ? rivalColumns(rival) : []),
        ]}
      />
      <p class="dim" role="status">
        {plural(found.length, 'skill')}
        {text && ` of ${count(skills.length)}`}.
        {leftOut > 0 && ` ${plural(leftOut, 'more skill')} with fewer answers not shown.`} AUC requires at
        least 10 correct and 10 incorrect answers.
      </p>
      {found.length > few && (
        <p>
          <button type="button" onClick={() => setAll(!all)} aria-expanded={all}>
            {all ? `Show the first ${few}` : `Show all ${count(found.length)}`}
          </button>
        </p>
      )}
    </section>
  )
}
