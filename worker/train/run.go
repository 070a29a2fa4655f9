package train

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/vector"
	"cohort/worker/collective"
	"cohort/worker/model"
	"cohort/worker/task"
)

// Job is a training task whose data is loaded.
type Job struct {
	env        task.Env
	config     dkt.Config
	cell       string // empty means lstm
	data       *Corpus
	engine     model.Engine
	arithmetic arithmetic
	rate       float64 // training answers per second
	membership wire.Membership
	level      int // see wire.Stage.CodeLevel
	mastered   jobfile.MasteredSpec
	threads    int
	path       vector.Path           // CPU kernels for computations outside the engine
	validation dkt.Validation        // validation logits of the latest best epoch that this task validated
	itemErrors []checkpoint.Question // the result of sumItemErrors, if the members computed it together
	hasLength  bool                  // true if the stage must output lengthFile
	hasBatch   bool                  // true if the stage must output batchFile
}

// Open loads a training task's data and opens its engine. The caller must call Close.
func Open(ctx context.Context, env task.Env, a wire.Assignment) (*Job, error) {
	s, err := SettingsOf[wire.TrainSettings](a.Stage)
	if err != nil {
		return nil, err
	}
	tuned, err := TunedSettings(ctx, env, a.Stage.Inputs, s)
	if err != nil {
		return nil, err
	}
	j, err := openJob(ctx, env, a, tuned)
	if err != nil {
		return nil, err
	}
	j.hasBatch = s.Train.BatchScaling != ""
	hash := a.Stage.Inputs[lengthFile]
	if hash == "" {
		// Cross-validation folds need this output even if a hyperparameter search has chosen a fixed length.
		j.hasLength = s.Train.Length == jobfile.LengthAuto
	} else if err := j.adoptLength(ctx, hash); err != nil {
		j.Close()
		return nil, err
	}
	return j, nil
}

// openJob is like Open, but takes the settings s instead of reading them from the stage.
func openJob(ctx context.Context, env task.Env, a wire.Assignment, s wire.TrainSettings) (*Job, error) {
	if err := checkKernels(env, KernelPath(env, s.Train)); err != nil {
		return nil, err
	}
	data, err := LoadCorpus(ctx, env, a.Stage.Inputs, s.Split, s.Window, s.Model)
	if err != nil {
		return nil, err
	}
	if err := data.checkSkillsOnly(a.Stage.CodeLevel()); err != nil {
		return nil, err
	}
	if s.Train.FirstAnswers == jobfile.FirstAnswersIncluded {
		data.Parts[sequence.Train] = data.Parts[sequence.Train].WithFirstAnswers()
	}
	config, err := configFrom(s, data)
	if err != nil {
		return nil, err
	}
	if err := checkStepSize(config, s, a.Stage.CodeLevel()); err != nil {
		return nil, err
	}
	e, err := NewEngine(env, a, config.Shape, s.Model, s.Train)
	if err != nil {
		return nil, err
	}
	if e.Path() != model.PathGPU && s.Train.Precision == string(cuda.BF16) && !s.Train.BF16OnCPU() {
		return nil, errors.Join(inputf("train.precision bf16 requires a GPU, but this worker has no free GPU"), e.Close())
	}
	env.Logger.Info("loaded", "skills", len(data.Skills), "train_sequences", data.Parts[sequence.Train].Len(),
		"train_answers", data.Parts[sequence.Train].Answers(), "valid_answers", data.Parts[sequence.Valid].Answers(),
		"batch", config.Batch, "learning_rate", config.Rate.Base, "kernels", string(e.Path()), "threads", max(a.Task.Granted.Cores, 1))
	return &Job{
		env: env, config: config, cell: cellOf(s.Model), data: data, engine: e, level: a.Stage.CodeLevel(), mastered: s.Mastered,
		threads: a.Task.Granted.Cores, path: cmp.Or(KernelPath(env, s.Train), vector.Best()),
		arithmetic: arithmeticOf(env, a, config, s, e.Path()),
	}, nil
}

// Close closes the engine.
func (j *Job) Close() { _ = j.engine.Close() } // the engine holds no unsaved state

// Restore loads the state from the checkpoint with the given hash. It returns the initial state if the hash is empty.
func (j *Job) Restore(ctx context.Context, from string) (*dkt.State, error) {
	if from == "" {
		return dkt.NewState(j.config), nil
	}
	rc, err := j.env.Blobs.Get(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("open checkpoint: %w", err)
	}
	defer rc.Close() //nolint:errcheck // read only
	st, err := checkpoint.ReadState(rc)
	if err != nil {
		return nil, fmt.Errorf("read checkpoint %s: %w", from, err)
	}
	if st.Params.Shape != j.config.Shape {
		return nil, inputf("checkpoint %s has shape %+v, but the job needs %+v", from, st.Params.Shape, j.config.Shape)
	}
	j.env.Logger.Info("resumed", "epoch", st.Epoch, "step", st.Step, "checkpoint", from)
	return st, nil
}

// agreeOnHash returns an error that wraps collective.ErrDiverged unless all members have the same weights. It gathers
// the hashes with a reduction: each member writes its hash, one byte per element, into its own part of the vector.
func agreeOnHash(ctx context.Context, g dkt.Reducer, member dkt.Member, hash string) error {
	sum, err := hex.DecodeString(hash)
	if err != nil {
		return fmt.Errorf("weights hash %q: %w", hash, err)
	}
	all := make([]int64, len(sum)*member.Size)
	own := all[len(sum)*member.Rank:][:len(sum)]
	for k, b := range sum {
		own[k] = int64(b)
	}
	if err := g.Reduce(ctx, math.MaxUint32, 0, all); err != nil {
		return err
	}
	for rank := range member.Size {
		for k, b := range sum {
			if all[rank*len(sum)+k] != int64(b) {
				return fmt.Errorf("%w: member %d has different weights from member %d", collective.ErrDiverged, rank, member.Rank)
			}
		}
	}
	return nil
}

// trainResult is the JSON result of a training task.
type trainResult struct {
	Kind         string        `json:"kind,omitempty"` // model kind; empty means dkt
	Valid        metric.Binary `json:"valid"`
	Weights      string        `json:"weights_sha256"`
	Rate         float64       `json:"answers_per_second"`
	Epochs       int           `json:"epochs"`
	BestEpoch    int           `json:"best_epoch"`
	TrainAnswers int64         `json:"train_answers"`
	ValidAnswers int64         `json:"valid_answers"`
	Skills       int           `json:"skills"`

	Mastered *wire.MasteryResult `json:"mastered,omitempty"`
}

// fitMastery fits the model's mastery thresholds, and measures them on the test answers.
func (j *Job) fitMastery(ctx context.Context, p *kernels.Params, m checkpoint.Model) (_ *wire.MasteryResult, err error) {
	tested := j.data
	if j.data.ByTime() {
		if tested, err = j.data.After(ctx, j.env.Blobs, j.data.Set.Cut.At); err != nil {
			return nil, err
		}
	}
	return fitMastery(p, m, j.path, j.threads, j.data, tested, j.mastered.Right, j.level)
}

// putChosenSettings stores the settings that training chose and that later stages need, and adds them to outputs.
func (j *Job) putChosenSettings(ctx context.Context, st *dkt.State, outputs map[string]string) (err error) {
	if j.hasLength {
		outputs[lengthFile], err = j.putLength(ctx, st)
	}
	if j.hasBatch && err == nil {
		outputs[batchFile], err = j.putBatch(ctx)
	}
	return err
}

// sumsItemErrorsTogether reports whether the members compute the item corrections together, before their last round ends. Workers
// that compute them alone can run only earlier versions of the stage.
func (j *Job) sumsItemErrorsTogether() bool {
	return j.level >= featurelevel.LargerBatches
}

// Finish stores the best weights and returns the task's result. The outputs of all members are the
// same, because blobs are named by their content.
func (j *Job) Finish(ctx context.Context, st *dkt.State) (r wire.TaskResult, err error) {
	if !st.Done || st.Best == nil {
		return r, errors.New("training has not ended")
	}
	j.env.Progress(wire.Progress{
		Message: "saving the weights", Epoch: st.Epoch, Epochs: j.config.PlannedEpochs(st.Epoch - 1), Done: 1, Total: 1,
		ValidAUC: st.BestValid.AUC, Rate: j.rate,
		Membership: &j.membership,
	})
	m := checkpoint.Model{Skills: j.data.Skills, Items: j.data.Items, Inputs: j.data.Inputs, Cell: j.cell, SkillsOnly: j.data.skillsOnly()}
	rules := j.servingRules()
	m.CorrectsStudents = rules.CorrectsStudents
	m.UntrainedSkills = rules.UntrainedSkills
	if j.level >= featurelevel.ItemCorrections {
		m.Questions = j.itemErrors
		if !j.sumsItemErrorsTogether() {
			if m.Questions, err = j.sumItemErrors(ctx, st, dkt.Member{Size: 1}, dkt.Alone{}); err != nil {
				return r, err
			}
		}
		m.LongestPause = longestPause(j.data.Parts[sequence.Train])
	}
	if j.level >= featurelevel.SupportedPauses {
		m.Pauses = supportedPauses(j.data.Parts[sequence.Train], len(j.data.Skills))
	}
	if j.requiresEvidence() {
		m.VariedSkills = j.data.varied
	}
	var mastered *wire.MasteryResult
	if j.mastered.Right > 0 {
		if mastered, err = j.fitMastery(ctx, st.Best, m); err != nil {
			return r, err
		}
		m.Mastered = &mastered.MasteryPromise
	}
	f, err := checkpoint.WeightsOf(st.Best, m)
	if err != nil {
		return r, fmt.Errorf("write weights: %w", err)
	}
	hash, _, err := j.env.Blobs.Put(ctx, f)
	if err != nil {
		return r, fmt.Errorf("store weights: %w", err)
	}
	r.Outputs = map[string]string{"weights": hash}
	if err := j.putChosenSettings(ctx, st, r.Outputs); err != nil {
		return r, err
	}
	r.Result, err = json.Marshal(trainResult{
		Kind:  j.config.Shape.Architecture,
		Valid: st.BestValid, Weights: st.BestHash, Rate: j.rate, Epochs: st.Epoch, BestEpoch: st.BestEpoch,
		TrainAnswers: j.data.Parts[sequence.Train].Answers(), ValidAnswers: j.data.Parts[sequence.Valid].Answers(),
		Skills: len(j.data.Skills), Mastered: mastered,
	})
	j.env.Logger.Info("trained", "epochs", st.Epoch, "best_epoch", st.BestEpoch, "valid_auc", st.BestValid.AUC,
		"weights_sha256", st.BestHash)
	return r, err
}
