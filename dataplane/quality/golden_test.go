package quality_test

import (
	"testing"

	"cohort/dataplane/lake"
	"cohort/dkt/simulate"
)

// The same events must produce the same bytes on every machine. If these hashes change, so does the stage's output:
// increase its version when you update them.
func TestEncode_ReportAndProfileMatchGoldenHashes(t *testing.T) {
	all := school(t, simulate.Config{Students: 1500, Skills: 30, Answers: 40, Seed: 8}, 12)
	_, accepted := weekly(t, all, start.AddDate(0, 0, 70), nil)
	r, p := weekly(t, all, start.AddDate(0, 0, 77), accepted)
	report, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	profile, err := p.Encode()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		data []byte
		want string
	}{
		"report":  {report, "85d0531557967927eae9ee1f621af4618a5aaa8cf8b9037a88eb244a0d934870"},
		"profile": {profile, "0d7c61d2374530936fe01cd159fe12b2390c1d9e6d579d433b9128e76e811e62"},
	} {
		if got := lake.Hash(c.data); got != c.want {
			t.Errorf("%s: %s, want %s\n%.2000s", name, got, c.want, c.data)
		}
	}
}
