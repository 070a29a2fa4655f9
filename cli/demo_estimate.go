package cli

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
	"time"

	"cohort/bench"
	"cohort/coordinator/jobfile"
	"cohort/dkt/simulate"
	"cohort/kernels/cpu"
)

// What the estimate of the demo's time assumes. The figures are fitted to runs on two cores.
const (
	speedProbe    = 400 * time.Millisecond // for which this machine's speed of training is measured
	probeItems    = 1000
	startSeconds  = 2.0  // to start the cluster, and between the stages
	rowSeconds    = 8e-6 // of all stages that do not train, for a row of the log
	trainingShare = 0.6  // of the answers; the others validate and test
	foldShare     = 0.5  // of the training's answers that a fold trains on
	patiences     = 3    // after which a training that stops early has ended
	usualEpochs   = 9    // of a training that chooses its own length: on most logs it ends after the second cycle
)

// sayEstimate says about how long the demo will take. It says nothing where the log can't be read or the kernels can't
// run: the job reports that.
func (p *program) sayEstimate(ctx context.Context, s jobfile.Spec, simulated bool) {
	if p.quiet {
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
	p.talk("reading the log, training and deploying the model will take about %s on this machine", roughDuration(estimateSeconds(s, rows, speed)))
}

// measureSpeed returns how many answers a second this machine trains the job's model on.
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

// estimateSeconds returns how long a pipeline takes for a log of so many rows, at a speed in answers a second.
func estimateSeconds(s jobfile.Spec, rows, speed float64) float64 {
	epochs := s.Train.Epochs
	if s.Train.Patience > 0 {
		epochs = min(epochs, patiences*s.Train.Patience)
	}
	final := epochs
	if s.DefaultEpochs && s.Train.Length != jobfile.LengthFixed {
		final = usualEpochs // the folds repeat only the cycles that helped, which is usually the first
	}
	passes := float64(final) + float64(epochs)*foldShare*float64(s.CrossValidate.Folds) + float64(s.Tune.Trials*s.Tune.Epochs)
	return startSeconds + rows*(rowSeconds+passes*trainingShare/speed)
}

// roughDuration formats a time no more exactly than an estimate knows it.
func roughDuration(seconds float64) string {
	switch {
	case seconds < 90:
		return plural(5*max(1, int(math.Round(seconds/5))), "second")
	case seconds < 90*60:
		return plural(int(math.Round(seconds/60)), "minute")
	default:
		return plural(int(math.Round(seconds/3600)), "hour")
	}
}

const (
	sampleBytes = 256 << 10 // of a file, in which lines are counted
	mostFiles   = 20_000    // of a folder that are looked at
	packedRow   = 8         // bytes of a row in formats whose lines can't be counted, such as Parquet
)

// estimateRows returns about how many rows a log has, by the lines in the beginning of its first file.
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
		if size += info.Size(); first == "" && size > 0 {
			first = file
		}
		if files++; files == mostFiles {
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

// bytesPerRow returns about how many bytes of a file a row takes.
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
		text, _ = io.ReadAll(unpacked) // the sample ends in the middle of the stream
	}
	lines := bytes.Count(text, []byte("\n"))
	if lines == 0 || bytes.IndexByte(text, 0) >= 0 {
		return packedRow, nil
	}
	return float64(len(sample)) / float64(lines), nil
}
