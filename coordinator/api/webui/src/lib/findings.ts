// Types of what the API says of a cluster at a glance, and of what jobs have found.

import type { Deployment, Job, Model } from './types'

export interface ProductionModel extends Model {
  auc?: number
  deployment?: Deployment
}

export interface Attention {
  kind: 'job_failed' | 'job_refused' | 'not_promoted' | 'promotable' | 'traffic_taken_back'
  job: string
  model?: string
  version?: number
  reason: string
  since_ms: number
}

export interface Overview {
  production: ProductionModel[]
  open: Job[]
  open_left_out?: number
  attention: Attention[]
}

export interface DataCheck {
  name: string
  status: string
  text: string
  lines?: string[]
}

export interface TestedSkill {
  skill: string
  answers: number
  right: number // share
  predicted: number // mean P(right)
  auc?: number
}

export interface JobReport {
  checks?: DataCheck[]
  skills?: TestedSkill[]
  skills_left_out?: number
}

export interface Interval {
  difference: number
  low: number
  high: number
}

export interface TestDifference {
  job: string
  interval?: Interval
  reason?: string // why there is none
}
