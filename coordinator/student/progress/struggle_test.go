package progress_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestStruggle_NeedsMostlyWrongAnswersOnSeveralSkills(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script string
		want   *wire.Struggle
	}{
		"guessing":          {"a0100100 b1000100 c001000", &wire.Struggle{Answers: 20, Correct: 5, Skills: []string{"a", "b", "c"}}},
		"an old weak skill": {"a000 b0100100100 c0010001000", &wire.Struggle{Answers: 20, Correct: 5, Skills: []string{"b", "c"}}},
		"too few answers":   {"a0100100 b1000100 c00100", nil},
		"one weak skill":    {"a11111 b000000000000000", nil},
		"half correct":      {"a1111110000 b1111000000", nil},
		"recovering":        {"a0000000 b00000000 c11111", nil},
	} {
		if d := cmp.Diff(c.want, assess(c.script).Struggle()); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}
