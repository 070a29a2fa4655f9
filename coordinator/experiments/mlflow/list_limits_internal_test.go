package mlflow

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestDecodeBody_RejectsALongListBeforeDecodingIt(t *testing.T) {
	t.Parallel()
	list := func(entries int) string {
		entry := `{"key":"` + strings.Repeat("k", 300) + `"}`
		return "[" + strings.Repeat(entry+",", entries-1) + entry + "]"
	}
	for name, c := range map[string]struct{ body, wantField string }{
		"at the limit":     {`{"run_id":"r","metrics":` + list(maxPairs) + `,"tags":` + list(maxPairs) + `}`, ""},
		"metrics":          {`{"run_id":"r","metrics":` + list(maxPairs+1) + `}`, "metrics"},
		"after other keys": {`{"x":{"metrics":[1]},"params":null,"metrics":[],"TAGS":` + list(5*maxPairs) + `}`, "TAGS"},
	} {
		var q logBatch
		err := decodeBody(httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(c.body)), &q)
		if c.wantField == "" {
			if err != nil || len(q.Metrics) != maxPairs {
				t.Errorf("%s: got %d metrics and error %v, want all of them", name, len(q.Metrics), err)
			}
			continue
		}
		if err == nil || !strings.Contains(err.Error(), c.wantField) || len(q.Metrics)+len(q.Tags) > 0 {
			t.Errorf("%s: got error %v and %d decoded entries, want an error about %s", name, err, len(q.Metrics)+len(q.Tags), c.wantField)
		}
	}
}

func BenchmarkDecodeBody_LongList(b *testing.B) {
	body := `{"run_id":"r","metrics":[` + strings.Repeat("{},", 1_390_000) + "{}]}"
	b.ReportAllocs()
	for b.Loop() {
		if decodeBody(httptest.NewRequestWithContext(b.Context(), http.MethodPost, "/", strings.NewReader(body)), &logBatch{}) == nil {
			b.Fatal("the list was accepted")
		}
	}
}
