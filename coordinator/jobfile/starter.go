package jobfile

import "go.yaml.in/yaml/v3"

// The names of the stages of a pipeline with register.starter. See also Spec.PromoteStarterStage.
const (
	StarterStage   = "starter"
	SizeCheckStage = "size-check"
)

// PromoteStarterStage returns the name of the stage that puts the starter model into production.
func (s *Spec) PromoteStarterStage() string { return s.PromoteStage() + "-" + StarterStage }

// starterStages returns the names of the stages that register.starter adds.
func starterStages(s *Spec) []string {
	if !s.Register.Starter {
		return nil
	}
	return []string{StarterStage, s.PromoteStarterStage(), SizeCheckStage}
}

// setStarterDefaults sets the defaults of a file with register.starter. The comparison with the starter replaces the
// fixed thresholds, which some courses never reach.
func setStarterDefaults(root *yaml.Node, s *Spec) {
	node := fieldAt(root, "register", "starter")
	var wanted bool
	if node == nil || node.Decode(&wanted) != nil || !wanted {
		return
	}
	s.Gates.AUC = 0
	s.Gates.Accuracy = 0
	s.Gates.Starter = true
}

// checkStarter checks the key register.starter.
func (d *decoder) checkStarter(s *Spec) {
	if s.Register.Starter && !s.Register.Promote && !d.bad["register.promote"] {
		d.errorAt("register.starter", "needs register.promote: true, because the pipeline puts the starter into production and later replaces it")
	}
}
