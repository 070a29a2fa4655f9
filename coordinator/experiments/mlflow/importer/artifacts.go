package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync/atomic"

	"cohort/coordinator/experiments/mlflow/tracking"
)

// maxDepth limits directory nesting, so that listing terminates on a symbolic link cycle.
const maxDepth = 64

// artifactRoot is the artifact location of a run, a logged model or a version on the source server. If the location is
// not an mlflow-artifacts: URI, the files are read through endpoints that take the ID of the run or logged model.
type artifactRoot struct {
	location          string
	owner             fields
	list, listField   string // the endpoint that lists a directory, and the name of its path parameter
	fetch, fetchField string // the endpoint that downloads a file, and the name of its path parameter
}

func runRoot(id, location string) artifactRoot {
	return artifactRoot{location, fields{"run_id": id}, trackingAPI + "artifacts/list", "path", "/get-artifact", "path"}
}

func modelRoot(id, location string) artifactRoot {
	calls := "logged-models/" + url.PathEscape(id) + "/artifacts/"
	return artifactRoot{location, fields{}, trackingAPI + calls + "directories", "artifact_directory_path", "/ajax-api/2.0/mlflow/" + calls + "files", "artifact_file_path"}
}

// isProxiedLocation reports whether a location is an mlflow-artifacts: URI without a host. Such a URI refers to the
// tracking server that returned it.
func isProxiedLocation(location string) bool {
	u, err := url.Parse(location)
	return err == nil && u.Scheme+":/" == tracking.Scheme && u.Host == ""
}

func (f artifactRoot) isProxied() bool { return isProxiedLocation(f.location) }

func (f artifactRoot) withPath(field, at string) fields {
	all := maps.Clone(f.owner)
	if at != "" {
		all[field] = at
	}
	return all
}

// listCall returns the request that lists a directory.
func (f artifactRoot) listCall(dir string) (string, fields) {
	if root, _ := tracking.PathOf(f.location); f.isProxied() {
		return artifactsAPI, fields{"path": path.Join(root, dir)}
	}
	return f.list, f.withPath(f.listField, dir)
}

// fetchCall returns the path and query that download a file.
func (f artifactRoot) fetchCall(at string) string {
	if root, _ := tracking.PathOf(f.location); f.isProxied() {
		return artifactCall(path.Join(root, at))
	}
	return f.fetch + f.withPath(f.fetchField, at).query()
}

func artifactCall(at string) string { return (&url.URL{Path: artifactsAPI + "/" + at}).EscapedPath() }

// file is an entry of a directory.
type file struct {
	Path  string  `json:"path"`
	IsDir bool    `json:"is_dir"`
	Size  integer `json:"file_size"`
}

// listFiles returns the files below a directory, with paths relative to the root. After an error, it returns the
// files that it could list.
func (im *Importer) listFiles(ctx context.Context, f artifactRoot, dir string) (files []file, err error) {
	if strings.Count(dir, "/") >= maxDepth {
		return nil, fmt.Errorf("%.200q is nested more than %d directories deep", dir, maxDepth)
	}
	call, query := f.listCall(dir)
	entries, err := readAll[file](ctx, im, http.MethodGet, call, "files", query)
	for _, e := range entries {
		name := path.Base(e.Path)
		e.Path = path.Join(dir, name)
		switch {
		case name == "." || name == ".." || name == "/":
			err = cmp.Or(err, fmt.Errorf("the directory %q has an entry with the invalid name %q", dir, name))
		case e.IsDir:
			below, failed := im.listFiles(ctx, f, e.Path)
			files = append(files, below...)
			err = cmp.Or(err, failed)
		default:
			files = append(files, e)
		}
	}
	return files, err
}

// copyFile streams a file from the source server to a path below root in the cluster. It skips the file if its
// fingerprint matches the entry in stamps, which an earlier import stored.
func (im *Importer) copyFile(ctx context.Context, o owner, f file, root string, stamps map[string]string) (tracking.Verdict, error) {
	to := path.Join(root, f.Path)
	stamp := ""
	if o.ended != "" {
		stamp = tracking.Digest(o.ended, f.Size)
		if stamps[tracking.FilePart(to)] == stamp {
			return tracking.Unchanged, nil
		}
	}
	call := artifactCall(to) + fields{"import_owner": o.key, "import_stamp": stamp, "import_overwrite": im.Overwrite}.query()
	var result tracking.Imported
	err := im.retry(ctx, func() error {
		var failure atomic.Pointer[error] // the source's error, kept here because CallMLflow would report it as an error of the cluster
		err := im.Cluster.CallMLflow(ctx, http.MethodPut, call, func() (io.Reader, error) {
			if failed := failure.Load(); failed != nil {
				return nil, *failed
			}
			body, err := im.Source.open(ctx, o.root.fetchCall(f.Path), nil)
			if err != nil {
				failure.Store(&err)
				return nil, err
			}
			return &download{body: body, im: im, missing: int64(f.Size), failure: &failure}, nil
		}, &result)
		if failed := failure.Load(); failed != nil && err != nil {
			return *failed
		}
		return err
	})
	return result.Verdict, err
}

// download reads a file from the source server. It fails if the file is shorter than its listed size, which aborts the
// upload to the cluster.
type download struct {
	body    io.ReadCloser
	im      *Importer
	missing int64
	failure *atomic.Pointer[error]
	closed  atomic.Bool // set when the upload closes the body; later read errors are not the source's fault
}

func (d *download) Read(p []byte) (int, error) {
	n, err := d.body.Read(p)
	d.im.bytes.Add(int64(n))
	d.missing -= int64(n)
	if errors.Is(err, io.EOF) && d.missing > 0 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil && !errors.Is(err, io.EOF) && !d.closed.Load() {
		err = d.im.Source.errorf(statusBrokenBody, "download: %v", err)
		d.failure.Store(&err)
	}
	return n, err
}

func (d *download) Close() error {
	d.closed.Store(true)
	return d.body.Close()
}

// relocation says where the files of a source location are in cohort, or why they were not copied.
type relocation struct {
	location string
	err      error
	purged   bool // the run or logged model was purged from cohort; only files that registered versions need remain
}

func (im *Importer) setRelocation(from string, p relocation) {
	im.locked(func() { im.relocations[strings.TrimRight(from, "/")] = p })
}

// relocate translates an artifact location on the source server to its location in cohort. known is false if the
// location is not inside the artifact directory of a run or logged model that this import has seen.
func (im *Importer) relocate(address string) (moved relocation, known bool) {
	im.mu.Lock()
	defer im.mu.Unlock()
	for end := len(address); end > 0; end = strings.LastIndex(address[:end], "/") {
		if p, ok := im.relocations[address[:end]]; ok {
			return relocation{p.location + address[end:], p.err, p.purged}, true
		}
	}
	return relocation{location: address}, false
}
