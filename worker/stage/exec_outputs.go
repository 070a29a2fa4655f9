package stage

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/dirzip"
	"cohort/dataplane/table/pack"
	"cohort/worker/task"
)

var (
	errMissingOutput = errors.New("the command exited with status 0 but did not create this output file")
	errSpecialOutput = errors.New("the command's output is not a regular file or a directory")
	errOutsideLink   = errors.New("a link that points outside the command's directory")
	errNoRoom        = errors.New("the worker has no room for a second copy of the directory")
)

// outputStore stores the outputs of a command that has ended.
type outputStore struct {
	work *workDir
	env  task.Env
	// notes receives the names of omitted files. A script may name files after students, so these names must not appear in errors
	// or in the worker's log.
	notes io.Writer
}

// storeAll stores the outputs as blobs, and returns their content hashes by name. It stores as much as it can, and returns the
// first error. That error is a *CommandError if the command has caused it, or if an output directory is too large to pack.
func (o *outputStore) storeAll(ctx context.Context, names []string) (hashes map[string]string, first error) {
	hashes = map[string]string{}
	for k, name := range names {
		o.env.Progress(wire.Progress{Message: "storing " + name, Done: int64(k), Total: int64(len(names))})
		if err := checkFile(name); err != nil {
			return nil, err
		}
		hash, err := o.store(ctx, name)
		if hash != "" {
			hashes[name] = hash
		}
		if err == nil {
			continue
		}
		first = cmp.Or(first, fmt.Errorf("output %s: %w", name, err))
		_, isCommands := errors.AsType[*CommandError](err)
		if !isCommands || errors.Is(err, errNoRoom) { // the task's error may be the command's failure instead
			o.env.Logger.Warn("could not store an output", "output", name, "error", err)
		}
	}
	return hashes, first
}

// store returns both a hash and an error if it has stored only a part of a directory.
func (o *outputStore) store(ctx context.Context, name string) (hash string, err error) {
	// Without O_NONBLOCK, opening a named pipe would wait for a writer.
	f, err := o.work.root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return "", explainOutputError(err)
	}
	defer f.Close() //nolint:errcheck // read only
	info, err := f.Stat()
	switch {
	case err != nil:
		return "", err
	case info.IsDir():
		return o.storeDirectory(ctx, name)
	case !info.Mode().IsRegular():
		return "", &CommandError{errSpecialOutput}
	}
	return o.put(ctx, f)
}

// put stores a blob. The hash is empty after an error.
func (o *outputStore) put(ctx context.Context, content io.Reader) (hash string, err error) {
	hash, _, err = o.env.Blobs.Put(ctx, content)
	if err != nil {
		return "", err
	}
	return hash, nil
}

func (o *outputStore) storeDirectory(ctx context.Context, name string) (hash string, err error) {
	entries, outsideLinks, err := o.listDirectory(name)
	if err != nil {
		return "", withoutPath(err)
	}
	// The archive is a file in the work directory, because the blob store would copy a stream to the small system directory.
	archive, err := os.CreateTemp(o.work.dir, ".output-")
	if err != nil {
		return "", explainPackError(err)
	}
	defer os.Remove(archive.Name()) //nolint:errcheck // the whole directory is removed later
	defer archive.Close()           //nolint:errcheck // the content has been read back
	err = pack.WriteArchive(archive, func(w *zip.Writer) error {
		return cmp.Or(dirzip.MarkOutput(w), dirzip.Write(ctx, w, filepath.Join(o.work.dir, name), entries))
	})
	if err != nil {
		return "", explainPackError(err)
	}
	if _, err := archive.Seek(0, io.SeekStart); err != nil {
		return "", err
	}
	hash, err = o.put(ctx, archive)
	if err == nil && outsideLinks > 0 {
		err = &CommandError{fmt.Errorf("the directory contains %w%s", errOutsideLink, privacy.LogHint)}
	}
	return hash, err
}

// listDirectory returns the entries of an output directory. It omits broken links and loops, which have no data of their own.
// It also omits the links that leave the work directory, and counts them.
func (o *outputStore) listDirectory(name string) (entries []dirzip.Entry, outsideLinks int, err error) {
	top, err := filepath.EvalSymlinks(o.work.dir)
	if err != nil {
		return nil, 0, err
	}
	entries, err = dirzip.List(filepath.Join(top, name), func(child string, problem error) (bool, error) {
		if problem == nil && !dirzip.LeadsInto(top, filepath.Join(top, name, child)) {
			problem = errOutsideLink
			outsideLinks++
		}
		if problem == nil {
			return true, nil
		}
		if !errors.Is(problem, errOutsideLink) && !errors.Is(problem, dirzip.ErrBrokenLink) && !errors.Is(problem, dirzip.ErrLoop) {
			return false, problem
		}
		_, err := fmt.Fprintf(o.notes, "cohort: %s is not stored: %v\n", path.Join(name, child), problem)
		return false, err
	})
	return entries, outsideLinks, err
}

// explainPackError returns the error of an archive that could not be written. A lack of room counts as the command's failure, because
// another attempt would repeat the command's work, only to write the same directory.
func explainPackError(err error) error {
	err = withoutPath(err)
	if task.IsOutOfSpace(err) || errors.Is(err, syscall.EFBIG) {
		return &CommandError{fmt.Errorf("%w (%w): free disk space, or list its files as separate outputs", errNoRoom, err)}
	}
	return err
}

// withoutPath removes the name of a file from an error; see outputStore.notes.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("pack the directory: %w", e.Err)
	}
	return err
}

// explainOutputError returns an error that says in plain words why an output can't be read.
func explainOutputError(err error) error {
	e, ok := errors.AsType[*fs.PathError](err)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return &CommandError{errMissingOutput}
	case ok && strings.Contains(e.Err.Error(), "escapes"):
		return &CommandError{fmt.Errorf("the output is %w", errOutsideLink)}
	case errors.Is(err, syscall.ENXIO):
		return &CommandError{errSpecialOutput}
	}
	return err
}
