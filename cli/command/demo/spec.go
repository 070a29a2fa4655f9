package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/columnflags"
	"cohort/cli/exitcode"
	"cohort/cli/importer"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
)

// demoSpec builds the demo's job from the flags. Without --events, the job's data.events names a file that does not
// exist yet; the caller must write simulated events to it.
func (p *program) demoSpec(c *cli.Context) (jobfile.Spec, error) {
	data := jobfile.DefaultSpec().Data
	columnflags.SetColumns(c, &data.Columns)
	if log := c.String("events"); log != "" {
		var err error
		if data, err = columnflags.DataOf(p.Session, c, log); err != nil {
			return jobfile.Spec{}, err
		}
	}
	s := jobfile.DefaultSpecOf(demoKind(c))
	s.Name = demoName
	s.Kind = "pipeline"
	s.Data = data
	s.Data.Shards = c.Int("shards")
	s.Train.Workers = jobfile.UpTo(c.Int("workers"))
	s.Train.Seed = uint32(c.Uint("seed"))
	s.Register = jobfile.RegisterSpec{Model: demoName, Promote: true}
	s.Deploy = jobfile.DefaultDeploy()
	s.Split.Seed = uint32(max(0, c.Int("fold")))
	if s.Data.Events == "" {
		if c.IsSet("split") {
			return s, exitcode.Usagef("--split requires --events")
		}
		s = specForSimulation(s)
	} else {
		s = specForLog(s)
	}
	if split := c.String("split"); split != "" {
		if err := foldSplit(&s.Split, split, c.Int("fold"), c.Int("folds")); err != nil {
			return s, err
		}
	}
	if c.IsSet("epochs") {
		s.Train.Epochs = c.Int("epochs")
		s.DefaultEpochs = false
	}
	s.Train.Kernels = c.String("kernels")
	s.Model.Inputs = strings.FieldsFunc(c.String("inputs"), func(r rune) bool { return r == ',' })
	s.Tune.Epochs = min(trialEpochs, s.Train.Epochs)
	if s.Tune.Epochs <= s.Tune.Rungs[0] {
		s.Tune.Rungs = nil
	}
	checkedSpec, err := columnflags.WithOverrides(c, s)
	if err != nil {
		return s, toUsageError(err)
	}
	return checkedSpec, nil
}

// withSharedHistory sets keep_history for a model without a course, so that the other models in --data-dir cannot make the
// cluster refuse it.
func withSharedHistory(s jobfile.Spec) jobfile.Spec {
	if s.Course == "" && s.Deploys() {
		s.KeepHistory = true
	}
	return s
}

// demoKind returns the demo's model.kind. Unless --set chooses the kind, it is rekt by default. It is dkt if --inputs or
// --failover is given, or if --set overrides train.gpu, train.precision or any model key except model.dropout.
func demoKind(c *cli.Context) string {
	kind := jobfile.ReKT
	if c.String("inputs") != "" || c.Bool("failover") {
		kind = jobfile.DKT
	}
	for _, set := range c.StringSlice("set") {
		key, value, _ := strings.Cut(set, "=")
		switch {
		case key == "model.kind":
			return value
		case strings.HasPrefix(key, "model.") && key != "model.dropout", key == "train.gpu", key == "train.precision":
			kind = jobfile.DKT
		}
	}
	return kind
}

// Parameters of the demo's hyperparameter search, cross-validation and gates.
const (
	trialEpochs = 3
	crossFolds  = 3
	demoGain    = 0.01 // required relative AUC gain over the per-skill mean; any useful model reaches it
)

// specForSimulation adapts the job to simulated students and enables the optional pipeline stages. A DKT model gets
// smaller layers and batches to keep the demo short.
func specForSimulation(s jobfile.Spec) jobfile.Spec {
	s.Data.Events = "simulated.csv"
	s.Data.Columns = settings.DefaultColumns()
	if s.Model.Kind != jobfile.ReKT {
		s.Model.Embed = 64
		s.Model.Hidden = 64
		s.Train.Batch = 32
		s.Train.Epochs = 40
		s.Train.Patience = 4
		s.Train.LR = 0.003
	}
	s.Gates = jobfile.DefaultGates()
	s.Gates.Improvement = demoGain
	s.Tune = demoStudy(s.Model.Kind, 4)
	s.CrossValidate.Folds = crossFolds
	return s
}

// specForLog adapts the job to the user's event log. The achievable AUC is unknown, so the gates only require the model
// to beat the per-skill mean. Hyperparameter search and cross-validation are slow, so they are off unless --set enables
// them.
func specForLog(s jobfile.Spec) jobfile.Spec {
	s.Register.Model = importer.NameOf(s.Data.Events)
	s.Name = demoName + "-" + s.Register.Model[:min(len(s.Register.Model), 50)] // use one job name per log, because the drift check compares the data of jobs with the same name
	s.Gates = jobfile.DefaultGates()
	s.Gates.AUC = 0
	s.Gates.Accuracy = 0
	s.Gates.Improvement = demoGain
	s.Tune = demoStudy(s.Model.Kind, 0)
	return s
}

// demoStudy returns a grid search over the learning rate and dropout, near their defaults. Half of the trials are
// pruned after the first epoch.
func demoStudy(kind string, trials int) jobfile.TuneSpec {
	t := jobfile.DefaultTune()
	t.Trials = trials
	t.Sampler = "grid"
	t.Rungs = []int{1}
	t.Reduction = 2
	rates := []any{0.001, 0.003}
	if kind == jobfile.ReKT { // ReKT's learning rate decays to 0 during training, so it needs a higher initial value
		rates = []any{0.01, 0.02}
	}
	t.Space = map[string]jobfile.TuneDomain{
		"train.lr":      {Values: rates},
		"model.dropout": {Values: []any{0.1, 0.3}},
	}
	return t
}

// foldSplit configures s from the --split value, which has the form FILE:COLUMN.
func foldSplit(s *jobfile.SplitSpec, text string, fold, folds int) error {
	k := strings.LastIndexByte(text, ':')
	if k <= 0 || k == len(text)-1 {
		return exitcode.Usagef("--split %q: want FILE:COLUMN", text)
	}
	if folds < 3 {
		return exitcode.Usagef("--folds is %d; it must be at least 3: one fold each for testing, validation and training", folds)
	}
	if fold < 1 || fold > folds {
		return exitcode.Usagef("--fold is %d; want 1 to %d", fold, folds)
	}
	s.File = text[:k]
	s.Column = text[k+1:]
	s.Test = float64(fold)
	s.Valid = float64(fold%folds + 1)
	s.Seed = 0
	return nil
}

// toUsageError converts the validation errors of a job that was built from flags into a usage error, because there is no
// file position to report.
func toUsageError(err error) error {
	var spec *jobfile.SpecError
	if !errors.As(err, &spec) {
		return err
	}
	var faults []string
	for _, f := range spec.Faults {
		faults = append(faults, f.Text)
	}
	return exitcode.Usagef("%s", strings.Join(faults, "; "))
}

// gatesLine describes the gates that a model must pass before it is deployed. production is the version in
// production, or 0 if there is none.
func gatesLine(g jobfile.GatesSpec, production int) string {
	baseline := "the per-skill mean"
	if production > 0 {
		baseline = fmt.Sprintf("version %d", production)
	}
	var parts []string
	for _, b := range []struct {
		bound float64
		text  string
	}{
		{g.AUC, "AUC at least %.4g"},
		{g.Accuracy, "accuracy at least %.4g"},
		{100 * g.Improvement, "AUC %.4g %% above " + baseline},
		{100 * g.FoldSpread, "folds within %.4g %%"},
	} {
		if b.bound > 0 {
			parts = append(parts, fmt.Sprintf(b.text, b.bound))
		}
	}
	if g.Quality {
		parts = append(parts, "data quality checks passed")
	}
	return strings.Join(parts, ", ")
}

// checkGPUOffered returns an error if the job needs a GPU but the workers have disabled all GPUs. The job would
// otherwise wait forever.
func checkGPUOffered(ctx context.Context, api *client.Client, t jobfile.TrainSpec) error {
	if _, orCPU, _ := t.GPUShare(); orCPU {
		return nil
	}
	nodes, err := api.Nodes(ctx)
	if err != nil || slices.ContainsFunc(nodes, func(n wire.NodeView) bool { return n.Resources.GPUs != wire.GPUs{} }) {
		return err
	}
	return errors.New(`the job requires a GPU, but no GPU passed its check: run "cohort doctor"`)
}
