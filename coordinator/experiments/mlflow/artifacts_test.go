package mlflow_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cohort/coordinator/experiments/mlflow/artifact"
)

const files = " /api/2.0/mlflow-artifacts/artifacts"

func TestArtifacts_BehaveLikeFilesInDirectories(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	run := c.create("runs/create", "{}")
	names := []string{"DIR", "0/" + run + "/artifacts", "RUN", run}
	c.expectAll([][3]string{
		{"PUT" + files + "/DIR/a/b/c.html", "old", "200 {}"},
		{"PUT" + files + "/DIR/a/b/c.html", "<script>", "200 {}"},
		{"PUT" + files + "/DIR/a/empty%20%25%3F.txt", "", "200 {}"},
		{"PUT" + files + "/DIR/x/y/z", "gone", "200 {}"},
		{"DELETE" + files + "/DIR/x/y", "", "200 {}"},
		{"DELETE" + files + "/", "", "400 'path'"},
		{"PUT" + files + "/DIR/a", "x", "400 is a directory"},
		{"PUT" + files + "/DIR/a/b/c.html/d", "x", "400 is a file"},
		{"PUT" + files + "/DIR/%2E%2E/a", "x", "400 Invalid path"},
		{"PUT" + files + "/DIR/%FF", "x", "400 Invalid path"},
	}, names...)
	c.expectForEver([][3]string{
		{"GET" + files + "?path=DIR", "", `200 {"files":[{"path":"a","is_dir":true}]}`},
		{"GET" + files + "?path=DIR/a/b/c.html", "", `200 {"files":[]}`},
		{"GET artifacts/list?run_id=RUN&path=a", "", `200 [{"path":"a/b","is_dir":true},{"path":"a/empty %?.txt","is_dir":false,"file_size":0}],"root_uri":"mlflow-artifacts:/DIR"`},
		{"GET" + files + "/DIR/a/b/c.html", "", "200 <script>"},
		{"GET" + files + "/DIR/a/empty%20%25%3F.txt", "", "200"},
		{"GET" + files + "/DIR/x/y/z", "", "404 does not exist"},
		{"GET /get-artifact?run_id=RUN&path=a/empty%20%25%3F.txt", "", "302 /DIR/a/empty%20%25%3F.txt"},
		{"GET /get-artifact?run_id=RUN&path=../x", "", "400 Invalid path"},
	}, names...)
	if h := c.send("GET"+files+"/"+names[1]+"/a/b/c.html", "").Header(); h.Get("Content-Disposition") != "attachment; filename=c.html" || h.Get("Content-Security-Policy") != "sandbox" {
		t.Errorf("a browser would show a client's page as the coordinator's: %v", h)
	}
}

func TestListArtifacts_ChangesWithContentOfTheSameSize(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	listWith := func(content string) string {
		c.expect("PUT"+files+"/notes/auc.txt", content, "200 {}")
		return c.send("GET"+files+"?path=notes", "").Body.String()
	}
	before := listWith("0.71")
	if after := listWith("0.74"); after == before {
		t.Errorf("the list is still %s, want another revision", after)
	}
}

func TestMultipartUpload_SurvivesLeaderChange(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	const mpu = "POST /api/2.0/mlflow-artifacts/mpu/"
	c.expect(mpu+"create/dir", `{"path": "/home/ann/big", "num_parts": "2"}`,
		`200 {"headers":{"Authorization":"Bearer x"},"part_number":2,"url":"http://example.com/api/2.0/mlflow-artifacts/parts"}`, "Authorization", "Bearer x")
	upload := func(number int, content string) string {
		return fmt.Sprintf(`{"part_number": %d, "etag": %q}`, number, c.send("PUT /api/2.0/mlflow-artifacts/parts", content).Header().Get("ETag"))
	}
	first, second := upload(1, strings.Repeat("a", artifact.PartSize)+"bc"), upload(2, "def")
	c.restart()
	complete := func(parts ...string) string {
		return `{"path": "C:\\data\\big", "parts": [` + strings.Join(parts, ",") + "]}"
	}
	c.expectAll([][3]string{
		{mpu + "create/dir", `{"path": "big", "num_parts": 0}`, "400 'num_parts'"},
		{mpu + "complete/dir", complete(second), "400 part 1 is missing"},
		{mpu + "complete/dir", complete(`{"part_number": 1, "etag": "x"}`), "400 its etag"},
		{mpu + "complete/dir", complete(`{"part_number": 1, "etag": "` + strings.Repeat("0", 64) + `-1"}`), "400 was not uploaded"},
		{mpu + "complete/dir", complete(second, first), "200 {}"},
		{mpu + "abort/dir", `{"path": "big"}`, "200 {}"},
	})
	if got := c.expect("GET"+files+"/dir/big", "", "206", "Range", fmt.Sprintf("bytes=%d-", artifact.PartSize-2)); got != "aabcdef" {
		t.Errorf("the file ends with %.20q", got)
	}
}

func TestUploadArtifact_UpdatesLastLoggedTimeOfRun(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	run := c.create("runs/create", "{}")
	c.clock.Store(7_000_000)
	c.expect("PUT"+files+"/0/"+run+"/artifacts/a", "x", "200")
	c.expect("GET runs/get?run_id="+run, "", `200 "last_logged_time":70000`)
}

func TestDownloadArtifact_NeverRunsInBrowser(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	run, model := c.create("runs/create", "{}"), c.create("logged-models", `{"experiment_id": "0", "name": "m"}`)
	c.expect("POST registered-models/create", `{"name": "m"}`, "200")
	c.expect("POST model-versions/create", `{"name": "m", "source": "models:/`+model+`"}`, "200")
	const content = "<script>alert(1)</script>"
	for _, name := range []string{"a.html", "a.svg", "a.xhtml", "a.xml", "a.js", "a.mjs", "bare", "%C3%A4%22.html"} {
		direct := files + "/0/" + run + "/artifacts/" + name
		c.expect("PUT"+direct, content, "200")
		c.expect("PUT"+files+"/0/models/"+model+"/artifacts/"+name, content, "200")
		ofModel := "/2.0/mlflow/logged-models/" + model + "/artifacts/files?artifact_file_path=" + name
		for _, route := range []string{
			direct[1:], "/get-artifact?run_id=" + run + "&path=" + name, "/model-versions/get-artifact?name=m&version=1&path=" + name,
			"/api" + ofModel, "/ajax-api" + ofModel,
		} {
			if redirect := c.send("GET "+route, "").Header().Get("Location"); redirect != "" {
				route = redirect
			}
			for _, ranges := range []string{"", "bytes=0-99", "bytes=0-1,3-4"} {
				w := c.send("GET "+route, "", "Range", ranges)
				if h := w.Header(); w.Body.String() != content || !isInert(h) {
					t.Errorf("GET %s, range %q: got %q with %v, want the file as a sandboxed attachment", route, ranges, w.Body, h)
				}
			}
		}
	}
}

// isInert reports whether a browser neither renders a response in the coordinator's origin nor accepts it as a script.
func isInert(h http.Header) bool {
	return strings.HasPrefix(h.Get("Content-Disposition"), "attachment;") && h.Get("Content-Security-Policy") == "sandbox" &&
		h.Get("X-Content-Type-Options") == "nosniff" && h.Get("Content-Type") != "" && !strings.Contains(h.Get("Content-Type"), "script")
}
