// What the API says of data sets; see dataset_api.go in package wire.

import type { LeftOut } from '../screens/left-out'

export interface Dataset {
  id: string
  name: string
  events: number // an answer under several skills has one for each
  students: number
  skills: number
  created_ms: number
}

export interface AnswersOf {
  name: string
  answers: number
  right: number
}

export interface Counts {
  answers: number
  right: number
  from_ms?: number
  to_ms?: number
  per_student: {
    least: number
    median: number
    most: number
    ranges: { from: number; to: number; students: number }[]
  }
  months: AnswersOf[]
  by_skill: AnswersOf[]
}

export interface Origin {
  job: string
  source: string
  columns: { field: string; column: string }[]
  read_as?: string[]
  left_out?: LeftOut[]
  warnings?: string[]
}

export interface Lineage {
  origin?: Origin
  jobs: { id: string; kind: string; status: string; submitted_ms: number }[]
  more_jobs?: number
}
