package wire

// Purpose says why a skill is recommended.
type Purpose string

// The purposes of a question.
const (
	PurposeStart        Purpose = "start"        // the next new skill
	PurposePractice     Purpose = "practice"     // the skill is not done yet
	PurposeExtra        Purpose = "extra"        // the skill is done, but the model advises more practice
	PurposeStuck        Purpose = "stuck"        // the student is stuck on the skill
	PurposePrerequisite Purpose = "prerequisite" // the student is stuck on a skill that needs this skill
	PurposeRefresh      Purpose = "refresh"      // the skill is done, but the student may have forgotten it
	PurposeReview       Purpose = "review"       // no other skill needs practice now
	PurposeTarget       Purpose = "target"       // the request asked for a choice by P(correct)
)
