package gateway

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestStandings_PredictsForRequestedDate(t *testing.T) {
	o := newFakeCluster(t, t.TempDir())
	o.use(newRealReplica(t, realShapes()["rekt"], current))
	o.attempt("ada", "1", "3", true)
	date := time.Now().AddDate(1, 0, 0).Format(time.DateOnly)
	query := "?zone=Asia/Tokyo&at=" + date
	today, then := readAs[wire.StudentView](t, o, "/v1/students/ada"), readAs[wire.StudentView](t, o, "/v1/students/ada"+query)
	if cmp.Equal(today.P, then.P) || !then.Beyond {
		t.Fatalf("got %+v on %s, want other probabilities than today, and beyond_data", then, date)
	}
	const class = `{"students": ["ada", "new"]`
	dated := class + `, "zone": "Asia/Tokyo", "at": "` + date + `"}`
	for _, c := range [][2]string{{query, class + "}"}, {"", dated}, {query, dated}} {
		status, text, _ := o.send("/v1/students/standing"+c[0], c[1])
		var got wire.StandingsReply
		if err := json.Unmarshal([]byte(text), &got); err != nil || status != http.StatusOK {
			t.Fatalf("%s: got %d %s, want 200", c, status, text)
		}
		if d := cmp.Diff(then.P, got.Students[0].P); d != "" {
			t.Errorf("%s (-want +got):\n%s", c, d)
		}
		if got.At != then.At || !got.Students[0].Beyond || got.Students[1].Beyond {
			t.Errorf("%s: got %s, want at %s and beyond_data only for ada", c, text, then.At)
		}
	}
	for _, c := range [][2]string{{"?at=2020-01-01", class + "}"}, {"", class + `, "at": "soon"}`}, {"?zone=UTC", dated}} {
		if status, text, _ := o.send("/v1/students/standing"+c[0], c[1]); status != http.StatusBadRequest {
			t.Errorf("%s: got %d %s, want 400", c, status, text)
		}
	}
}
