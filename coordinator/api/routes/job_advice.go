package routes

import (
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// modelNotFound returns the error for an unknown model. If the name refers to a job, the error says how to get that job's model.
func modelNotFound(v *state.View, name string) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no model %q%s", name, registrationAdvice(v, name))}
}

// registrationAdvice returns the end of an error message for a user who named a training job instead of a model. It returns
// "" for any other name.
func registrationAdvice(v *state.View, name string) string {
	j, _ := v.FindJob(nil, name)
	if j == nil {
		return ""
	}
	_, trains := v.Stage(nil, j.ID, "train")
	spec, err := jobfile.ParseStored(j.ID, j.Spec)
	switch {
	case err != nil || !trains || j.Kind == "graph" || spec.HasScriptModel() || spec.Register.Model == name:
		return ""
	case spec.Register.Model != "":
		return fmt.Sprintf("; job %s registers its model as %q", j.ID, spec.Register.Model)
	}
	return fmt.Sprintf("; job %s does not register its model%s", j.ID, pipelineLineAdvice(j, "register: {model: "+j.Name+"}"))
}

// pipelineLineAdvice returns the end of an error message, which says how to add a line that only pipelines accept to a job's file.
func pipelineLineAdvice(j *wire.Job, line string) string {
	switch j.Kind {
	case "train":
		return fmt.Sprintf(`: set "kind: pipeline" in the job file, add %q, and run it again`, line)
	case "pipeline":
		return fmt.Sprintf(": add %q to the job file, and run it again", line)
	}
	return ""
}
