package jobfile_test

import (
	"testing"

	"cohort/coordinator/jobfile"
)

func TestParseSpec_ChecksPoolName(t *testing.T) {
	for pool, want := range map[string]bool{"gpu-a100": true, `""`: true, "two words": false, "a,b": false, "[a]": false} {
		_, err := jobfile.ParseSpec("job.yaml", []byte("name: j\ndata: {events: e.csv}\npool: "+pool))
		if got := err == nil; got != want {
			t.Errorf("pool %s: error = %v, want it to be valid: %t", pool, err, want)
		}
	}
}
