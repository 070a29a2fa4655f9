package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// formatReport returns all tables as a Markdown document. notes are sentences about the run's settings.
func formatReport(all results, notes []string) string {
	var b strings.Builder
	b.WriteString("# GPU results\n\n")
	if m := all.find(nameDoctor).Machine; m != nil {
		fmt.Fprintf(&b, "- GPU: %s\n- CPU: %s\n- cohort %s\n", m.GPU, m.CPU, m.Version)
	}
	if found := all.find(namePython).Python; found != nil {
		fmt.Fprintf(&b, "- PyTorch %s\n", found.Version)
	}
	for _, note := range notes {
		fmt.Fprintf(&b, "- %s\n", note)
	}
	tables := []table{goalsTable(all), stepsTable(all), peersTable(all), pipelinesTable(all)}
	for _, kind := range []string{dkt, rekt} {
		tables = append(tables,
			stagesTable("Stages of the "+formatCode(kind)+" pipelines", all.under(partJobs+"/"+kind)),
			stagesTable("Stages of the "+formatCode(kind)+" search", all.under(partSearch+"/"+kind)))
	}
	tables = append(tables, profilesTable(all))
	for _, r := range all {
		tables = append(tables, kernelsTable(r))
	}
	for _, t := range append(tables, statusTable(all)) {
		b.WriteString(t.markdown())
	}
	return b.String()
}

func statusTable(all results) table {
	t := table{title: "All results", method: summarizeResults(all), header: []string{"Result", "Status", "Took", "Detail"}}
	for _, r := range all {
		t.add(formatCode(r.Name), string(r.Status), fmt.Sprintf("%.1f s", r.Seconds), r.Detail)
	}
	return t
}

func summarizeResults(all results) string {
	return fmt.Sprintf("%d passed, %d failed, %d skipped, %d not run.",
		all.count(passed), all.count(failed), all.count(skipped), all.count(notRun))
}

// label returns a result's name for a table of measurements, which must not hide a failure.
func (r result) label() string {
	if r.Status == failed {
		return formatCode(r.Name) + " (failed)"
	}
	return formatCode(r.Name)
}

func stepsTable(all results) table {
	t := table{
		title: "Training steps",
		method: "`cohort bench step --gpu` times whole steps, with dropout and the optimizer. A name has the model, the precision and the " +
			"batch size. `dkt` has 200 hidden units and 200 answers per sequence; `rekt` has 32 and about 60. `steps` forces one launch " +
			"per time step, as on GPUs before Hopper. `barrier` replaces asynchronous stores with a cluster barrier.",
		header: []string{"Result", "Mean step", "Median step", "Million answers/s"},
	}
	for _, r := range all.under(partSpeed) {
		if s := r.Step; s != nil {
			rate := fmt.Sprintf("%.2f", s.Answers/s.MeanSeconds/1e6)
			t.add(r.label(), formatMilliseconds(s.MeanSeconds), formatMilliseconds(s.MedianSeconds), rate)
		}
	}
	return t
}

func peersTable(all results) table {
	t := table{
		title: "cohort and PyTorch",
		method: "`cohort bench peers --gpu` gives medians. The speedup is PyTorch's time divided by cohort's. " +
			"The bold peer is the fastest that the goal admits.",
		header: []string{"Model", "Work", "cohort's precision", "cohort", "Peer", "Peer's time", "Speedup"},
	}
	for _, kind := range []string{dkt, rekt} {
		for _, r := range all.find(partPeers + "/" + kind).Races {
			peer := r.Peer
			if r.Fastest {
				peer = "**" + peer + "**"
			}
			t.add(formatCode(kind), r.work(), r.Precision, formatMilliseconds(r.CohortMS.Median/1e3),
				peer, formatMilliseconds(r.PeerMS.Median/1e3), formatRatio(r.Ratio.Median))
		}
	}
	return t
}

func pipelinesTable(all results) table {
	t := table{
		title: "Pipelines",
		method: "`cohort bench pipeline --workers 1` times one run, from the upload of a simulated log to the first prediction. " +
			"The kernels are compiled and the GPU is checked before. A name ends in the value of `train.gpu`: " +
			"`default`, `gpu` (1), `shared` (0.125) or `cpu` (none). A search has twelve trials. " +
			"The CPU time omits the processes that drive the GPU.",
		header: []string{"Result", "Answers", "Trained", "Total", "Train stage", "CPU time", "Epochs", "Test AUC", "Weights"},
	}
	for _, r := range slices.Concat(all.under(partJobs), all.under(partSearch)) {
		if p := r.Pipeline; p != nil && r.Name != nameTorchStage {
			t.add(r.label(), strconv.FormatInt(p.Answers, 10), describeDevice(p), formatSeconds(p.seconds("total")),
				formatSeconds(p.seconds("train")), formatSeconds(p.seconds("cpu")), strconv.Itoa(p.Epochs),
				fmt.Sprintf("%.4f", p.TestAUC), formatCode(fmt.Sprintf("%.12s", p.Weights)))
		}
	}
	return t
}

// stagesTable has a row for each stage, and a column for each pipeline.
func stagesTable(title string, some results) table {
	t := table{title: title, method: "Stages can overlap. `outside` is the time in which no stage ran.", header: []string{"Stage"}}
	var pipelines []*pipelineReport
	var stages []string
	for _, r := range some {
		if r.Pipeline == nil {
			continue
		}
		t.header = append(t.header, formatCode(strings.SplitN(r.Name, "/", 3)[2]))
		pipelines = append(pipelines, r.Pipeline)
		for _, stage := range r.Pipeline.Stages {
			if !slices.Contains(stages, stage) {
				stages = append(stages, stage)
			}
		}
	}
	if len(pipelines) == 0 {
		return t
	}
	for _, stage := range append(stages, "outside", "total") {
		row := []string{formatCode(stage)}
		for _, p := range pipelines {
			row = append(row, formatSeconds(p.seconds(stage)))
		}
		t.add(row...)
	}
	return t
}
