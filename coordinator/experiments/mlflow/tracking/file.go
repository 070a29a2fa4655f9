package tracking

import (
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"cohort/coordinator/experiments/mlflow/artifact"
)

// Scheme is the prefix of artifact locations that clients access through the tracking server.
const Scheme = "mlflow-artifacts:/"

// PathOf returns the path on this server for an artifact location. It returns false if the artifacts are stored
// elsewhere.
func PathOf(location string) (string, bool) {
	u, err := url.Parse(location)
	if err != nil {
		return "", false
	}
	rest := u.Path
	ours := u.Scheme+":/" == Scheme
	if u.Scheme == "http" || u.Scheme == "https" {
		_, rest, ours = strings.Cut(u.Path, "/api/2.0/mlflow-artifacts/artifacts/")
	}
	return path.Clean("/" + rest)[1:], ours
}

// File is an artifact. Its path is clean, and has no slash at either end.
type File struct {
	Path  string          `json:"path"`
	Parts []artifact.Part `json:"parts,omitempty"`
}

func (f *File) key() string { return "file/" + f.Path }

func (f *File) addTo(s *Store) {
	for at, entry := f.Path, f; at != ""; entry = nil {
		dir, name := splitPath(at)
		if s.dirs[dir] == nil {
			s.dirs[dir] = map[string]*File{}
		}
		s.dirs[dir][name] = entry
		at = dir
	}
}

// Encode implements journal.Record.
func (f *File) Encode() ([]byte, []string, error) { return encodeRecord(f, f.blobs()...) }

func (f *File) blobs() (hashes []string) {
	for _, p := range f.Parts {
		hashes = append(hashes, p.Hash)
	}
	return hashes
}

func splitPath(at string) (dir, name string) {
	dir, name = path.Split(at)
	return strings.TrimSuffix(dir, "/"), name
}

// isIn reports whether a path equals folder or is inside it. An empty folder matches only the empty path.
func isIn(at, dir string) bool {
	rest, ok := strings.CutPrefix(at, dir)
	return ok && (rest == "" || rest[0] == '/')
}

func isInAny(at string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return isIn(at, dir) })
}

// File returns the file at a path, or nil.
func (s *Store) File(at string) *File {
	dir, name := splitPath(at)
	return s.dirs[dir][name]
}

// Dir returns the entries of a directory by name. A nil value marks a subdirectory.
func (s *Store) Dir(at string) map[string]*File { return maps.Clone(s.dirs[at]) }

// FilesIn returns the file at a path, or all files below a directory, in unspecified order.
func (s *Store) FilesIn(at string) (all []*File) {
	if f := s.File(at); f != nil {
		return []*File{f}
	}
	for name := range s.dirs[at] {
		all = append(all, s.FilesIn(path.Join(at, name))...)
	}
	return all
}

// checkFile returns an error if a file cannot be stored at its path.
func (t *tx) checkFile(f *File) error {
	if err := t.checkNotErased(strings.Split(f.Path, "/")...); err != nil {
		return err
	}
	if f.Path == "" || len(t.dirs[f.Path]) > 0 {
		return refuseInvalid("%q is a directory and cannot be used as a file", f.Path)
	}
	for dir, _ := splitPath(f.Path); dir != ""; dir, _ = splitPath(dir) {
		if t.File(dir) != nil {
			return refuseInvalid("%q is a file and cannot be used as a directory", dir)
		}
	}
	return nil
}

func (t *tx) putFile(f *File) error {
	if err := t.checkFile(f); err != nil {
		return err
	}
	t.put(f)
	for name := range strings.SplitSeq(f.Path, "/") {
		if r := t.runs[name]; r != nil { // an upload to a run's directory updates the run's last activity time
			updated := *r
			updated.Logged = t.now
			t.put(&updated)
		}
	}
	return nil
}

// deleteFiles deletes the file at a path, or all files below a directory, except for files under the paths in keep.
// Directories that become empty are removed.
func (t *tx) deleteFiles(at string, keep []string) {
	for _, f := range t.FilesIn(at) {
		if isInAny(f.Path, keep) {
			continue
		}
		t.changes.Delete(f.key())
		for gone := f.Path; gone != "" && len(t.dirs[gone]) == 0; {
			dir, name := splitPath(gone)
			delete(t.dirs, gone)
			delete(t.dirs[dir], name)
			gone = dir
		}
	}
}
