package placement

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/featurelevel"
)

func TestCheckFeatureLevel_GatesFirstTryAndOptions(t *testing.T) {
	for _, key := range []string{"first_try: true", "first_try: new", "options: 4", "options: n"} {
		spec, err := jobfile.ParseSpec("job.yaml", []byte("name: a\nkind: import\ndata: {events: a.csv, columns: {"+key+"}}"))
		if err != nil {
			t.Fatal(err)
		}
		before := checkFeatureLevel(spec, featurelevel.MappedDetails-1)
		if after := checkFeatureLevel(spec, featurelevel.MappedDetails); before == nil || after != nil {
			t.Errorf("%s: got %v and %v, want an error only before the upgrade", key, before, after)
		}
	}
}
