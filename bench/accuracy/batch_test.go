//go:build accuracy

package accuracy

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table/logtest"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/dkt/simulate"
	"cohort/kernels/rekt"
	"cohort/worker/task"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

var (
	skillsFlag   = flag.Int("skills", simulate.DefaultConfig().Skills, "simulate so many skills, with 40 items each")
	studentsFlag = flag.Int("students", 170_000, "simulate so many students, with about 59 answers each")
	logFlag      = flag.String("log", "", "use this ASSISTments `file` of COHORT_TEST_DATA instead of simulated students")
	seedsFlag    = flag.String("seeds", "1,2,3,4,5", "values of train.seed")
	batchesFlag  = flag.String("batches", "auto,large", "values of train.batch_scaling, train.batch or both, each with an optional train.lr, as in large+64@0.02")
	epochsFlag   = flag.Int("epochs", 0, "train.epochs; 0 selects the default")
	lengthFlag   = flag.String("length", "", "train.length; empty selects the default")
)

// BenchmarkBatch compares the test AUC of rekt at several batch sizes. It runs only the train stage, in this process,
// so the AUC does not include per-question corrections. It fails if the mean AUC of a batch size is more than tolerance
// below that of the first batch size.
func BenchmarkBatch(b *testing.B) {
	students, blobs := loadStudents(b)
	seeds, first := strings.Split(*seedsFlag, ","), 0.0
	for k, batch := range strings.Split(*batchesFlag, ",") {
		mean := 0.0
		for _, seed := range seeds {
			mean += trainInProcess(b, students, blobs, batchSettings(b, batch, seed)).AUC / float64(len(seeds))
		}
		if k == 0 {
			first = mean
		}
		fmt.Fprintf(os.Stdout, "-batches %s: mean test AUC %.5f (%+.5f)\n", batch, mean, mean-first)
		if mean < first-tolerance {
			b.Errorf("-batches %s: got a mean test AUC of %.4f, want at least %.4f", batch, mean, first-tolerance)
		}
	}
}

// batchSettings returns the training settings of a new rekt job. batch is one value of -batches.
func batchSettings(b *testing.B, batch, seed string) wire.TrainSettings {
	b.Helper()
	size, rate, hasRate := strings.Cut(batch, "@")
	keys := "seed: " + seed
	for word := range strings.SplitSeq(size, "+") {
		if _, err := strconv.Atoi(word); err != nil {
			keys += ", batch_scaling: " + word
		} else {
			keys += ", batch: " + word
		}
	}
	if hasRate {
		keys += ", lr: " + rate
	}
	if *epochsFlag > 0 {
		keys += ", epochs: " + strconv.Itoa(*epochsFlag)
	}
	if *lengthFlag != "" {
		keys += ", length: " + *lengthFlag
	}
	spec, err := jobfile.ParseSpec("flags", fmt.Appendf(nil, "name: batch\ndata: {events: log.csv}\nmodel: {kind: rekt}\ntrain: {%s}\n", keys))
	if err != nil {
		b.Fatal(err)
	}
	spec = spec.WithCurrentRules()
	split := wire.Split{Test: spec.Split.Test, Valid: spec.Split.Valid, Seed: spec.Split.Seed}
	return wire.TrainSettings{Window: spec.Data.Window, Split: split, Model: spec.Model, Train: spec.Train}
}

// trainInProcess runs a train stage, and prints and returns the metrics on the test students.
func trainInProcess(b *testing.B, students task.Shards, blobs *traintest.Blobs, s wire.TrainSettings) metric.Binary {
	b.Helper()
	ctx, members := b.Context(), traintest.NewMembers(b, 1)
	env := task.Env{
		Blobs: blobs, Shards: students, Hub: members.Hubs[0], Dial: traintest.Dial, Logger: slog.New(slog.DiscardHandler),
		Progress: func(wire.Progress) {}, RequestRound: func(*wire.RoundRequest) {},
		Checkpoint: func(context.Context, wire.Checkpoint) error { return nil },
		Epochs:     func(context.Context, []wire.EpochMetrics, *wire.RoundSteps) error { return nil },
	}
	a := members.Assignment(b, 0, s)
	env.Cores = runtime.GOMAXPROCS(0)
	result, err := train.Train(ctx, env, a)
	if err != nil {
		b.Fatal(err)
	}
	var trained struct {
		Epochs int `json:"epochs"`
	}
	corpus, err := train.LoadCorpus(ctx, env, a.Stage.Inputs, s.Split, s.Window, s.Model)
	if err != nil {
		b.Fatal(err)
	}
	test, err := measureWeights(ctx, blobs, result.Outputs["weights"], corpus.Parts[sequence.Test])
	if err := errors.Join(err, json.Unmarshal(result.Result, &trained)); err != nil {
		b.Fatal(err)
	}
	part := corpus.Parts[sequence.Train].WithFirstAnswers()
	batch, rate := train.BatchAndRate(s.Train, train.Size{Answers: part.Answers(), Sequences: part.Len()}, s.Window)
	fmt.Fprintf(os.Stdout, "%d training answers, batch %d, rate %g, seed %d: %d epochs, test AUC %.5f, log loss %.5f\n",
		part.Answers(), batch, rate, s.Train.Seed, trained.Epochs, test.AUC, test.LogLoss)
	return test
}

// measureWeights returns the metrics of stored weights on a set of sequences.
func measureWeights(ctx context.Context, blobs *traintest.Blobs, weights string, set *sequence.Set) (metric.Binary, error) {
	params, _, err := checkpoint.LoadWeights(ctx, blobs, weights)
	if err != nil {
		return metric.Binary{}, err
	}
	engine, err := rekt.New(params.Shape, rekt.Options{Threads: runtime.GOMAXPROCS(0)})
	if err != nil {
		return metric.Binary{}, err
	}
	test, err := dkt.Measure(ctx, engine, params, set, dkt.Member{Size: 1}, dkt.Alone{})
	return test, errors.Join(err, engine.Close())
}

// loadStudents returns the students that the flags select, and a blob store with the names of their items.
func loadStudents(b *testing.B) (*traintest.Students, *traintest.Blobs) {
	b.Helper()
	s, blobs, places := &traintest.Students{}, &traintest.Blobs{}, map[int]int{}
	add := func(a simulate.Answer) error {
		if _, ok := places[a.Student]; !ok {
			places[a.Student] = len(s.List)
			s.List = append(s.List, dataplane.History{Student: fmt.Sprintf("%032x", len(s.List))})
		}
		h, correct := &s.List[places[a.Student]], uint8(0)
		if a.Correct {
			correct = 1
		}
		h.Skill, h.Item, h.Correct = append(h.Skill, int32(a.Skill)), append(h.Item, int32(a.Problem)), append(h.Correct, correct)
		s.Skills = max(s.Skills, a.Skill+1)
		for len(s.Items) <= a.Problem {
			s.Items = append(s.Items, strconv.Itoa(len(s.Items)))
		}
		return nil
	}
	var err error
	if *logFlag != "" {
		err = readAnswers(logtest.RealLog(b, *logFlag), add)
	} else {
		config := simulate.DefaultConfig()
		config.Students, config.Skills = *studentsFlag, *skillsFlag
		_, err = simulate.Learners(config, add)
	}
	names, encodeErr := json.Marshal(s.Items)
	_, _, putErr := blobs.Put(b.Context(), bytes.NewReader(names))
	if err := errors.Join(err, encodeErr, putErr); err != nil {
		b.Fatal(err)
	}
	return s, blobs
}

// readAnswers reads a gzipped log with the columns order_id, user_id, problem_id, skill_id, skill_name and correct, in
// chronological order. An answer with several skills keeps only the first.
func readAnswers(path string, add func(simulate.Answer) error) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return err
	}
	rows, err := csv.NewReader(text).ReadAll()
	seen := map[int64]bool{}
	for k := 1; k < len(rows) && err == nil; k++ {
		a := simulate.Answer{Correct: rows[k][5] == "1"}
		if _, err = fmt.Sscan(strings.Join(rows[k][:4], " "), &a.Order, &a.Student, &a.Problem, &a.Skill); err == nil && !seen[a.Order] {
			seen[a.Order], err = true, add(a)
		}
	}
	return err
}
