package quality_test

import (
	"testing"

	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
	"cohort/dkt/simulate"
)

// The same events must produce the same bytes on every machine. If these hashes change, so does the stage's output:
// increase its version when you update them.
func TestEncode_ReportAndProfileMatchGoldenHashes(t *testing.T) {
	all := school(t, simulate.Config{Students: 1500, Skills: 30, Answers: 40, Seed: 8}, 12)
	_, accepted := weekly(t, all, night(70), nil)
	r, p := weekly(t, all, night(77), accepted)
	wantHashes(t, r, p, "2a3683aa6e13fc749f3836b86e44fdfae149e2e153b71f2ea2daef0fe0b05046",
		"0d7c61d2374530936fe01cd159fe12b2390c1d9e6d579d433b9128e76e811e62")
}

func wantHashes(t *testing.T, r *quality.Report, p *quality.Profile, wantReport, wantProfile string) {
	t.Helper()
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
		"report":  {report, wantReport},
		"profile": {profile, wantProfile},
	} {
		if got := lake.Hash(c.data); got != c.want {
			t.Errorf("%s: %s, want %s\n%.2000s", name, got, c.want, c.data)
		}
	}
}
