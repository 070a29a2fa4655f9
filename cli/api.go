package cli

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/user"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/support/bytesize"
)

// client connects to the cluster that --addr names.
func (p *program) client(c *cli.Context) (*client.Client, error) {
	addr := c.String("addr")
	if addr == defaultAddr {
		addr = hostAndPort(addr) // drop the scheme: the token determines whether the cluster uses TLS
	}
	addrs, err := splitAddresses(addr)
	if err != nil {
		return nil, err
	}
	token, err := p.token(c)
	if err != nil {
		return nil, err
	}
	return p.connectAs(token, addrs...), nil
}

// connect returns a client without a token. Main closes the client.
func (p *program) connect(addrs ...string) *client.Client { return p.connectAs("", addrs...) }

// connectAs returns a client that authenticates with the token. Main closes the client.
func (p *program) connectAs(token string, addrs ...string) *client.Client {
	c := client.New(addrs, client.Options{Actor: p.actor(), Token: token, OnTooOld: p.warnTooOld, OnSilent: func(addr string) {
		if _, said := p.unresponsive.LoadOrStore(addr, true); !said {
			p.inform("%s accepts connections but does not respond", addr)
		}
	}})
	p.clients = append(p.clients, c)
	return c
}

// warnTooOld says once that the cluster is newer than this binary, which may therefore omit or misread its data.
func (p *program) warnTooOld(reason error) {
	p.tooOld.Do(func() { p.inform("warning: %v", reason) })
}

// actor returns the user name that the cluster records with each write.
func (p *program) actor() string {
	if name := p.env["USER"]; name != "" {
		return name
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return "unknown"
}

// A store is the destination of uploaded files. With a nil store, files are hashed but not uploaded.
type store interface {
	Has(ctx context.Context, hash string) (bool, error)
	PutHashed(ctx context.Context, hash string, size int64, r io.ReadSeeker) error
}

// upload stores a local file or directory under its hash, unless the cluster already has it. If pack is true, path is
// an event log, and upload stores the zip archive that packDir makes of it.
func (p *program) upload(ctx context.Context, to store, path string, pack bool) (hash string, err error) {
	f, err := openClientFile(ctx, path, pack)
	if err != nil {
		return "", err
	}
	defer f.Close() //nolint:errcheck // read only
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a file", path)
	}
	hash, size, err := hashContent(ctx, f)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", path, err)
	}
	if to == nil {
		return hash, nil
	}
	if has, err := to.Has(ctx, hash); err != nil || has {
		return hash, err
	}
	p.inform("uploading %s (%s)", filepath.Base(path), bytesize.Format(size))
	if err := to.PutHashed(ctx, hash, size, f); err != nil {
		if latest, _, readErr := hashContent(ctx, f); readErr == nil && latest != hash {
			err = errFileChanged
		}
		return "", fmt.Errorf("upload %s: %w", path, err)
	}
	return hash, nil
}

var errFileChanged = errors.New("the file changed while it was read")

// hashContent returns the hash and the size of a file's whole content.
func hashContent(ctx context.Context, f *os.File) (hash string, size int64, err error) {
	sum := sha256.New()
	size, err = io.Copy(sum, stoppableReader{ctx, io.NewSectionReader(f, 0, math.MaxInt64)})
	return hex.EncodeToString(sum.Sum(nil)), size, err
}

// openClientFile opens a local file for upload. For a directory, it returns a zip archive of all files that are not
// hidden. If pack is true, path is an event log, and the result is the zip archive that packDir makes of it.
func openClientFile(ctx context.Context, path string, pack bool) (*os.File, error) {
	switch {
	case pack:
		return packDir(ctx, path)
	case isDirectory(path):
		return packAll(ctx, path)
	}
	return os.Open(path)
}

// stoppableReader is a reader that fails once its context is done.
type stoppableReader struct {
	ctx context.Context //nolint:containedctx // Read takes no context
	r   io.Reader
}

func (s stoppableReader) Read(b []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
	return s.r.Read(b)
}

// resolve uploads the files that spec refers to, and replaces their paths with their hashes. A relative path is
// resolved against dir, the job file's directory, and then against the working directory.
func (p *program) resolve(ctx context.Context, to store, spec *jobfile.Spec, dir string) error {
	return resolveFiles(ctx, spec, dir, func(path string, pack bool) (string, error) { return p.upload(ctx, to, path, pack) })
}

// resolveFiles is like resolve, but calls hashOf to get each file's hash. See upload for the meaning of pack.
func resolveFiles(ctx context.Context, spec *jobfile.Spec, dir string, hashOf func(path string, pack bool) (string, error)) error {
	if err := spec.DeclaredSize().Check(); err != nil {
		return err
	}
	for _, f := range clientFiles(spec) {
		path, err := locateFile(dir, *f.path, f.key, f.searchDir)
		if err != nil {
			return err
		}
		name := filepath.Base(path)
		pack := f.key == "data.events" && isNamedAfterStudent(ctx, path, spec.Data)
		if pack {
			name = neutralName
		}
		hash, err := hashOf(path, pack || (f.key == "data.events" && isDirectory(path)))
		if err != nil {
			return err
		}
		*f.name = name
		*f.path = "sha256:" + hash
	}
	return nil
}

// A clientFile is a job file field that refers to a file on the client's machine.
type clientFile struct {
	key        string
	path, name *string
	searchDir  string // additional directory to search; see locateFile
}

func clientFiles(spec *jobfile.Spec) []clientFile {
	files := execFiles(spec)
	if spec.Kind == "graph" {
		return files
	}
	if spec.Data.Events != "" && !jobfile.Stored(spec.Data.Events) {
		files = append(files, clientFile{key: "data.events", path: &spec.Data.Events, name: &spec.Data.EventsName})
	}
	if spec.Data.Lookup.File != "" && !jobfile.Stored(spec.Data.Lookup.File) {
		files = append(files, clientFile{
			key: "data.lookup.file", path: &spec.Data.Lookup.File, name: &spec.Data.Lookup.FileName, searchDir: filepath.Dir(spec.Data.Events),
		})
	}
	if spec.Split.File != "" && !jobfile.Stored(spec.Split.File) {
		files = append(files, clientFile{key: "split.file", path: &spec.Split.File, name: &spec.Split.FileName})
	}
	return files
}

// locateFile returns the path of a file that a job file refers to. It tries these directories in order: the job file's
// directory (dir), the extra directory (searchDir) relative to dir, the extra directory relative to the working
// directory, and the working directory. key is the job file key to name in the error.
func locateFile(dir, path, key, searchDir string) (string, error) {
	tries := []string{path}
	if !filepath.IsAbs(path) {
		tries = []string{filepath.Join(dir, path), filepath.Join(dir, searchDir, path), filepath.Join(searchDir, path), path}
	}
	var first error
	for _, t := range tries {
		_, err := os.Stat(t)
		if err == nil {
			return t, nil
		}
		if first == nil {
			first = err
		}
	}
	return "", fmt.Errorf("%s: %w", key, first)
}
