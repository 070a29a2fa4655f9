package files

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/storage/objectstore"
	"cohort/dataplane/storage/objectstore/objectstoretest"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// tailBytes is how much of a Parquet file is read with the first request.
const tailBytes = 64 << 10

func TestS3_GivesSameEventsAsDirectory(t *testing.T) {
	t.Parallel()
	rows := logtest.Answers(60_000)
	plain := logtest.ParquetBytes(t, rows[:40_000], logtest.UncompressedLarge()...)
	if len(plain) <= 2*tailBytes {
		t.Fatalf("%d bytes are too few", len(plain))
	}
	s := objectstoretest.StartS3(t)
	s.Put("logs/day=1/a.parquet", plain)
	s.Put("logs/day=2/b.csv", logtest.CSVBytes(t, rows[40_000:]))
	s.Put("elsewhere/c.csv", []byte("x"))
	l := openLake(t, s.URL("logs/"), "")
	var got []dataplane.Event
	plan, _ := extract(t, l, nil, &got)
	if d := logtest.Diff(rows, got); d != "" {
		t.Error(d)
	}
	if _, more := extract(t, l, plan, &got); more {
		t.Error("something is new")
	}
	s.Put("logs/day=2/b.csv", []byte("x"))
	_, _, err := l.Plan(t.Context(), plan)
	logtest.MustFail(t, err, "day=2/b.csv", "changed since")
	logtest.MustFail(t, l.Read(t.Context(), plan, tabletest.Collect(&got)), "day=2/b.csv", "has changed")
	s.Remove("logs/day=2/b.csv")
	logtest.MustFail(t, l.Read(t.Context(), plan, tabletest.Collect(&got)), "day=2/b.csv", "was deleted")
}

// s3Answers returns a source whose S3 server sends the same response to every request.
func s3Answers(t *testing.T, status int, body string) *Source {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body) // the client reports any failure
	}))
	t.Cleanup(server.Close)
	return s3At(t, server.URL)
}

func s3At(t *testing.T, endpoint string) *Source {
	t.Helper()
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "wJalrSECRET", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CONFIG_FILE": t.TempDir() + "/none", "AWS_SHARED_CREDENTIALS_FILE": t.TempDir() + "/none", "AWS_MAX_ATTEMPTS": "1",
	} {
		t.Setenv(name, value)
	}
	return openLake(t, "s3://lake/logs?region=eu-central-1&use_path_style=true&endpoint="+url.QueryEscape(endpoint), "")
}

func s3Error(code, message string) string {
	return `<?xml version="1.0" encoding="UTF-8"?><Error><Code>` + code + `</Code><Message>` + message + `</Message><RequestId>4442587FB7D0A2F9</RequestId></Error>`
}

func TestS3_ReportsErrorsInOneLine(t *testing.T) {
	for code, c := range map[string]struct {
		status int
		says   string
		outage bool
	}{
		"NoSuchBucket":                 {404, "no such bucket", false},
		"NoSuchUser":                   {404, "NoSuchUser: it is so", false},
		"AccessDenied":                 {403, "access is denied", false},
		"InvalidAccessKeyId":           {403, "access is denied", false},
		"SignatureDoesNotMatch":        {403, "access is denied", false},
		"ExpiredToken":                 {400, "access is denied", false},
		"PermanentRedirect":            {301, "in another region", false},
		"AuthorizationHeaderMalformed": {400, "in another region", false},
		"SlowDown":                     {503, "SlowDown", true},
	} {
		l := s3Answers(t, c.status, s3Error(code, "it is so,\n"+strings.Repeat("and long ", 99)))
		_, _, err := l.Plan(t.Context(), nil)
		toldAs(t, err, c.outage, c.says)
	}
	l := s3Answers(t, 502, "<html>Bad Gateway</html>")
	_, _, err := l.Plan(t.Context(), nil)
	toldAs(t, err, true, "Bad Gateway")
}

func TestS3_SupportsRequesterPays(t *testing.T) {
	data := logtest.CSVBytes(t, logtest.Answers(3))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Request-Payer") != "requester" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		if r.URL.Query().Has("list-type") {
			fmt.Fprintf(w, `<ListBucketResult><Contents><Key>logs/a.csv</Key><LastModified>2026-11-01T00:00:00.000Z</LastModified><ETag>"1"</ETag><Size>%d</Size></Contents></ListBucketResult>`, len(data))
			return
		}
		_, _ = w.Write(data) // the client reports any failure
	}))
	defer server.Close()
	_, _, err := s3At(t, server.URL).Plan(t.Context(), nil)
	toldAs(t, err, false, "access is denied")
	const location = "s3://lake/logs?region=eu-central-1&use_path_style=true&requester_pays=true&endpoint="
	var got []dataplane.Event
	if extract(t, openLake(t, location+url.QueryEscape(server.URL), ""), nil, &got); len(got) != 3 {
		t.Errorf("%d events", len(got))
	}
	b, err := objectstore.OpenURL(t.Context(), location+url.QueryEscape(server.URL))
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Put(t.Context(), "backup", strings.NewReader("x")); err != nil {
		t.Error(err)
	}
}

// toldAs checks that err's message is one short line and contains the given text. err must be an outage if isOutage is
// true, and an input error otherwise.
func toldAs(t *testing.T, err error, isOutage bool, says string) {
	t.Helper()
	if _, is := err.(*dataplane.Outage); is != isOutage { //nolint:errorlint // the outermost error must be the Outage
		t.Errorf("an outage is %v: %v", is, err)
	}
	if !isOutage {
		logtest.MustFail(t, err, "s3://lake/logs")
	}
	text := fmt.Sprint(err)
	if !strings.Contains(text, says) || strings.Contains(text, "\n") || len(text) > 400 || strings.Contains(text, "SECRET") || strings.Contains(text, "http://") {
		t.Errorf("%q", text)
	}
}

func TestS3_ReportsUnreachableServerAsOutage(t *testing.T) {
	server := httptest.NewServer(nil)
	server.Close()
	_, _, err := s3At(t, server.URL).Plan(t.Context(), nil)
	toldAs(t, err, true, "connection refused")
}

func TestS3_ReportsMissingCredentialsAndRegion(t *testing.T) {
	server := httptest.NewServer(nil)
	server.Close()
	s3At(t, server.URL) // called only to set the AWS environment variables
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	_, _, err := openLake(t, "s3://lake/logs?region=eu-central-1", "").Plan(t.Context(), nil)
	logtest.MustFail(t, err, "s3://lake/logs", "no credentials")
	t.Setenv("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE")
	t.Setenv("AWS_REGION", "")
	_, err = Open(t.Context(), settings.Lake{URL: "s3://lake/logs"})
	logtest.MustFail(t, err, "s3://lake/logs", "region is not known")
}

// TestS3_DetectsObjectReplacedDuringRead uses a server that ignores If-Match.
func TestS3_DetectsObjectReplacedDuringRead(t *testing.T) {
	data := logtest.ParquetBytes(t, logtest.Answers(10))
	etag := "1"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("list-type") {
			fmt.Fprintf(w, `<ListBucketResult><Contents><Key>logs/a.parquet</Key><LastModified>2026-11-01T00:00:00.000Z</LastModified><ETag>"1"</ETag><Size>%d</Size></Contents></ListBucketResult>`, len(data))
			return
		}
		if asked := r.Header.Get("If-Match"); asked != `"1"` {
			t.Errorf("the reader asks for version %s", asked)
		}
		w.Header().Set("ETag", `"`+etag+`"`)
		_, _ = w.Write(data) // the client reports any failure
	}))
	defer server.Close()
	l := s3At(t, server.URL)
	var got []dataplane.Event
	plan, _ := extract(t, l, nil, &got)
	if len(got) != 10 {
		t.Errorf("%d events", len(got))
	}
	etag = "2"
	logtest.MustFail(t, l.Read(t.Context(), plan, tabletest.Collect(&got)), "a.parquet", "has changed since this extraction was planned")
}

// S3 serves an object as it is stored, regardless of its Content-Encoding.
func TestS3_ReadsGzipEncodedObjectCompletely(t *testing.T) {
	data := gzipped(t, logtest.CSVBytes(t, logtest.Answers(2000)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("list-type") {
			fmt.Fprintf(w, `<ListBucketResult><Contents><Key>logs/a.csv</Key><LastModified>2026-11-01T00:00:00.000Z</LastModified><ETag>"1"</ETag><Size>%d</Size></Contents></ListBucketResult>`, len(data))
			return
		}
		w.Header().Set("ETag", `"1"`)
		w.Header().Set("Content-Encoding", "gzip")
		_, _ = w.Write(data) // the client reports any failure
	}))
	defer server.Close()
	var got []dataplane.Event
	if extract(t, s3At(t, server.URL), nil, &got); len(got) != 2000 {
		t.Errorf("%d events", len(got))
	}
}

// TestS3_ReportsBrokenConnectionAsOutage uses a server that disconnects halfway through each large response.
func TestS3_ReportsBrokenConnectionAsOutage(t *testing.T) {
	for name, data := range map[string][]byte{
		"a.parquet": logtest.ParquetBytes(t, logtest.Answers(1000)), "a.csv": logtest.CSVBytes(t, logtest.Answers(1000)),
		"large.parquet": logtest.ParquetBytes(t, logtest.Answers(150_000), logtest.UncompressedLarge()...), "large.csv": logtest.CSVBytes(t, logtest.Answers(200_000)),
	} {
		if large := len(data) > maxWholeBytes; large != strings.HasPrefix(name, "large") {
			t.Fatalf("%s of %d bytes", name, len(data))
		}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("list-type") {
				fmt.Fprintf(w, `<ListBucketResult><Contents><Key>logs/%s</Key><LastModified>2026-11-01T00:00:00.000Z</LastModified><ETag>"1"</ETag><Size>%d</Size></Contents></ListBucketResult>`, name, len(data))
				return
			}
			w.Header().Set("ETag", `"1"`)
			from, to := 0, len(data)-1
			if asked := r.Header.Get("Range"); asked != "" {
				if _, err := fmt.Sscanf(asked, "bytes=%d-%d", &from, &to); err != nil {
					t.Error(err)
				}
				w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", from, to, len(data)))
				w.WriteHeader(http.StatusPartialContent)
			}
			part := data[from : to+1]
			if len(part) > tailBytes {
				part = part[:len(part)/2]
				defer panic(http.ErrAbortHandler)
			}
			_, _ = w.Write(part) // the client reports any failure
		}))
		l := s3At(t, server.URL)
		plan, _, err := l.Plan(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		r := tabletest.Collect(new([]dataplane.Event))
		if len(data) > tailBytes {
			toldAs(t, l.Read(t.Context(), plan, r), true, name)
		} else if err := l.Read(t.Context(), plan, r); err != nil {
			t.Error(err)
		}
		server.Close()
	}
}
