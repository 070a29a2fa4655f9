package main

import "fmt"

// goals builds the table that compares the measurements with the project's goals.
type goals struct {
	table
	all results
}

func goalsTable(all results) table {
	g := &goals{title: "Goals", header: []string{"Work", "Goal", "Measured", "Met"}, all: all}
	g.addRaces(dkt, fp32, 2, "Twice the fastest PyTorch in fp32 or tf32")
	g.addRaces(dkt, bf16, 2, "Twice the fastest PyTorch in any precision")
	g.addRaces(rekt, fp32, 5, "Five times its PyTorch peer on the GPU")
	g.addComputing()
	for _, add := range []func(kind string){g.addPipeline, g.addFirstStep, g.addSearch} {
		add(dkt)
		add(rekt)
	}
	return g.table
}

func (g *goals) addMeasured(work, goal, measured string, isMet bool) {
	g.add(work, goal, measured, map[bool]string{true: "yes", false: "no"}[isMet])
}

func (g *goals) addMissing(work, goal string) { g.add(work, goal, "not measured", missing) }

func (g *goals) addRaces(kind, precision string, minRatio float64, goal string) {
	work := fmt.Sprintf("%s in %s", formatCode(kind), precision)
	before := len(g.rows)
	peers := g.all.find(partPeers + "/" + kind)
	for _, r := range peers.Races {
		if !r.Fastest || r.Precision != precision {
			continue
		}
		measured := fmt.Sprintf("%s: %s, against %s for %s",
			formatRatio(r.Ratio.Median), formatMilliseconds(r.CohortMS.Median/1e3), formatMilliseconds(r.PeerMS.Median/1e3), r.Peer)
		if peers.Status == failed {
			measured += " (not all peers ran)"
		}
		g.addMeasured(work+": "+r.work(), goal, measured, r.Ratio.Median >= minRatio)
	}
	if len(g.rows) == before {
		g.addMissing(work, goal)
	}
}

func (g *goals) addComputing() {
	const work, goal = "The `train` stage of a default `dkt` job on 2.5 million answers", "The GPU computes for 80 % of its time"
	r := g.all.find(nameTracedJobs + "/" + dkt)
	if r.Status != passed {
		g.addMissing(work, goal)
		return
	}
	measured := formatPercent(r.computingFraction()) + " of " + formatSeconds(r.Pipeline.seconds("train"))
	g.addMeasured(work, goal, measured, r.computingFraction() >= 0.8)
}

// addPipeline adds the run with default settings. It also adds the run with gpu: 1, unless the default has used the GPU.
func (g *goals) addPipeline(kind string) {
	const goal, maxSeconds = "Five seconds", 5
	add := func(work string, r result) {
		if r.Status != passed {
			g.addMissing(work, goal)
			return
		}
		seconds := r.Pipeline.seconds("total")
		g.addMeasured(work, goal, formatSeconds(seconds)+" "+describeDevice(r.Pipeline), seconds <= maxSeconds)
	}
	group := jobGroup(kind, largeLog()) + "/"
	usual := g.all.find(group + string(byDefault))
	add(fmt.Sprintf("A default %s pipeline on 2.5 million answers, from the upload to the first prediction", formatCode(kind)), usual)
	forced := g.all.find(group + string(onGPU))
	isRepetition := usual.Status == passed && usual.Pipeline.trainedOnGPU()
	if forced.Status == passed && !isRepetition {
		add("The same pipeline with `gpu: 1`", forced)
	}
}

func (g *goals) addFirstStep(kind string) {
	const goal = "One second"
	work := fmt.Sprintf("From a %s task's start to its first step, with cached kernels", formatCode(kind))
	r := g.all.find(nameTracedJobs + "/" + kind)
	if r.Status != passed {
		g.addMissing(work, goal)
		return
	}
	opening := float64(r.Trace.FirstStep-r.Trace.Started) / 1000
	measured := fmt.Sprintf("%s, of which %s after it began to open the GPU", formatSeconds(r.firstStepSeconds()), formatSeconds(opening))
	g.addMeasured(work, goal, measured, r.firstStepSeconds() <= 1)
}

func (g *goals) addSearch(kind string) {
	const goal, minRatio = "Five times as fast as on the CPU cores", 5
	work := fmt.Sprintf("A %s pipeline with a search of twelve trials and default settings", formatCode(kind))
	group := partSearch + "/" + kind + "/"
	usual, cpu := g.all.find(group+string(byDefault)), g.all.find(group+string(onCPU))
	if usual.Status != passed || cpu.Status != passed {
		g.addMissing(work, goal)
		return
	}
	seconds, cpuSeconds := usual.Pipeline.seconds("total"), cpu.Pipeline.seconds("total")
	ratio := cpuSeconds / seconds
	measured := fmt.Sprintf("%s: %s %s, against %s",
		formatRatio(ratio), formatSeconds(seconds), describeDevice(usual.Pipeline), formatSeconds(cpuSeconds))
	g.addMeasured(work, goal, measured, ratio >= minRatio)
}
