package files

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// fakeAzure serves list and blob requests for a container named lake, following the documentation of the real service.
type fakeAzure struct {
	mu    sync.Mutex
	blobs map[string]azureBlob
	code  string // if set, every response has this error code
	fails int    // HTTP status to send with code
}

type azureBlob struct {
	data     []byte
	version  int
	encoding string // Content-Encoding in its metadata
	dir      bool
}

func newFakeAzure(t *testing.T) (a *fakeAzure, location string) {
	t.Helper()
	a = &fakeAzure{blobs: map[string]azureBlob{}}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	setAzureLogin(t, map[string]string{"AZURE_STORAGE_ACCOUNT": "account", "AZURE_STORAGE_KEY": base64.StdEncoding.EncodeToString([]byte("SECRET"))})
	return a, "azblob://lake/logs?protocol=http&domain=" + url.QueryEscape(strings.TrimPrefix(server.URL, "http://"))
}

// setAzureLogin sets the Azure environment variables. It restricts the credential lookup to the environment, so that
// the network is never used.
func setAzureLogin(t *testing.T, login map[string]string) {
	t.Helper()
	for _, name := range []string{
		"AZURE_STORAGE_ACCOUNT", "AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN", "AZURE_STORAGE_CONNECTION_STRING",
		"AZURE_STORAGEBLOB_CONNECTIONSTRING", "AZURE_STORAGE_DOMAIN", "AZURE_STORAGE_PROTOCOL", "AZURE_TENANT_ID", "AZURE_CLIENT_ID",
	} {
		t.Setenv(name, login[name])
	}
	t.Setenv("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential")
}

func (a *fakeAzure) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w.Header().Set("X-Ms-Retry-After-Ms", "1")
	if a.code != "" {
		a.refuse(w, a.fails, a.code)
		return
	}
	if r.URL.Query().Get("comp") == "list" {
		a.list(w, r.URL.Query())
		return
	}
	b, ok := a.blobs[strings.TrimPrefix(r.URL.Path, "/account/lake/")]
	etag := fmt.Sprintf(`"0x%d"`, b.version)
	switch asked := r.Header.Get("If-Match"); {
	case !ok:
		a.refuse(w, http.StatusNotFound, "BlobNotFound")
		return
	case asked != etag:
		a.refuse(w, http.StatusPreconditionFailed, "ConditionNotMet")
		return
	}
	w.Header().Set("ETag", etag)
	if b.encoding != "" {
		w.Header().Set("Content-Encoding", b.encoding)
	}
	if asked := r.Header.Get("X-Ms-Range"); asked != "" {
		r.Header.Set("Range", asked)
	}
	http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(b.data))
}

func (a *fakeAzure) refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("X-Ms-Error-Code", code)
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>It is so.\nRequestId:1</Message></Error>", code)
}

func (a *fakeAzure) list(w http.ResponseWriter, query url.Values) {
	fmt.Fprint(w, "<EnumerationResults><Blobs>")
	for name, b := range a.blobs {
		if !strings.HasPrefix(name, query.Get("prefix")) {
			continue
		}
		mark := ""
		if b.dir && strings.Contains(query.Get("include"), "metadata") {
			mark = "<Metadata><hdi_isfolder>true</hdi_isfolder></Metadata>"
		}
		fmt.Fprintf(w, "<Blob><Name>%s</Name><Properties><Last-Modified>Sun, 01 Nov 2026 00:00:00 GMT</Last-Modified><Etag>0x%d</Etag><Content-Length>%d</Content-Length></Properties>%s</Blob>",
			name, b.version, len(b.data), mark)
	}
	fmt.Fprint(w, "</Blobs><NextMarker/></EnumerationResults>")
}

func (a *fakeAzure) put(name string, b azureBlob) {
	a.mu.Lock()
	defer a.mu.Unlock()
	b.version = a.blobs[name].version + 1
	a.blobs[name] = b
}

func TestAzure_PinsObjectsByETag(t *testing.T) {
	a, location := newFakeAzure(t)
	rows := logtest.Answers(300)
	a.put("logs/day=1.parquet", azureBlob{dir: true}) // a directory marker; Spark's directory names can end in .parquet
	a.put("logs/day=1.parquet/a.parquet", azureBlob{data: logtest.ParquetBytes(t, rows[:200])})
	l := openLake(t, location, "")
	var got []dataplane.Event
	first, _ := extract(t, l, nil, &got)
	a.put("logs/day=2/b.csv.gz", azureBlob{data: gzipped(t, logtest.CSVBytes(t, rows[200:])), encoding: "gzip"})
	second, _ := extract(t, l, first, &got)
	if !slices.Equal(logtest.Events(rows), got) {
		t.Errorf("%d events of %d rows, or others", len(got), len(rows))
	}
	a.put("logs/day=2/b.csv.gz", azureBlob{data: []byte("x")})
	logtest.MustFail(t, l.Read(t.Context(), second, tabletest.Collect(&got)), "day=2/b.csv.gz", "has changed since this extraction was planned")
	_, _, err := l.Plan(t.Context(), second)
	logtest.MustFail(t, err, "day=2/b.csv.gz", "has changed since; extract it in full again")
	delete(a.blobs, "logs/day=2/b.csv.gz")
	logtest.MustFail(t, l.Read(t.Context(), second, tabletest.Collect(&got)), "day=2/b.csv.gz", "was deleted after this extraction was planned")
}

func TestAzure_ReadsAllRangesFromOneVersion(t *testing.T) {
	a, location := newFakeAzure(t)
	data := bytes.Repeat([]byte("0123456789"), maxWholeBytes/10+1)
	a.put("logs/a.csv", azureBlob{data: data, encoding: "gzip"})
	st, err := openStore(t.Context(), location)
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close() //nolint:errcheck // read only
	o := object{"a.csv", int64(len(data)), "0x1"}
	c, err := st.open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	part := make([]byte, 12)
	if _, err := c.ReadAt(part, 1_000_005); err != nil || string(part) != "567890123456" {
		t.Errorf("%q, %v", part, err)
	}
	a.put("logs/a.csv", azureBlob{data: data})
	_, err = c.ReadAt(part, 0)
	logtest.MustFail(t, err, "a.csv", "has changed since this extraction was planned")
}

func TestAzure_ReportsErrorsInOneLine(t *testing.T) {
	a, location := newFakeAzure(t)
	l := openLake(t, location, "")
	for code, c := range map[string]struct {
		status int
		says   string // expected message; empty for an outage
	}{
		"ContainerNotFound":              {404, "azblob://lake/logs: no such container"},
		"AuthenticationFailed":           {403, "azblob://lake/logs: access is denied with the credentials in this worker's environment (403: AuthenticationFailed)"},
		"AuthorizationPermissionMissing": {403, "access is denied"},
		"ServerBusy":                     {503, ""},
	} {
		a.code, a.fails = code, c.status
		_, _, err := l.Plan(t.Context(), nil)
		if c.says != "" {
			logtest.MustFail(t, err, c.says)
		} else if _, is := err.(*dataplane.Outage); !is || strings.Contains(err.Error(), "\n") { //nolint:errorlint // the outermost error must be the Outage
			t.Errorf("%s: %v", code, err)
		}
	}
}

func TestAzure_SendsCredentialsOnlyToWorkersEndpoint(t *testing.T) {
	key := map[string]string{"AZURE_STORAGE_ACCOUNT": "account", "AZURE_STORAGE_KEY": "U0VDUkVU"}
	token := map[string]string{"AZURE_STORAGE_ACCOUNT": "account", "AZURE_STORAGE_SAS_TOKEN": "?sv=1&sig=SECRET\n"}
	for url, c := range map[string]struct {
		login map[string]string
		says  string // expected message; empty if Open must succeed
	}{
		"azblob://lake":                                {token, ""},
		"azblob://lake/?storage_account=account":       {token, ""},
		"azblob://lake/?domain=127.0.0.1":              {key, ""},
		"azblob://lake/x?domain=127.0.0.1":             {token, "azblob://lake/x: the URL accepts only the storage_account parameter"},
		"azblob://lake/x?storage_account=a&cdn=true":   {nil, "3 to 24 lower-case letters"},
		"azblob://lake/x?storage_account=host.org/":    {nil, "3 to 24 lower-case letters"},
		"azblob://lake/x?storage_account=other":        {token, "for another storage account"},
		"azblob://lake/x":                              {nil, "the storage account is not known"},
		"azblob:///x":                                  {key, "has no container name"},
		"azblob://lake/x?domain=127.0.0.1&protocol=s3": {key, "protocol must be http or https"},
	} {
		setAzureLogin(t, c.login)
		l, err := Open(t.Context(), settings.Lake{URL: url})
		switch {
		case c.says != "":
			logtest.MustFail(t, err, c.says)
		case err != nil:
			t.Errorf("%s: %v", url, err)
		default:
			_ = l.Close() // the source was never read from
		}
		if strings.Contains(fmt.Sprint(err), "SECRET") {
			t.Error(err)
		}
	}
	setAzureLogin(t, nil)
	_, _, err := openLake(t, "azblob://lake/x?storage_account=account", "").Plan(t.Context(), nil)
	logtest.MustFail(t, err, "azblob://lake/x", "has no credentials")
}
