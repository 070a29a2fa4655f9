package wire

// Advice in the errors of runs that need source.accept_gap. Alerts recognise these failures by it.
const (
	// AdviceAfterGap follows the number of records that expired unread.
	AdviceAfterGap = `To continue without them, run "cohort job run FILE --set source.accept_gap=true" once`
	// AdviceAfterChangedSource follows the reason why a run has stored nothing.
	AdviceAfterChangedSource = "To keep the stored answers and add what the source has now, " +
		"run the job once with --set source.accept_gap=true"
)
