// A simulated class for the teacher screens: students, skills and several weeks of answers.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from './cluster'

export const names = `amara ben chloe dmitri elif farid greta hugo ines jonas keiko liam
  mara noah olga priya quentin rosa samir tess umar vera wen yusuf`.split(/\s+/)

// topics are the skill names. The third skill is by far the hardest.
export const topics = [
  'Negative numbers',
  'Order of operations',
  'Dividing fractions',
  'Percentages',
  'Linear equations',
  'Ratios',
  'Area of triangles',
  'Reading graphs',
]
export const hardest = 2

const hour = 3_600_000
const weeks = 6

// randomOf returns a seeded generator of pseudo-random numbers in [0, 1).
export function randomOf(seed: number): () => number {
  let state = Math.imul(seed + 1, 2_654_435_761)
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return state / 2 ** 32
  }
}

// simulateAnswers returns the answers of one student, ending at least an hour ago. They come in lessons of
// five answers on one skill. Practice raises the chance of a correct answer, and the gain halves every ten
// days.
function simulateAnswers(student: number, skills: string[], answers: number) {
  const random = randomOf(student)
  const ability = 2.6 * random() - 1.1
  const lessons = Math.ceil(answers / 5)
  const gap = (weeks * 7 * 24 * hour) / lessons
  const first = Date.now() - hour - lessons * gap
  const practice = skills.map(() => ({ gain: 0, at: first }))
  const all = []
  for (let lesson = 0; lesson < lessons; lesson++) {
    const k = lesson < skills.length && random() < 0.9 ? lesson : Math.floor(random() * skills.length)
    const ease = k === hardest ? -2 : ((k * 7) % 5) / 3 - 0.3
    const at = first + (lesson + random() / 2) * gap
    const had = practice[k] ?? { gain: 0, at }
    had.gain *= 0.5 ** ((at - had.at) / (10 * 24 * hour))
    had.at = at
    for (let n = 0; n < 5; n++, had.gain += (2 - had.gain) / 10) {
      const correct = random() < 1 / (1 + Math.exp(-ability - ease - had.gain))
      const item = `q${10 * k + Math.floor(10 * random())}`
      const time_us = Math.floor(at + n * Math.min(60_000, gap / 10)) * 1_000
      all.push({ id: `${student}-${all.length}`, skill: skills[k], item, correct, time_us })
    }
  }
  return all.slice(0, answers)
}

// writeSchoolLog writes the answers of 200 students outside the class to the cluster's directory. It returns
// the data section of a job file that reads them.
export function writeSchoolLog(cluster: Cluster, skills: string[], answers = 60): string {
  const rows = Array.from({ length: 200 }, (_, k) =>
    simulateAnswers(10_000 + k, skills, answers).map(
      (a) => `s${k},${a.skill},${a.item},${Number(a.correct)},${Math.floor(a.time_us / 1e6)}\n`,
    ),
  )
  writeFileSync(
    join(cluster.folder, 'school.csv'),
    `student,skill,item,correct,time\n${rows.flat().join('')}`,
  )
  return 'data: {events: school.csv, columns: {student: student, skill: skill, item: item, correct: correct, time: time}}'
}

interface ClassOptions {
  skills?: string[] // default: the skills of "cohort data simulate --skills 8"
  ids?: string[] // default: 24 first names
  answers?: number // per student
}

// sendClass sends the answers of a class to a cluster, and returns the students' ids.
export async function sendClass(cluster: Cluster, options: ClassOptions = {}): Promise<string[]> {
  const { skills = topics.map((_, k) => String(k + 1)), ids = names, answers = 60 } = options
  for (const [k, id] of ids.entries()) {
    const all = simulateAnswers(k, skills, answers).map((a) => ({ ...a, id: `${id}-${a.id}` }))
    while (all.length > 0) {
      const reply = await fetch(`${cluster.url}/v1/students/${encodeURIComponent(id)}/attempts`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ attempts: all.splice(0, 1_000) }),
      })
      const text = await reply.text()
      if (!reply.ok) throw new Error(`attempts of ${id}: ${text}`)
    }
  }
  return ids
}

// classHash returns the URL fragment that an application would use to link to a class.
export function classHash(ids: string[]): string {
  return `class?${new URLSearchParams(ids.map((id): [string, string] => ['student', id]))}`
}
