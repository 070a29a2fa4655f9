package gateway

import (
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

// What a model promises decides whether a needed skill is mastered, unless the request has a bound of its own or the model
// can't say.
func TestAPromiseDecidesWhatIsMastered(t *testing.T) {
	t.Parallel()
	shown := map[string]wire.Mastery{
		"low": {P: 0.7, Mastered: wire.Mastered}, "high": {P: 0.9, Mastered: wire.NotMastered}, "early": {P: 0.9, Mastered: wire.TooFew},
		"weak": {P: 0.3, Mastered: wire.TooFew},
	}
	for _, c := range []struct {
		need, more, reason string // reason is empty if the skill may be asked
		promises           bool
	}{
		{"low", "", "", true},
		{"low", `,"mastered":0.8`, "0.70, and 0.80 is required", true},
		{"low", "", "0.70, and 0.80 is required", false},
		{"high", "", "is blocked until high is mastered: not yet.", true},
		{"high", `,"mastered":0.8`, "", true},
		{"early", "", "", true},
		{"weak", "", "0.30, and 0.80 is required", true},
		{"never met", "", "", true},
	} {
		body := `{"skills":["new"],"after":{"new":["` + c.need + `"]}` + c.more + `}`
		q, err := parseNext(httptest.NewRequestWithContext(t.Context(), "POST", "/", strings.NewReader(body)))
		if err != nil {
			t.Fatal(err)
		}
		choice, right := newChoice(q), 0.0
		if c.promises {
			right = 0.85
		}
		choice.heedPromise(right)
		r := choice.choose([]float64{0.75, 0.81}, shown)
		if reason := reasonOf(&r, choice, false); (r.Next != nil) != (c.reason == "") || !strings.Contains(reason, c.reason) {
			t.Errorf("%s, promise %t: %s, want %q", body, c.promises, reason, c.reason)
		}
	}
}
