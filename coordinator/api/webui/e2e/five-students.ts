// Five scripted students of the course in school.ts. Their IDs do not reveal their scripts.

import type { Cluster } from './cluster'
import { topics } from './school'

export const five = { strong: 's-31', slowStarter: 's-14', stuck: 's-52', guessing: 's-27', back: 's-48' }

export const stuckOn = 'Linear equations'

const skills = ['Negative numbers', 'Order of operations', 'Percentages', stuckOn]

// Each script has the outcomes on each of the skills, in order, and the days since its last answer.
const scripts: Record<keyof typeof five, { outcomes: string[]; daysAgo: number }> = {
  strong: { outcomes: ['111111111111', '110111111111', '111111111111', '101111111111'], daysAgo: 0 },
  slowStarter: { outcomes: ['000010111111111', '00011011111111', '0010111111111', '00101111'], daysAgo: 0 },
  stuck: { outcomes: ['111111111111', '101111111111', '111011111111', '000100000010000'], daysAgo: 0 },
  guessing: { outcomes: ['01000100', '10001000', '00100010', '00010100'], daysAgo: 0 },
  back: { outcomes: ['111111111111', '111111111111', '110111111111', '101111111111'], daysAgo: 70 },
}

const minute = 60_000
const day = 24 * 60 * minute

// attemptsOf returns a script's answers in one lesson, in which the skills take turns.
function attemptsOf(student: string, outcomes: string[], daysAgo: number) {
  const rounds = Math.max(...outcomes.map((o) => o.length))
  const answers = Array.from({ length: rounds }, (_, round) =>
    skills.flatMap((skill, k) => {
      const outcome = outcomes[k]?.[round]
      const item = `q${10 * topics.indexOf(skill) + (round % 10)}`
      return outcome ? [{ skill, item, correct: outcome === '1' }] : []
    }),
  ).flat()
  const first = Date.now() - daysAgo * day - answers.length * minute
  return answers.map((a, n) => ({ ...a, id: `${student}-${n}`, time_us: (first + n * minute) * 1_000 }))
}

// sendFive sends the students' answers to a model, and returns their IDs, sorted.
export async function sendFive(cluster: Cluster, model: string): Promise<string[]> {
  for (const [role, { outcomes, daysAgo }] of Object.entries(scripts)) {
    const student = five[role as keyof typeof five]
    const reply = await fetch(`${cluster.url}/v1/students/${student}/attempts?model=${model}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ attempts: attemptsOf(student, outcomes, daysAgo) }),
    })
    if (!reply.ok) throw new Error(`attempts of ${student}: ${await reply.text()}`)
  }
  return Object.values(five).sort()
}
