package cli

import (
	"bufio"
	"compress/gzip"
	"context"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/dkt/simulate"
)

func (p *program) dataSimulateCommand() *cli.Command {
	d := simulate.DefaultConfig()
	flags := []cli.Flag{
		&cli.IntFlag{Name: "students", Value: d.Students, Usage: "simulate `N` students"},
		&cli.IntFlag{Name: "skills", Value: d.Skills, Usage: "simulate `N` skills"},
		&cli.IntFlag{Name: "answers", Value: d.Answers, Usage: "simulate an average of `N` answers per student"},
		&cli.UintFlag{Name: "seed", Value: uint(d.Seed), Usage: "random `SEED`; the same seed produces the same file"},
	}
	c := p.command("simulate", "[FILE]", "generate an event log of simulated students", flags, p.dataSimulate)
	c.Description = `If FILE is omitted or is "-", the CSV is written to standard output. If FILE ends in .gz, it is
compressed.`
	return c
}

func (p *program) dataSimulate(c *cli.Context) error {
	config := simulate.Config{
		Students: c.Int("students"), Skills: c.Int("skills"), Answers: c.Int("answers"), Seed: uint32(c.Uint("seed")),
	}
	if err := config.Validate(); err != nil {
		return usagef("%s", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	path := c.Args().First()
	if path == "" || path == "-" {
		_, err := simulate.WriteCSV(stoppableWriter{c.Context, p.out}, config)
		return err
	}
	stats, err := simulateFile(c.Context, path, config)
	if err != nil {
		return err
	}
	p.inform("%s: %s answers of %s learners on %s skills", path, groupDigits(stats.Answers), groupDigits(stats.Students), groupDigits(stats.Skills))
	if p.format == "json" {
		return p.printJSON(stats)
	}
	return nil
}

// simulateFile writes a simulated event log to path. On error, it removes the incomplete file.
func simulateFile(ctx context.Context, path string, config simulate.Config) (simulate.Stats, error) {
	return simulateFileWith(ctx, path, config, simulate.WriteCSV)
}

// simulateFileWith is like simulateFile, but write chooses the log's format.
func simulateFileWith(ctx context.Context, path string, config simulate.Config, write logWriter) (stats simulate.Stats, err error) {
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
	stats, err = write(stoppableWriter{ctx, w}, config)
	if err == nil {
		err = w.Close()
	}
	return stats, err
}

// logWriter writes a simulated log in one format.
type logWriter func(io.Writer, simulate.Config) (simulate.Stats, error)

type bufferedFile struct{ *bufio.Writer }

func (b bufferedFile) Close() error { return b.Flush() }

// stoppableWriter is a writer that fails once its context is done.
type stoppableWriter struct {
	ctx context.Context //nolint:containedctx // Write takes no context
	w   io.Writer
}

func (s stoppableWriter) Write(b []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
	return s.w.Write(b)
}
