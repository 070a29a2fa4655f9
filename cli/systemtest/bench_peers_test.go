package systemtest

import (
	"strings"
	"testing"
)

func TestBenchPeers_RejectsInvalidReKTFlags(t *testing.T) {
	for want, flags := range map[string][]string{
		`--kind "bkt" is unknown`:         {"--kind", "bkt"},
		"--split and --fold divide":       {"--kind", "rekt", "--fold", "2"},
		"--bf16 requires --kind dkt":      {"--kind", "rekt", "--gpu", "--bf16"},
		"--batch is 1281":                 {"--kind", "rekt", "--batch", "1281"},
		"a multiple of 32 units":          {"--kind", "rekt", "--hidden", "33"},
		"batch size 32: start torch-rekt": {"--kind", "rekt", "--python", "./no-such-python"},
		"batch size 2: start torch-rekt":  {"--kind", "rekt", "--python", "./no-such-python", "--batch", "2"},
	} {
		r := cohort(t, "", nil, append([]string{"bench", "peers"}, flags...)...)
		if r.code == 0 || !strings.Contains(r.err, want) {
			t.Errorf("%v: got exit code %d and %q, want an error with %q", flags, r.code, r.err, want)
		}
	}
}
