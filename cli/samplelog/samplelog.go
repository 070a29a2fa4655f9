// Package samplelog writes simulated event logs to files.
package samplelog

import (
	"bufio"
	"compress/gzip"
	"context"
	"io"
	"os"
	"strings"

	"cohort/dkt/simulate"
)

// SimulateFile writes a simulated event log to path. On error, it removes the incomplete file.
func SimulateFile(ctx context.Context, path string, config simulate.Config) (simulate.Stats, error) {
	return SimulateFileWith(ctx, path, config, simulate.WriteCSV)
}

// SimulateFileWith is like SimulateFile, but write chooses the log's format.
func SimulateFileWith(ctx context.Context, path string, config simulate.Config, write LogWriter) (stats simulate.Stats, err error) {
	f, err := os.Create(path)
	if err != nil {
		return stats, err
	}
	defer func() {
		if e := f.Close(); err == nil {
			err = e
		}
		if err != nil {
			os.Remove(path) //nolint:errcheck // the first error is returned
		}
	}()
	var w io.WriteCloser = bufferedFile{bufio.NewWriterSize(f, 1<<16)}
	if strings.HasSuffix(path, ".gz") {
		w = gzip.NewWriter(f)
	}
	stats, err = write(StoppableWriter{ctx, w}, config)
	if err == nil {
		err = w.Close()
	}
	return stats, err
}

// LogWriter writes a simulated log in one format.
type LogWriter func(io.Writer, simulate.Config) (simulate.Stats, error)

type bufferedFile struct{ *bufio.Writer }

func (b bufferedFile) Close() error { return b.Flush() }

// StoppableWriter is a writer that fails once its context is done.
type StoppableWriter struct {
	Ctx context.Context //nolint:containedctx // Write takes no context
	W   io.Writer
}

func (s StoppableWriter) Write(b []byte) (int, error) {
	if err := s.Ctx.Err(); err != nil {
		return 0, err
	}
	return s.W.Write(b)
}
