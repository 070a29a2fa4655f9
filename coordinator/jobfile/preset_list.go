package jobfile

import "cohort/dataplane/settings"

// presetsByName returns, for each public dataset, a function that fills in the data section. The presets read the files
// exactly as published. "cohort docs datasets" lists these files.
func presetsByName() map[string]func(*DataSpec) {
	return map[string]func(*DataSpec){
		"assistments2009": setASSISTments2009,
		"assistments2012": setASSISTments2012,
		"assistments2015": setASSISTments2015,
		"assistments2017": setASSISTments2017,
		"datashop":        setTransactions,
		"datashop-steps":  func(s *DataSpec) { setSteps(s, "First Attempt", "KC (Default)") },
		"ednet-kt1":       setEdNet,
		"eedi2020":        setEedi,
		"junyi2015":       setJunyi2015,
		"junyi2019":       setJunyi2019,
		"kddcup2010":      func(s *DataSpec) { setKDDCup(s, "KC(Default)") },
		// This preset is for the 2008–2009 datasets and for all Bridge to Algebra datasets.
		"kddcup2010-subskills": func(s *DataSpec) { setKDDCup(s, "KC(SubSkills)") },
		"pykt":                 setSequences,
		"riiid":                setRiiid,
		"statics2011":          func(s *DataSpec) { setSteps(s, "First Attempt", "KC (F2011)") },
		"xes3g5m":              setSequences,
	}
}

// In the ASSISTments 2009 log, an answer with several skills has one row per skill, and these rows share an order_id.
func setASSISTments2009(s *DataSpec) {
	s.Columns = settings.DefaultColumns()
	s.Columns.Elapsed = "ms_first_response"
}

func setASSISTments2012(s *DataSpec) {
	s.Columns = settings.DefaultColumns()
	s.Columns.Time = "start_time"
	s.Columns.ID = "problem_log_id"
	s.Columns.Elapsed = "ms_first_response"
}

// The ASSISTments 2015 log has no item column and no timestamps, only the order of the answers.
func setASSISTments2015(s *DataSpec) {
	s.Columns = Columns{
		Student: "user_id", Skill: "sequence_id", Correct: Correct{Column: "correct"}, Time: "log_id", ID: "log_id",
	}
}

func setASSISTments2017(s *DataSpec) {
	s.Columns = Columns{
		Student: "studentId", Item: "problemId", Skill: "skill", Correct: Correct{Column: "correct"},
		Time: "startTime", TimeUnit: "s", ID: "action_num", Elapsed: "timeTaken", ElapsedUnit: "s",
	}
}

// setEdNet configures EdNet KT1, a directory with one file per student. Rows with an empty answer are dropped.
func setEdNet(s *DataSpec) {
	s.Columns = Columns{
		Student: "$file", Item: "question_id", Skill: "tags", SkillSeparator: ";",
		Correct: Correct{Column: "user_answer", Equals: "correct_answer", Drop: []string{""}},
		Time:    "timestamp", TimeUnit: "ms", Elapsed: "elapsed_time", ElapsedUnit: "ms",
	}
	s.Lookup = LookupSpec{File: "contents/questions.csv", On: "question_id", Take: []string{"tags", "correct_answer"}}
}

// In the Riiid log, lectures have answered_correctly = -1. Timestamps are relative to the student's first event. The
// response time is not read, because each row holds the response time of the preceding questions.
func setRiiid(s *DataSpec) {
	s.Columns = Columns{
		Student: "user_id", Item: "content_id", Skill: "tags", SkillSeparator: " ",
		Correct: Correct{Column: "answered_correctly", Drop: []string{"-1"}},
		Time:    "timestamp", TimeUnit: "ms", ID: "row_id",
	}
	s.Lookup = LookupSpec{File: "questions.csv", On: "question_id", Take: []string{"tags"}}
}

// In the Junyi 2015 log, each exercise counts as a skill, and each of its problem types counts as an item.
func setJunyi2015(s *DataSpec) {
	s.Columns = Columns{
		Student: "user_id", Item: "exercise + problem_type", Skill: "exercise", Correct: Correct{Column: "correct"},
		Time: "time_done", TimeUnit: "us", Elapsed: "time_taken", ElapsedUnit: "s",
	}
}

// In the Junyi 2019 log, timestamps are rounded to a quarter of an hour. Within that interval, problem_number orders
// the answers to an exercise, and tells the tries at a problem apart.
func setJunyi2019(s *DataSpec) {
	s.Columns = Columns{
		Student: "uuid", Item: "upid", Skill: "ucid", Correct: Correct{Column: "is_correct"},
		Time: "timestamp_TW", Order: "problem_number", ID: "timestamp_TW + problem_number",
		Elapsed: "total_sec_taken", ElapsedUnit: "s",
	}
}

// setTransactions configures DataShop's transaction export.
func setTransactions(s *DataSpec) {
	s.Columns = settings.TransactionColumns()
}

// setSteps configures DataShop's student-step export.
func setSteps(s *DataSpec, correct, skill string) {
	s.Columns = settings.StepColumns(correct, skill)
}

func setKDDCup(s *DataSpec, skill string) {
	setSteps(s, "Correct First Attempt", skill)
	s.Columns.Elapsed = "Step Duration (sec)"
	s.Columns.ElapsedUnit = "s"
}

// The Eedi file has no timestamps, which are in a separate table, so the row number serves as the time. SubjectId lists
// a subject with its parent subjects, so the whole list counts as one skill.
func setEedi(s *DataSpec) {
	s.Columns = Columns{
		Student: "UserId", Item: "QuestionId", Skill: "SubjectId", SkillSeparator: settings.OneSkill, Correct: Correct{Column: "IsCorrect"},
		Time: "$row", ID: "AnswerId",
	}
	s.Lookup = LookupSpec{File: "../metadata/question_metadata_task_1_2.csv", On: "QuestionId", Take: []string{"SubjectId"}}
}

// setSequences configures the files that pyKT writes. Question-level files join the skills of an answer into one value.
// The other files repeat the answer, with the same timestamp, for each skill.
func setSequences(s *DataSpec) {
	s.Layout = Sequences
	s.Columns = Columns{
		Student: "uid", Item: "questions", Skill: "concepts", SkillSeparator: "_",
		Correct: Correct{Column: "responses"}, Time: "timestamps", TimeUnit: "ms",
	}
}
