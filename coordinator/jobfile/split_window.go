package jobfile

import (
	"fmt"
	"time"

	"cohort/dataplane/settings"
)

const monthsAdvice = "m means minutes, so write months in days, such as 180d"

// TrainSpan returns the length of the training window, or 0 if split.train_window is not a valid duration. A day has 24 hours.
func (s SplitSpec) TrainSpan() time.Duration {
	span, _ := BeforeRun(Run + "-" + s.TrainWindow)
	return span
}

// checkTrainWindow checks the key split.train_window.
func (d *decoder) checkTrainWindow(s *SplitSpec) {
	if s.TrainWindow == "" {
		return
	}
	switch span := s.TrainSpan(); {
	case span == 0:
		d.errorAt("split.train_window", "is %q; it must be a duration before the newest answer, such as 90d or 36h", s.TrainWindow)
	case span < day:
		d.errorAt("split.train_window", "is %q, but must be at least one day; %s", s.TrainWindow, monthsAdvice)
	}
}

// historyWarnings warns if each run of a job will shorten the students' histories. Recorded attempts stay
// in the histories, whatever a job reads.
func (s Spec) historyWarnings() []string {
	_, moves := ParseWindow(s.Source.From)
	readsOnlyAttempts := s.Source.Kind == settings.Attempts && !s.HasHistory()
	if !moves || !s.Register.Promote || readsOnlyAttempts {
		return nil
	}
	return []string{fmt.Sprintf("source.from: %s also removes older answers from the students' histories, so they lose their progress; "+
		"to limit only the training, use split.train_window", s.Source.From)}
}
