// A course that the starter model serves, for tests that need no training.

import { Cluster } from './cluster'

export interface Attempt {
  skill: string
  item: string
  correct: boolean
  time_us: number
}

export async function startCourse(): Promise<Cluster> {
  const cluster = await Cluster.dev(1)
  cluster.runJob(`name: course
kind: pipeline
source: {kind: attempts}
model: {kind: rekt}
register: {model: course, promote: true, starter: true}
deploy: {replicas: 1}
`)
  return cluster
}

// sendHistory records all answers of a student.
export async function sendHistory(cluster: Cluster, student: string, history: Attempt[]): Promise<void> {
  const left = history.map((a, n) => ({ ...a, id: `${student}-${n}` }))
  while (left.length > 0) {
    const reply = await fetch(`${cluster.url}/v1/students/${student}/attempts`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ attempts: left.splice(0, 1_000) }),
    })
    const text = await reply.text()
    if (!reply.ok) throw new Error(`attempts of ${student}: ${text}`)
  }
}

// lessonOf returns answers on one skill. `outcomes` has a 1 for each correct answer, and a 0 for each wrong answer.
export function lessonOf(skill: string, outcomes: string, daysAgo: number): Attempt[] {
  const first = Math.floor(Date.now() - 3_600_000 - daysAgo * 86_400_000)
  return [...outcomes].map((o, n) => ({
    skill,
    item: `${skill} ${n}`,
    correct: o === '1',
    time_us: (first + n * 20_000) * 1_000,
  }))
}
