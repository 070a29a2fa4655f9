package cli

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestAPromiseOfMasteryIsShownInWords(t *testing.T) {
	t.Parallel()
	for want, from := range map[string][]float64{
		"85 % of the next answers are correct":                                                          {0.9, 0.85, 0, 0},
		"85 % of the next answers are correct, reported from answer 6 onward":                           {0, 0, 0.9, 0},
		"never reported: the validation students do not show that 85 % of the next answers are correct": {0, 0, 0, 0},
	} {
		if got := describePromise(&wire.MasteryPromise{Right: 0.85, From: from}); got != want {
			t.Errorf("%v: %q, want %q", from, got, want)
		}
	}
}
