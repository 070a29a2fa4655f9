package evaluate

// Versions of the evaluate stage that the tests run. Stages store these numbers, so they must never change.
const (
	curves   = 3 // at featurelevel.EvaluationCurves
	firsts   = 4 // at featurelevel.FirstAnswers
	groups   = 5 // at featurelevel.AnswerGroups
	overlaps = 6 // at featurelevel.GuardedPromotions
)
