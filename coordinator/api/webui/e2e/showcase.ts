// Helpers that fill a cluster with data for the screens: training runs, schedules, a canary, students and an
// alert.

import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { vi } from 'vitest'
import type { Cluster } from './cluster'
import { daily, distantHour } from './schedule'
import { randomOf } from './school'

export const model = 'algebra'

const columns = 'student: user_id, item: problem_id, skill: skill_id, correct: correct, time: answered_at'
const data = `data: {events: events.csv, columns: {${columns}}}`
const trained = 200 // number of students in the training log
const world = ['--skills', '8', '--answers', '40']
const minute = 60
const day = 86_400_000

// simulateEvents writes a log with one answer every five minutes, ending about now. One row has no skill.
export function simulateEvents(cluster: Cluster): void {
  cluster.run('data', 'simulate', '--students', String(trained), ...world, 'simulated.csv')
  const lines = readFileSync(join(cluster.folder, 'simulated.csv'), 'utf8').trim().split('\n')
  const first = Math.floor(Date.now() / 1_000) - lines.length * 5 * minute
  const rows = lines.slice(1).map((line, k) => line.replace(/^\d+/, String(first + k * 5 * minute)))
  const head = lines[0]?.replace('order_id', 'answered_at') ?? ''
  const skill = head.split(',').indexOf('skill_id')
  rows[6] = rows[6]?.split(',').with(skill, '').join(',') ?? ''
  writeFileSync(join(cluster.folder, 'events.csv'), `${[head, ...rows].join('\n')}\n`)
}

function train(name: string, settings: string): string {
  return `name: ${name}\n${data}\nmodel: {hidden: 32, embed: 32}\ntrain: {${settings}}\n`
}

// version returns the job file of a pipeline. `more` adds sections such as register and deploy.
function version(name: string, epochs: number, more: string): string {
  return `name: ${name}
kind: pipeline
${data}
model: {kind: rekt, hidden: 32}
train: {epochs: ${epochs}}
gates: {auc: 0.5, accuracy: 0.5}
${more}
`
}

// searchJob is a pipeline with a hyperparameter search of two trials.
export const searchJob = version(
  'tuned',
  1,
  'register: {model: tuned}\ntune: {trials: 2, epochs: 1, sampler: grid, space: {train.lr: {values: [0.001, 0.01]}}}',
)

// runGrid trains up to 20 runs with the same name and returns their IDs. Runs with a low learning rate learn
// little.
export function runGrid(cluster: Cluster, name: string, runs = 20): string[] {
  const grid = [0.0001, 0.0005, 0.002, 0.005, 0.01].flatMap((lr) =>
    [8, 16, 24, 32].map((batch) => `epochs: 4, patience: 0, lr: ${lr}, batch: ${batch}`),
  )
  const ids = grid.slice(0, runs).map((settings) => cluster.submit(train(name, settings)))
  for (const id of ids) cluster.run('job', 'wait', id)
  return ids
}

// weekly returns a scheduled pipeline that promotes and deploys its model if it beats production.
export function weekly(epochs: number, deploy = 'deploy: {replicas: 1}'): string {
  const more = `register: {model: ${model}, promote: true}\n${deploy}\nschedule: {cron: "0 ${distantHour} * * 1"}`
  return version('weekly', epochs, more)
}

// refuseWeekly runs the schedule with a model that is worse than the one in production.
export function refuseWeekly(cluster: Cluster): void {
  cluster.runJob(weekly(1, '').replace('epochs: 1', 'epochs: 1, lr: 0.0001'))
}

// failJob submits a job that fails because it names a column that does not exist.
export function failJob(cluster: Cluster, name = 'typo'): string {
  return cluster.submit(train(name, 'epochs: 5').replace('skill_id', 'skil_id'))
}

function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10)
}

// deployCanary trains two versions and deploys the better version as a canary for 10 % of the students.
export function deployCanary(cluster: Cluster): void {
  simulateEvents(cluster)
  cluster.runJob(version('algebra', 4, `register: {model: ${model}, promote: true}\ndeploy: {replicas: 1}`))
  cluster.runJob(version('algebra-longer', 14, `register: {model: ${model}}`))
  const canary = ['--strategy', 'canary', '--canary', '10,50', '--hold', '1h']
  cluster.run('deploy', 'start', `${model}@2`, ...canary, '--detach')
}

// chances holds the probability of a correct answer for each skill.
const chances = [0.95, 0.85, 0.7, 0.5, 0.35]

const random = randomOf(1)

// sendAnswers sends each student's answers one at a time, as an application does.
export async function sendAnswers(cluster: Cluster, students: string[], answers: number): Promise<void> {
  for (let k = 0; k < answers; k++) {
    await Promise.all(
      students.map(async (who) => {
        const id = randomUUID()
        const skill = Math.floor(random() * chances.length)
        const attempt = { id, skill: String(1 + skill), correct: random() < (chances[skill] ?? 1) }
        const reply = await fetch(`${cluster.url}/v1/students/${encodeURIComponent(who)}/attempts`, {
          method: 'POST',
          headers: { 'Content-Type': 'application/json' },
          body: JSON.stringify(attempt),
        })
        if (!reply.ok) throw new Error(`attempt of ${who}: ${await reply.text()}`)
      }),
    )
  }
}

// sendWeeks sends the answers of 30 new simulated students for each of the last `days` days. Each student's
// answers arrive in one batch, as when a tablet syncs.
export async function sendWeeks(cluster: Cluster, days: number): Promise<void> {
  const perDay = 30
  cluster.run('data', 'simulate', '--students', String(trained + days * perDay), ...world, 'more.csv')
  const [head = [], ...rows] = readFileSync(join(cluster.folder, 'more.csv'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(','))
  const byStudent = new Map<string, string[][]>()
  const cell = (row: string[], column: string) => row[head.indexOf(column)] ?? ''
  for (const row of rows)
    byStudent.set(cell(row, 'user_id'), [...(byStudent.get(cell(row, 'user_id')) ?? []), row])
  const histories = [...byStudent.values()]
  for (let k = 0; k < days * perDay; k++) {
    const noon = (Math.floor(Date.now() / day) - days + Math.floor(k / perDay) + 0.5) * day
    const attempts = (histories[trained + k] ?? []).map((row, n) => ({
      id: `${k}-${n}`,
      skill: cell(row, 'skill_id'),
      item: cell(row, 'problem_id'),
      correct: cell(row, 'correct') === '1',
      time_us: (noon + n * minute * 1_000) * 1_000,
    }))
    const reply = await fetch(`${cluster.url}/v1/students/pupil-${k}/attempts`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ attempts }),
    })
    if (!reply.ok) throw new Error(`attempts of pupil ${k}: ${await reply.text()}`)
  }
}

// countAnswers seals the attempt log instead of waiting an hour, and waits until the live report has answers.
export async function countAnswers(cluster: Cluster): Promise<void> {
  await fetch(`${cluster.url}/v1/attempts/seal`, { method: 'POST' })
  const live = async () => await (await fetch(`${cluster.url}/v1/models/${model}/live`)).json()
  for (let tries = 0; !(await live()).answers; tries++) {
    if (tries > 200) throw new Error('live answers do not count')
    await new Promise((done) => setTimeout(done, 100))
  }
}

// keepAnswering sends answers in the background. It returns a function that stops sending.
export function keepAnswering(cluster: Cluster): () => Promise<void> {
  const students = Array.from({ length: 20 }, (_, k) => `student-${k}`)
  let ends = false
  const sent = (async () => {
    for (; !ends; await new Promise((done) => setTimeout(done, 500))) await sendAnswers(cluster, students, 1)
  })()
  return () => {
    ends = true
    return sent
  }
}

// fillCluster adds all the showcase data to a cluster.
export async function fillCluster(cluster: Cluster, runs?: number): Promise<void> {
  deployCanary(cluster)
  runGrid(cluster, 'rates', runs)
  cluster.run('job', 'star', 'rates')
  cluster.run('job', 'note', 'rates', 'for the spring term')
  refuseWeekly(cluster)
  failJob(cluster)
  const nightly = `kind: pipeline\nschedule: {cron: "${daily}", zone: Europe/Berlin}\nvalidate: {min_events: 7000}`
  cluster.runJob(train('nightly', 'epochs: 3').replace('\n', `\n${nightly}\n`))
  const range = ['--from', dayOf(Date.now() - 8 * day), '--to', dayOf(Date.now())]
  cluster.run('schedule', 'backfill', 'nightly', ...range, '--parallel', '2')
  await sendWeeks(cluster, 27)
  await countAnswers(cluster)
}

// keepTraining starts a job that keeps the cores busy, and returns its ID when it has a learning curve.
export async function keepTraining(cluster: Cluster): Promise<string> {
  const id = cluster.submit(train('deep', 'epochs: 5000, patience: 0, lr: 0.0002, workers: 2'))
  const epoch = (): number => JSON.parse(cluster.run('job', 'status', id, '-o', 'json')).epoch ?? 0
  await vi.waitUntil(() => epoch() >= 20, { timeout: 120_000, interval: 1000 })
  return id
}
