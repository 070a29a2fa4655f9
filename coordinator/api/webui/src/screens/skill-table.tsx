import { useState } from 'preact/hooks'
import { count, decimal, percent, plural, signed } from '../lib/format'
import type { SkillMeasures } from '../lib/types'
import { Table } from '../ui/table'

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

interface Props {
  skills: SkillMeasures[]
  leftOut: number
  names: [candidate: string, baseline: string]
  nameOf: (skill: string) => string
}

// SkillTable shows how well both models predict the answers to each skill.
export function SkillTable({ skills, leftOut, names, nameOf }: Props) {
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
              {Object.entries(orders).map(([value, label]) => (
                <option key={value} value={value}>
                  {label}
                </option>
              ))}
            </select>
          </label>
        </div>
      )}
      <Table
        caption="Both models by skill"
        id={(s) => s.id}
        rows={shown}
        columns={[
          { head: 'Skill', main: true, cell: (s) => s.skill },
          { head: 'Predicted answers', num: true, wide: true, cell: (s) => count(s.answers) },
          { head: 'Correct', num: true, wide: true, cell: (s) => percent(s.right) },
          { head: names[0], num: true, cell: (s) => decimal(s.auc?.candidate, 3) },
          { head: names[1], num: true, wide: true, cell: (s) => decimal(s.auc?.baseline, 3) },
          { head: 'Difference', num: true, cell: (s) => signed(gainOf(s)) },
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
