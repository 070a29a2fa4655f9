package alert

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// findDeploymentProblems adds the problems of deployments: automatic rollbacks, drift of live answers, wrong answer keys,
// too few ready replicas, and slow responses.
func findDeploymentProblems(in Input, add func(string, problem)) {
	v := in.View
	for _, d := range v.Deployments(nil) {
		labels := map[string]string{"model": d.Model}
		if d.Undone {
			add(jobfile.WhenRolledBack, problem{
				key: d.Model, labels: labels, since: d.Moved,
				text: fmt.Sprintf("model %s was rolled back automatically: %s", d.Model, shortenLine(d.Reason)),
				todo: fmt.Sprintf("The previous version is serving. See which threshold was exceeded with \"cohort deploy status %s\"", d.Model),
			})
		}
		if day := findBadDay(in.Facts.Live[d.Model]); day != "" {
			add(jobfile.WhenDrift, problem{
				key: "model/" + d.Model, labels: labels,
				text: fmt.Sprintf("model %s has predicted the recorded attempts of %s hardly better than chance, or worse", d.Model, day),
				todo: fmt.Sprintf("Check whether the application sends wrong outcomes, and see \"cohort model live %s\"", d.Model),
			})
		}
		for _, item := range in.Facts.WrongKeys[d.Model] {
			add(jobfile.WhenWrongKey, problem{key: d.Model + "/" + item, labels: labels, item: item})
		}
		findSlowModel(in, d, add)
		if text := degradedVersion(d, v.Replicas(d.Model)); text != "" {
			add(jobfile.WhenDegraded, problem{
				key: d.Model, labels: labels, text: text,
				todo: fmt.Sprintf("Find the cause with \"cohort deploy status %s\", and check for missing workers with \"cohort node list\"", d.Model),
			})
		}
	}
}

// degradedVersion describes the versions that have traffic but too few ready replicas. It returns "" if there are none.
func degradedVersion(d *wire.Deployment, ready map[int][]string) string {
	var texts []string
	for _, r := range d.Routes {
		if n := len(ready[r.Version]); r.Percent > 0 && n < d.Spec.Replicas {
			texts = append(texts, fmt.Sprintf("version %d of model %s has %d of %d replicas ready", r.Version, d.Model, n, d.Spec.Replicas))
		}
	}
	slices.Sort(texts)
	return strings.Join(texts, "; ")
}

// lacksImprovement reports whether a job's model failed only the gate that requires an improvement over the production
// model. That is a normal outcome of a run.
func lacksImprovement(v View, job string) bool {
	for _, s := range v.Stages(nil, job) {
		if s.Kind != stagekind.Evaluate {
			continue
		}
		e, ok := v.Evaluation(nil, job+"/"+s.Name)
		if !ok {
			continue
		}
		failed := slices.DeleteFunc(slices.Clone(e.Gates), func(g wire.GateResult) bool { return g.Pass })
		return len(failed) > 0 && !slices.ContainsFunc(failed, func(g wire.GateResult) bool { return g.Name != "improvement" })
	}
	return false
}
