package report

// Limits of the lists of skills.
const (
	WorstSkills     = 5   // number of worst skills that "model show" and "job report" list
	MinSkillAnswers = 100 // with fewer answers, a skill's AUC is mostly noise
)
