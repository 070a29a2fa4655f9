package demo

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"cohort/bench"
	"cohort/cli/humanize"
	"cohort/coordinator/jobfile"
	"cohort/dkt/simulate"
	"cohort/kernels/cpu"
)

// Parameters of the demo's run time estimate, fitted to runs on two cores.
const (
	speedProbe    = 400 * time.Millisecond // duration of the training speed test
	probeItems    = 1000
	startSeconds  = 2.0  // cluster startup, plus the gaps between stages
	rowSeconds    = 8e-6 // time per log row, summed over all stages that do not train
	trainingShare = 0.6  // fraction of the answers used for training rather than validation and testing
	foldShare     = 0.5  // fraction of the training answers that one fold trains on
	patiences     = 3    // a run with early stopping is expected to last this many times train.patience epochs
	usualEpochs   = 9    // expected epochs if the job chooses its own training length; usually two learning rate cycles
)

// printEstimate prints about how long the demo will take. It prints nothing if the log cannot be read or the kernels
// cannot run, because the job reports those errors.
func (p *program) printEstimate(ctx context.Context, s jobfile.Spec, simulated bool) {
	if p.Quiet {
		return
	}
	learners := simulate.DefaultConfig()
	rows := float64(learners.Students * learners.Answers)
	var err error
	if !simulated {
		if rows, err = estimateRows(ctx, s.Data.Events); err != nil {
			return
		}
	}
	speed, err := measureSpeed(ctx, s)
	if err != nil {
		return
	}
	p.Inform("reading the log, training and deploying the model will take about %s on this machine",
		roughDuration(estimateSeconds(s, rows, speed)))
}

// measureSpeed returns this machine's training speed for the job's model, in answers per second.
func measureSpeed(ctx context.Context, s jobfile.Spec) (float64, error) {
	load := bench.Ragged(s.Model.Hidden)
	load.Shape.Layers = s.Model.Layers
	if s.Model.Kind == jobfile.ReKT {
		load = load.ReKT(probeItems)
	}
	var path cpu.Path
	if s.Train.Kernels != "auto" {
		path = cpu.Path(s.Train.Kernels)
	}
	return bench.TrainingSpeed(ctx, load, runtime.GOMAXPROCS(0), path, speedProbe)
}

// estimateSeconds estimates a pipeline's run time from the number of log rows and the speed in answers per second.
func estimateSeconds(s jobfile.Spec, rows, speed float64) float64 {
	if s.Model.Describe().SizedDefaults {
		s.Train = s.WithCurrentRules().Train.ForLogSize(int64(rows*trainingShare), 0) // the estimate needs only the patience
	}
	epochs := s.Train.Epochs
	if s.Train.Patience > 0 {
		epochs = min(epochs, patiences*s.Train.Patience)
	}
	final := epochs
	if s.DefaultEpochs && s.Train.Length != jobfile.LengthFixed {
		final = usualEpochs // only the final model trains this long; cross-validation folds usually repeat just the first learning rate cycle
	}
	passes := float64(final) + float64(epochs)*foldShare*float64(s.CrossValidate.Folds) + float64(s.Tune.Trials*s.Tune.Epochs)
	return startSeconds + rows*(rowSeconds+passes*trainingShare/speed)
}

// roughDuration formats an estimated duration, rounded to 5 seconds, minutes or hours.
func roughDuration(seconds float64) string {
	switch {
	case seconds < 90:
		return humanize.Plural(5*max(1, int(math.Round(seconds/5))), "second")
	case seconds < 90*60:
		return humanize.Plural(int(math.Round(seconds/60)), "minute")
	default:
		return humanize.Plural(int(math.Round(seconds/3600)), "hour")
	}
}

const (
	sampleBytes = 256 << 10 // size of the file prefix in which lines are counted
	maxFiles    = 20_000    // maximum number of files to examine in a directory
	packedRow   = 8         // assumed bytes per row in formats without lines, such as Parquet
)

// estimateRows estimates the number of rows in a log from its total size and the line length at the start of its first
// file.
func estimateRows(ctx context.Context, path string) (float64, error) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return 0, err
	}
	var size int64
	var files int
	first := ""
	err = eachFile(path, func(file string) error {
		info, err := os.Stat(file)
		if err != nil {
			return err
		}
		size += info.Size()
		if first == "" && size > 0 {
			first = file
		}
		files++
		if files == maxFiles {
			return fs.SkipAll
		}
		return ctx.Err()
	})
	if err != nil {
		return 0, err
	}
	perRow, err := bytesPerRow(first)
	return float64(size) / perRow, err
}

// bytesPerRow estimates the average size of a row in a file.
func bytesPerRow(path string) (float64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close() //nolint:errcheck // read only
	sample, err := io.ReadAll(io.LimitReader(f, sampleBytes))
	if err != nil {
		return 0, err
	}
	text := sample
	if unpacked, err := gzip.NewReader(bytes.NewReader(sample)); err == nil {
		text, _ = io.ReadAll(unpacked) // an error is expected, because the sample ends mid-stream
	}
	lines := bytes.Count(text, []byte("\n"))
	if lines == 0 || bytes.IndexByte(text, 0) >= 0 {
		return packedRow, nil
	}
	return float64(len(sample)) / float64(lines), nil
}

// eachFile calls visit for each regular file below a directory, in lexical order. It skips names that begin with a dot.
func eachFile(dir string, visit func(path string) error) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		hidden := path != dir && strings.HasPrefix(d.Name(), ".")
		switch {
		case err != nil:
			return err
		case hidden && d.IsDir():
			return fs.SkipDir
		case hidden || !d.Type().IsRegular():
			return nil
		}
		return visit(path)
	})
}
