//go:build interop

package servers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"cohort/dataplane/storage/objectstore"
	"cohort/dataplane/support/porttest"
	"cohort/dataplane/table/logtest"
)

// S3 is a real S3 server that runs for the duration of a test. Its buckets are directories in Dir, and its credentials
// are in the test's environment.
type S3 struct {
	endpoint string
	Dir      string
	process  *os.Process
}

// The login of the server's only user.
const (
	s3User   = "interop"
	S3Secret = "open-sesame-of-the-lake"
)

// StartS3 installs a server if necessary, and starts it on a free port with one bucket named lake.
func StartS3(t testing.TB) *S3 {
	t.Helper()
	installed := installProgram(t, "s3")
	dir := t.TempDir()
	for _, directory := range []string{"data/lake", "meta"} {
		if err := os.MkdirAll(filepath.Join(dir, directory), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": s3User, "AWS_SECRET_ACCESS_KEY": S3Secret, "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CONFIG_FILE": filepath.Join(dir, "none"), "AWS_SHARED_CREDENTIALS_FILE": filepath.Join(dir, "none"),
	} {
		if s, ok := t.(interface{ Setenv(k, v string) }); ok {
			s.Setenv(name, value)
		}
	}
	at := porttest.Address(t)
	log := filepath.Join(dir, "log")
	s := &S3{endpoint: "http://" + at, Dir: filepath.Join(dir, "data")}
	s.process = Start(t, log, installed, "--port", at, "--access", s3User, "--secret", S3Secret, "--quiet",
		"posix", "--sidecar", filepath.Join(dir, "meta"), filepath.Join(dir, "data"))
	await(t, s.bucket(t, "lake"), log)
	return s
}

// Start starts a program with its output in the file logName, and kills it when the test ends.
func Start(t testing.TB, logName string, command ...string) *os.Process {
	t.Helper()
	log, err := os.Create(logName)
	if err != nil {
		t.Fatal(err)
	}
	// The shell kills the server when its standard input closes, which happens during cleanup or if the test process
	// dies.
	server := exec.Command("sh", append([]string{"-c", `"$@" >&2 & echo $!; cat; kill -9 $!; wait`, "sh"}, command...)...) //nolint:noctx // it exits when its input closes
	server.Stderr = log
	in, err := server.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	said, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close() // makes the shell kill the server
		_ = server.Wait()
		_ = log.Close()
	})
	var pid int
	if _, err := fmt.Fscan(said, &pid); err != nil {
		t.Fatal(err)
	}
	process, err := os.FindProcess(pid)
	if err != nil {
		t.Fatal(err)
	}
	return process
}

// await polls until the bucket's server responds.
func await(t testing.TB, b *objectstore.Bucket, log string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		err := b.List(ctx, "", func(objectstore.Object) error { return nil })
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			text, _ := os.ReadFile(log)
			t.Fatalf("the server does not answer: %v\n%s", err, text)
		}
	}
}

// URL returns the URL of a prefix in a bucket.
func (s *S3) URL(bucket, prefix string) string {
	return "s3://" + bucket + "/" + prefix + "?region=us-east-1&use_path_style=true&endpoint=" + url.QueryEscape(s.endpoint)
}

// bucket opens the named bucket.
func (s *S3) bucket(t testing.TB, name string) *objectstore.Bucket {
	t.Helper()
	b, err := objectstore.OpenURL(t.Context(), s.URL(name, ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Put stores an object in the bucket lake.
func (s *S3) Put(t testing.TB, name string, data []byte) {
	t.Helper()
	if err := s.bucket(t, "lake").Put(t.Context(), name, bytes.NewReader(data)); err != nil {
		t.Fatal(err)
	}
}

// Kill kills the server immediately.
func (s *S3) Kill(t testing.TB) {
	t.Helper()
	if err := s.process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		t.Error(err)
	}
}

// LakeRow is a row of a log in a lake.
type LakeRow struct {
	ID                int64
	User, Item, Skill string
	Correct           bool
	At                time.Time
	MS                int64 // response time in milliseconds
}

// Load writes n rows as one Parquet file per day, and returns the number of days. The rows of each day must be
// consecutive. The files are named PREFIX/day=2006-01-02/part-0.parquet, and have the columns id, user, item, skill,
// correct, at and ms.
func (s *S3) Load(t testing.TB, prefix string, n int, row func(k int) LakeRow) (days int) {
	t.Helper()
	for from := 0; from < n; days++ {
		day := row(from).At.UTC().Format(time.DateOnly)
		var rows []LakeRow
		for ; from < n; from++ {
			r := row(from)
			if r.At.UTC().Format(time.DateOnly) != day {
				break
			}
			rows = append(rows, r)
		}
		s.Put(t, prefix+"/day="+day+"/part-0.parquet", LakeParquet(t, rows))
	}
	return days
}

// LakeParquet returns rows as a Parquet file, compressed with Snappy as in Spark.
func LakeParquet(t testing.TB, rows []LakeRow) []byte {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "user", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "item", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "skill", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "correct", Type: arrow.FixedWidthTypes.Boolean},
		{Name: "at", Type: &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"}},
		{Name: "ms", Type: arrow.PrimitiveTypes.Int64, Nullable: true},
	}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	for _, r := range rows {
		b.Field(0).(*array.Int64Builder).Append(r.ID)
		for k, text := range []string{r.User, r.Item, r.Skill} {
			b.Field(1 + k).(*array.StringBuilder).Append(text)
		}
		b.Field(4).(*array.BooleanBuilder).Append(r.Correct)
		b.Field(5).(*array.TimestampBuilder).Append(arrow.Timestamp(r.At.UnixMicro()))
		b.Field(6).(*array.Int64Builder).Append(r.MS)
	}
	rec := b.NewRecord()
	defer rec.Release()
	return logtest.RecordBytes(t, rec)
}
