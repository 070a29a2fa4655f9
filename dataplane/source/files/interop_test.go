//go:build interop

package files_test

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/files"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/support/host"
	"cohort/dataplane/table"
)

func lakeAnswer(k int) servers.LakeRow {
	return servers.LakeRow{
		ID: int64(k) + 1, User: fmt.Sprintf("user-%d", k*7919%20_011), Item: fmt.Sprintf("item-%d", k*31%5003), Skill: fmt.Sprint(k * 17 % 110),
		Correct: k*k%3 != 0, At: time.Date(2026, 9, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(k) * 1_234_567 * time.Microsecond), MS: int64(k % 9000),
	}
}

// sparseAnswer returns row k of a log with 7,000 answers a day, a tenth of the rate of lakeAnswer.
func sparseAnswer(k int) servers.LakeRow { return lakeAnswer(10 * k) }

func lakeMapper() *table.Mapper {
	return table.NewMapper(settings.Columns{
		Student: "user", Item: "item", Skill: "skill", Correct: settings.Correct{Column: "correct"}, Time: "at", ID: "id", Elapsed: "ms",
	}, mask.New([]byte("k")), table.Bounds{})
}

func openDays(t testing.TB, url string) *files.Source {
	t.Helper()
	l, err := files.Open(t.Context(), settings.Lake{URL: url, Pattern: "day=*/*"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // read only
	return l
}

// readLake plans and reads once.
func readLake(t testing.TB, l *files.Source, last json.RawMessage, events *lake.Events) (plan json.RawMessage, more bool) {
	t.Helper()
	plan, more, err := l.Plan(t.Context(), last)
	if err != nil {
		t.Fatal(err)
	}
	if more {
		if err := l.Read(t.Context(), plan, &table.Reader{Mapper: lakeMapper(), Emit: events.Add}); err != nil {
			t.Fatal(err)
		}
	}
	return plan, more
}

func datasetID(t testing.TB, events *lake.Events) string {
	t.Helper()
	_, id, err := lake.WriteDataset(t.Context(), lake.NewMemory(), events, "mask")
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// refusal checks that err is a single-line *InputError that contains all parts.
func refusal(t testing.TB, err error, parts ...string) {
	t.Helper()
	if _, ok := errors.AsType[*dataplane.InputError](err); !ok {
		t.Fatalf("no InputError: %v", err)
	}
	for _, p := range parts {
		if !strings.Contains(err.Error(), p) {
			t.Errorf("%q does not say %q", err, p)
		}
	}
	if strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), servers.S3Secret) || strings.Contains(err.Error(), "http") {
		t.Errorf("%q", err)
	}
}

func TestInteropS3_IncrementsEqualFullRead(t *testing.T) {
	s := servers.StartS3(t)
	const n = 20_000 // enough rows to span three days
	days := s.Load(t, "all", n, sparseAnswer)
	if days != 3 {
		t.Errorf("%d days", days)
	}
	s.Put(t, "all/_SUCCESS", nil)
	whole := lake.NewEvents()
	plan, _ := readLake(t, openDays(t, s.URL("lake", "all")), nil, whole)
	if _, more := readLake(t, openDays(t, s.URL("lake", "all/")), plan, whole); more || whole.Len() != n {
		t.Errorf("%d events, more %v", whole.Len(), more)
	}
	parts, last := lake.NewEvents(), json.RawMessage(nil)
	for from := 0; from < n; from += n / 4 {
		s.Load(t, fmt.Sprintf("parts/day=%d", from), n/4, func(k int) servers.LakeRow { return sparseAnswer(from + k) })
		l, err := files.Open(t.Context(), settings.Lake{URL: s.URL("lake", "parts")})
		if err != nil {
			t.Fatal(err)
		}
		last, _ = readLake(t, l, last, parts)
	}
	if d := cmp.Diff(datasetID(t, whole), datasetID(t, parts)); d != "" {
		t.Error(d)
	}
}

func TestInteropS3_ReportsChangedAndDeletedObjects(t *testing.T) {
	s := servers.StartS3(t)
	s.Load(t, "log", 1000, lakeAnswer)
	l := openDays(t, s.URL("lake", "log"))
	plan, _ := readLake(t, l, nil, lake.NewEvents())
	const name = "day=2026-09-01/part-0.parquet"
	s.Put(t, "log/"+name, servers.LakeParquet(t, []servers.LakeRow{lakeAnswer(7)}))
	r := &table.Reader{Mapper: lakeMapper(), Emit: lake.NewEvents().Add}
	refusal(t, l.Read(t.Context(), plan, r), name, "has changed since this extraction was planned")
	_, _, err := l.Plan(t.Context(), plan)
	refusal(t, err, name, "has changed since; extract it in full again")
	if err := os.Remove(filepath.Join(s.Dir, "lake", "log", name)); err != nil {
		t.Fatal(err)
	}
	refusal(t, l.Read(t.Context(), plan, r), name, "was deleted after this extraction was planned")
	if _, more, err := l.Plan(t.Context(), plan); more || err != nil {
		t.Errorf("after a file has been removed, more is %v: %v", more, err)
	}
}

// TestInteropS3_PinsLargeObjectToItsVersion replaces an object between two range requests.
func TestInteropS3_PinsLargeObjectToItsVersion(t *testing.T) {
	s := servers.StartS3(t)
	rows := make([]servers.LakeRow, 120_000)
	for k := range rows {
		rows[k] = lakeAnswer(k)
		rows[k].Item = fmt.Sprintf("%x", sha256.Sum256([]byte(rows[k].At.String()))) // incompressible
	}
	data := servers.LakeParquet(t, rows)
	if len(data) < 9<<20 {
		t.Fatalf("%d bytes are too few", len(data))
	}
	s.Put(t, "log/day=1/a.parquet", data)
	l := openDays(t, s.URL("lake", "log"))
	plan, _, err := l.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	events := lake.NewEvents()
	if err := l.Read(t.Context(), plan, &table.Reader{Mapper: lakeMapper(), Emit: events.Add}); err != nil || events.Len() != len(rows) {
		t.Fatal(events.Len(), err)
	}
	n := 0
	err = l.Read(t.Context(), plan, &table.Reader{Mapper: lakeMapper(), Emit: func(dataplane.Event) error {
		if n++; n == 1 {
			s.Put(t, "log/day=1/a.parquet", append([]byte("PAR1"), data...))
		}
		return nil
	}})
	if err != nil { // the read succeeds if the whole object was fetched before the change
		refusal(t, err, "day=1/a.parquet", "has changed since")
	} else if n != len(rows) {
		t.Errorf("%d events", n)
	}
}

func TestInteropS3_ReportsErrorsInOneLine(t *testing.T) {
	s := servers.StartS3(t)
	_, _, err := openDays(t, s.URL("none", "log")).Plan(t.Context(), nil)
	refusal(t, err, "s3://none/log", "no such bucket")
	_, _, err = openDays(t, s.URL("lake", "empty")).Plan(t.Context(), nil)
	refusal(t, err, "s3://lake/empty", "contains no file that matches day=*/*")
	_, _, err = openDays(t, strings.Replace(s.URL("lake", "log"), "us-east-1", "eu-central-1", 1)).Plan(t.Context(), nil)
	refusal(t, err, "s3://lake/log", "region")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	_, _, err = openDays(t, s.URL("lake", "log")).Plan(t.Context(), nil)
	refusal(t, err, "s3://lake/log", "access is denied", "SignatureDoesNotMatch")
	t.Setenv("AWS_ACCESS_KEY_ID", "nobody")
	_, _, err = openDays(t, s.URL("lake", "log")).Plan(t.Context(), nil)
	refusal(t, err, "s3://lake/log", "access is denied", "InvalidAccessKeyId")
}

func TestInteropS3_ReportsKilledServerAsOutage(t *testing.T) {
	s := servers.StartS3(t)
	days := s.Load(t, "log", 70_000, sparseAnswer)
	l := openDays(t, s.URL("lake", "log"))
	plan, _, err := l.Plan(t.Context(), nil)
	if err != nil || days < 9 {
		t.Fatal(days, err)
	}
	n := 0
	err = l.Read(t.Context(), plan, &table.Reader{Mapper: lakeMapper(), Emit: func(dataplane.Event) error {
		if n++; n == 1000 {
			s.Kill(t)
		}
		return nil
	}})
	for _, err := range []error{err, func() error { _, _, err := l.Plan(t.Context(), nil); return err }()} {
		if _, is := errors.AsType[*dataplane.InputError](err); is || err == nil || strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), "http") {
			t.Errorf("%v", err)
		}
		t.Log(err)
	}
}

// TestInteropS3_MeasuresReadRate logs how fast a lake on S3 is read, in wall-clock time and in the reader's CPU time. CPU time is
// not inflated on a busy machine.
func TestInteropS3_MeasuresReadRate(t *testing.T) {
	servers.SkipMeasurement(t)
	s := servers.StartS3(t)
	const n = 1_000_000
	days := s.Load(t, "log", n, lakeAnswer)
	l := openDays(t, s.URL("lake", "log"))
	events, start, used := lake.NewEvents(), time.Now(), host.CPUTime()
	readLake(t, l, nil, events)
	took := time.Since(start)
	used = host.CPUTime() - used
	if events.Len() != n {
		t.Errorf("%d events", events.Len())
	}
	t.Logf("%d events of %d days: %.0f events/s, %.0f events a second of one core", n, days, n/took.Seconds(), n/used.Seconds())
}
