// The types of the API's JSON. "npm run types" generates openapi.d.ts from the OpenAPI description.

import type { components } from './openapi'

export type Schemas = components['schemas']

// Filled narrows fields that the Go type allows to be empty, but that the handlers always set.
export type Filled<T, K extends keyof T> = Omit<T, K> & { [P in K]-?: NonNullable<T[P]> }

export type Alert = Schemas['AlertView']
export type AnswerGroups = Schemas['AnswerGroups']
export type Backfill = Schemas['BackfillView']
export type BackfillPlan = Schemas['BackfillPlan']
export type CalibrationBin = Schemas['CalibrationBin']
export type ComparedRun = Schemas['ComparedRun']
export type Coordinator = Schemas['Coordinator']
export type Dataset = Schemas['Dataset']
export type DeploySpec = Filled<Schemas['DeploySpec'], 'canary' | 'hold'>
export type DeployedVersion = Schemas['DeployedVersion']
export type Epoch = Schemas['EpochMetrics']
export type Evaluation = Schemas['Evaluation']
export type Firing = Schemas['FiringView']
export type Gate = Schemas['GateResult']
export type GroupMeasures = Schemas['GroupMeasures']
export type Job = Filled<Schemas['JobView'], 'result'>
export type JobResult = Schemas['JobResult']
export type LeftOut = Schemas['LeftOut']
export type LiveReport = Filled<Schemas['LiveReport'], 'days'>
export type LiveStats = Schemas['LiveStats']
export type MachineUse = Schemas['MachineUse']
export type MasteryResult = Schemas['MasteryResult']
export type Measures = Schemas['Measures']
export type Model = Schemas['Model']
export type ModelChange = Schemas['ModelChange']
export type ModelView = Filled<Schemas['ModelView'], 'list'>
export type Node = Filled<Schemas['NodeView'], 'tasks'>
export type ROCPoint = Schemas['ROCPoint']
export type Resources = Schemas['Resources']
export type Route = Schemas['Route']
export type Schedule = Schemas['ScheduleView']
export type Silence = Schemas['Silence']
export type SkillMeasures = Schemas['SkillMeasures']
export type SkillNames = Schemas['SkillsReply']
export type Stage = Schemas['StageView']
export type StageMetrics = Filled<Schemas['StageMetrics'], 'epochs'>
export type Student = Filled<Schemas['StudentView'], 'history'>
export type StudentGroup = Schemas['StudentGroup']
export type Task = Schemas['Task']
export type Training = Schemas['TrainingView']
export type TrainingWorker = Schemas['TrainingWorker']
export type Version = Schemas['ModelVersion']
export type VersionView = Schemas['VersionView']

export type Deployment = Schemas['DeploymentView'] & { spec: DeploySpec }
export type EvaluationReport = Filled<Schemas['EvaluationReport'], 'evaluation'> & {
  calibration: Record<'candidate' | 'baseline', CalibrationBin[]>
  roc?: Record<'candidate' | 'baseline', ROCPoint[]>
}
export type JobMetrics = Omit<Schemas['JobMetrics'], 'stages'> & { stages: StageMetrics[] }
export type WhoAmI = Schemas['WhoAmI'] & { role: Role }
export type MeanAUC = Schemas['MeanAUC'] & { jobs: string[] }
export type EpochMeasure = Exclude<keyof Epoch, 'rejected'>
export type Marked = Pick<Job, 'id' | 'nickname' | 'marks' | 'owner' | 'register_only'>
export type LiveMeasures = Pick<LiveReport, 'answers' | 'right' | 'auc' | 'calibration_error'>

// The OpenAPI description does not constrain the following types, so they are written by hand.

export type Status = 'pending' | 'running' | 'done' | 'failed' | 'stopped'
export type Role = 'admin' | 'operator' | 'researcher' | 'viewer' | 'teacher' | 'app' | 'node'
export type Value = string | number | boolean | null | Value[] | { [key: string]: Value }
type ComparedSetting = { key: string; values: Value[]; incidental?: boolean; neutral?: boolean }
export type Comparison = Pick<Schemas['Comparison'], 'best_run' | 'no_best_reason' | 'missing'> & {
  runs: ComparedRun[]
  settings: ComparedSetting[]
  effective_settings?: ComparedSetting[]
  means?: MeanAUC[]
}
