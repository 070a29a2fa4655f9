package wire

import "cohort/dataplane/featurelevel"

// The feature levels that this package exports. Each constant is the first level with a feature, which the table in package
// featurelevel describes. New features are added only to that table.
const (
	InitialLevel           = featurelevel.Initial
	LevelVersions          = featurelevel.StageVersions
	LevelDefaultModel      = featurelevel.DefaultModel
	LevelCorrections       = featurelevel.Corrections
	LevelSenders           = featurelevel.Senders
	LevelLiveCounts        = featurelevel.LiveCounts
	LevelScaling           = featurelevel.Scaling
	LevelRunTimes          = featurelevel.RunTimes
	LevelExternal          = featurelevel.External
	LevelSafeguards        = featurelevel.Safeguards
	LevelCourses           = featurelevel.Courses
	LevelScale             = featurelevel.Scale
	LevelForcedBy          = featurelevel.ForcedBy
	LevelBackfillCauses    = featurelevel.BackfillCauses
	LevelClockRecovery     = featurelevel.ClockRecovery
	LevelDeepRollback      = featurelevel.DeepRollback
	LevelGrowthLimit       = featurelevel.GrowthLimit
	LevelTeachers          = featurelevel.Teachers
	LevelAudits            = featurelevel.Audits
	LevelClockSetbacks     = featurelevel.ClockSetbacks
	LevelDividedEvaluation = featurelevel.DividedEvaluation
	LevelFileAlerts        = featurelevel.FileAlerts
	LevelJoinedAnswers     = featurelevel.JoinedAnswers
	LevelLinkChecks        = featurelevel.LinkChecks
	LevelResolutions       = featurelevel.Resolutions
	LevelRetiredCounts     = featurelevel.RetiredCounts
	LevelWorkerHealth      = featurelevel.WorkerHealth
)
