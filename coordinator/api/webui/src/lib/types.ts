// Types of the API's JSON, with the fields that the page reads. Package wire of the coordinator defines them.

import type { LeftOut } from '../screens/left-out'

export type Status = 'pending' | 'running' | 'done' | 'failed' | 'stopped'

export interface Measures {
  auc: number
  accuracy: number
  f1: number
  log_loss: number
  calibration_error: number
  answers: number
}

export interface Task {
  id: string
  index: number
  status: Status
  reason: string
  node: string
  attempt: number
  error: string
}

export interface Stage {
  name: string
  kind: string
  order?: number
  after: string[] | null
  of?: string
  status: Status
  reason: string
  reused?: string
  outputs?: Record<string, string> | null
  resolved?: Record<string, string>
  started_ms: number
  ended_ms: number
  task_list: Task[] | null
  parts?: Partial<Record<Status, number>>
  best?: number
}

export interface Member {
  task: string
  node: string
  rank: number
  sequences_share: number
}

export interface Training {
  stage: string
  rounds: number
  losses: number
  recoveries: number
  last_recovery_ms: number
  members: Member[] | null
}

// Marked is a job with what people have said of it.
export interface Marked {
  id: string
  nickname?: string
  marks?: { note?: string; starred?: boolean }
}

export interface JobResult {
  kind?: string
  test?: Measures
  test_by_skill?: Measures
  student_groups?: StudentGroup[]
  baselines?: { logistic?: Measures; skill_mean?: Measures }
  dataset?: {
    events: number
    answers?: number
    students: number
    skills: number
    left_out?: LeftOut[]
    warnings?: string[]
  }
  evaluation?: Evaluation
  model?: string
  version?: number
  promoted?: boolean // absent: nobody asked for it
  why?: string
  tune?: { best: Record<string, Value> | null; value: number; best_trial: number }
  cross?: { auc: number[] | null; mean: number; spread: number }
  answers_per_second?: number
  epochs?: number
  best_epoch?: number
  weights_sha256?: string
}

export interface Job extends Marked {
  create_index: number
  name: string
  kind: string
  status: Status
  reason: string
  warning?: string
  spec: string
  schedule?: string
  at_ms?: number
  submitted_ms: number
  ended_ms: number
  worked_ms?: number
  waited_ms?: number
  epoch?: number
  epochs?: number
  length_note?: string
  loss?: number
  valid_auc?: number
  answers_per_second?: number
  progress: { task: string; message?: string; done: number; total: number }[] | null
  stages?: Stage[]
  stage_counts?: Partial<Record<Status, number>>
  stages_left_out?: number
  training?: Training
  result: JobResult
}

export interface Epoch {
  epoch: number
  loss: number
  valid_loss: number
  valid_auc: number
  valid_accuracy: number
  learning_rate: number
  seconds?: number
}

export interface StageMetrics {
  stage: string
  kind: 'train' | 'trial'
  of?: string
  fold?: number
  trial?: number
  status: Status
  epochs_planned: number
  length?: 'auto' | 'fixed'
  reused?: string
  best_epoch: number
  epochs: Epoch[]
}

export interface JobMetrics {
  job: string
  stages: StageMetrics[]
}

export interface ComparedRun extends Marked {
  name: string
  status: Status
  submitted_ms: number
  ended_ms: number
  stage: string
  best?: Epoch
  last?: Epoch
  test?: Measures
  epochs?: Epoch[]
}

export type Value = string | number | boolean | null | Value[] | { [key: string]: Value }

export interface Comparison {
  runs: ComparedRun[]
  settings: { key: string; values: Value[] }[]
}

export interface Model {
  name: string
  versions: number
  production: number
  staging: number
  previous?: number
  aliases?: Record<string, number>
  description?: string
  external?: { production?: number[]; staging?: number[]; last_trained?: number } // once it has had such a version
}

export interface Version {
  model: string
  version: number
  stage: 'development' | 'staging' | 'production' | 'archived'
  manifest: string
  weights_sha256: string
  evaluation: string
  auc?: number
  job: string
  notes?: string
  created_ms: number
  external?: { source: string; run?: string } // a client has added it: cohort has no weights of it
}

export interface ModelView extends Model {
  list: Version[]
}

export interface Gate {
  name: string
  pass: boolean
  text: string
}

export interface Evaluation {
  id: string
  job: string
  baseline: number
  baseline_weights?: string // absent: it was compared with the mean of each skill
  dataset: string
  shards: string
  of: Measures
  against: Measures
  // Set if production may have been trained on test students. `against` then covers only the compared students, like
  // `overlap.of`. If none were compared, `against` is the mean of each skill.
  overlap?: { students: number; compared: number; of?: Measures }
  logistic?: Measures
  segments?: { name: string; candidate?: Measures; baseline?: Measures; note?: string }[]
  gain: number
  gain_low: number
  gain_high: number
  report: string
  gates: Gate[] | null
}

export interface VersionView extends Version {
  found?: Evaluation
}

export interface ModelChange {
  version: number
  index: number
  time_ms: number
  actor: string
  what: string
  from?: string
  to?: string
  before?: number
  alias?: string
  reason?: string
  passed_over?: string
}

export interface CalibrationBin {
  predicted: number // mean P(right)
  observed: number // share right
  answers: number
}

export interface ROCPoint {
  fpr: number // share of the wrong answers that are predicted to be right
  tpr: number // share of the right answers that are predicted to be right
}

export interface SkillMeasures {
  skill: string
  answers: number
  right: number // share
  auc?: { candidate: number; baseline: number } // absent: too few answers of one kind
}

export interface GroupMeasures {
  name: string
  answers: number
  candidate?: { auc?: number; calibration_error?: number } // what is absent has too few answers
}

export interface AnswerGroups {
  earlier_answers: GroupMeasures[]
  pause?: GroupMeasures[] // absent: the log has no times
  question?: GroupMeasures[] // absent: the log has no items
}

// A null metric means that the group has too few students or answers.
export interface StudentGroup {
  column: string
  value: string // empty for the pooled group, and for students without a value
  pooled: boolean
  students: number
  answers: number
  auc: number | null
  auc_low: number | null
  auc_high: number | null
  calibration: number | null
  calibration_low: number | null
  calibration_high: number | null
}

export interface LiveMeasures {
  answers: number
  right: number
  auc?: number
  calibration_error?: number
}

export interface LiveReport extends LiveMeasures {
  reported_auc?: number
  groups?: AnswerGroups
  mastered?: { promised: number; answers: number; right: number } // absent: the model promises nothing
  days: (LiveMeasures & { day: string; version: number })[] // of all versions
}

export interface EvaluationReport {
  evaluation: Evaluation
  calibration: { candidate: CalibrationBin[]; baseline: CalibrationBin[] }
  // Evaluations from before feature level 8 have none of the following.
  roc?: { candidate: ROCPoint[]; baseline: ROCPoint[] }
  skills?: SkillMeasures[]
  skills_left_out?: number
  groups?: AnswerGroups // absent: the evaluation is from before feature level 11
  student_groups?: StudentGroup[] // absent: the dataset has no group columns
}

export interface Dataset {
  events: number
  students: number
  skills: number
  created_ms: number
}

export interface LiveStats {
  since_ms: number
  requests: number
  errors: number
  p99_ms?: number
  predicted: number
  right: number
  answers: number
  auc?: number // absent: all answers were right, or all wrong
}

export interface DeployedVersion {
  version: number
  percent: number
  job: string
  ready: number
  wanted: number
  reason?: string
  live?: LiveStats
}

export interface Route {
  version: number
  percent: number // of students
}

export interface DeploySpec {
  replicas: number
  strategy: 'blue-green' | 'canary'
  canary: number[] // per cent, step by step
  hold: string // how long each step is watched, such as "5m0s"
}

export interface Deployment {
  model: string
  status: 'starting' | 'shifting' | 'live' | 'rolled back' | 'ended'
  reason: string
  next?: number
  previous?: number
  routes: Route[] | null
  spec: DeploySpec
  auto: boolean
  moved_ms: number
  default?: boolean // it answers requests that name no model; leaders of the release before do not say
  modify_index: number
  versions: DeployedVersion[] | null
}

export interface Resources {
  cores: number
  memory_mb: number
  gpus?: number[]
}

export interface MachineUse {
  cores: number
  memory_bytes: number
  all_cores: number
  all_memory_bytes: number
}

export interface Node {
  id: string
  resources: Resources
  used: Resources // what tasks were given
  machine?: MachineUse // what all processes of its machine use
  gpus?: { name: string; memory_mb: number }[]
  version: string
  kernels: string
  status: 'ready' | 'draining' | 'down'
  reason: string
  alive: boolean
  tasks: string[]
}

export interface Coordinator {
  id: string
  http: string
  leader: boolean
  voter: boolean
  alive: boolean
  version: string
}

export interface Alert {
  id: string
  rule: string
  labels: Record<string, string> | null
  status: 'firing' | 'acknowledged' | 'resolved'
  text: string
  count: number
  since_ms: number
  ended_ms?: number
  by?: string
  note?: string
  silence?: string
}

export interface Silence {
  id: string
  rule?: string
  labels?: Record<string, string>
  until_ms: number
  by: string
  reason: string
}

export interface Firing {
  at_ms: number
  by: string
  state: 'waiting' | 'started' | 'skipped' | 'missed'
  reason?: string
  job?: string
  status?: Status
}

export interface Backfill {
  id: string
  from_ms: number
  to_ms: number
  total: number
  done: number
  failed: number
  running: number
  left: number
  status: Status
  reason: string
}

export interface BackfillPlan {
  total: number
  first_ms: number
  last_ms: number
  parallel: number
  priority: number
}

export interface Schedule {
  name: string
  when: { cron: string; zone?: string }
  paused: boolean
  next_ms: number
  upcoming_ms?: number[]
  history: Firing[] | null
  backfills: Backfill[] | null
}

export interface Student {
  student: string
  masked: string
  answers: number
  model: { name: string; version: number } | null
  why?: string
  p?: Record<string, number>
  next?: { skill: string; p: number }
  beyond_data?: boolean
  beyond_data_skills?: string[]
  mastered_right?: number
  mastery?: Record<
    string,
    { p: number; mastered?: string; lapsed?: boolean; moved?: { at: number; by: number }[] }
  >
  history: {
    at: number
    skill: string
    item?: string
    correct: boolean
    time_us?: number
    p?: number
    mastery?: number
  }[]
  older?: number
}

export type Role = 'admin' | 'operator' | 'viewer' | 'app' | 'node'

export interface WhoAmI {
  name: string
  role: Role
}
