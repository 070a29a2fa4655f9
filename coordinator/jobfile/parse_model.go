package jobfile

import (
	"go.yaml.in/yaml/v3"
)

// setModelDefaults sets the defaults of two optional sections: gates if the file sets register.model, and deploy if the
// file has a deploy section.
func setModelDefaults(root *yaml.Node, s *Spec) {
	if name := fieldAt(root, "register", "model"); name != nil {
		s.Gates = DefaultGates()
		setStarterDefaults(root, s)
	}
	if fieldAt(root, "deploy") != nil {
		s.Deploy = DefaultDeploy()
	}
}

// checkModelStages checks the sections register, gates and deploy, which configure the stages after training.
func (d *decoder) checkModelStages(s *Spec) {
	registers := s.Register.Model != ""
	if registers {
		d.checkName("register.model", s.Register.Model)
	}
	if d.has("register") && !registers {
		d.errorAt("register.model", "is missing: set the name to register the model under")
	}
	for _, section := range []string{"gates", "deploy"} {
		if d.has(section) && !registers {
			d.errorAt(section, "needs register.model: only a registered model can be promoted")
		}
	}
	if !registers {
		return
	}
	if s.Register.Keep < 0 {
		d.errorAt("register.keep", "is %d; it must be at least 1, or 0 to keep all versions", s.Register.Keep)
	}
	d.checkGates(s.Gates)
	d.checkGroupGate(s)
	d.checkStarter(s)
	if d.has("deploy") {
		if !s.Register.Promote && !d.bad["register.promote"] {
			d.errorAt("deploy", "needs register.promote: true (or remove the deploy section and run \"cohort deploy start\" later)")
		}
		d.checkServable(s)
		s.Deploy.check(func(key, format string, args ...any) { d.errorAt("deploy."+key, format, args...) })
	}
}

// checkServable rejects a deployment if replicas cannot serve the model, so that the user finds out before training
// rather than after it.
func (d *decoder) checkServable(s *Spec) {
	if d.bad["model.kind"] {
		return
	}
	why := s.Model.Unserved()
	for _, engine := range s.Tune.Space["model.engine"].Values {
		if name, ok := engine.(string); ok && why == "" {
			why = ModelSpec{Engine: name}.Unserved()
		}
	}
	if why != "" {
		d.errorAt("deploy", "is not possible: %s; remove deploy to register the model without deploying it", why)
	}
}

func (d *decoder) checkGates(g GatesSpec) {
	if g == (GatesSpec{AcceptNewer: g.AcceptNewer}) { // that key only relaxes a gate
		d.errorAt("gates", "are all disabled, so any model would be promoted to production: enable at least one gate")
	}
	for _, f := range []struct {
		path  string
		value float64
	}{
		{"gates.auc", g.AUC},
		{"gates.accuracy", g.Accuracy},
		{"gates.improvement", g.Improvement},
		{"gates.fold_spread", g.FoldSpread},
		{"gates.group_calibration", g.GroupCalibration},
	} {
		if !(f.value >= 0 && f.value < 1) { // also rejects NaN
			d.errorAt(f.path, "is %v; it must be at least 0 and less than 1 (0 disables the gate)", f.value)
		}
	}
}

// modelStages returns the names of a pipeline's stages after the evaluation, in order.
func modelStages(s *Spec) []string {
	switch {
	case s.Register.Model == "":
		return nil
	case !s.Register.Promote:
		return []string{"register"}
	}
	return []string{"register", s.PromoteStage()}
}

// PromoteStage returns the name of the stage that puts a pipeline's model into production.
func (s *Spec) PromoteStage() string {
	if s.Deploys() {
		return "deploy"
	}
	return "promote"
}

// Deploys reports whether a pipeline also starts replicas of the model that it promotes.
func (s *Spec) Deploys() bool { return s.Deploy.Replicas > 0 }

// checkCourse checks the keys course and keep_history.
func (d *decoder) checkCourse(s *Spec) {
	if s.Course != "" {
		d.checkName("course", s.Course)
	}
	if s.KeepHistory && !d.bad["course"] && s.Register.Model == "" && s.Kind != "score" {
		d.errorAt("keep_history", "requires register.model: name the model whose history is kept")
	}
}
