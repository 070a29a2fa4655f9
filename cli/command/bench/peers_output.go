package bench

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/cli/humanize"
)

const peersLegend = "The rates are answers per second. SPEEDUP is cohort's rate divided by the peer's, with its range over the runs. " +
	"A speedup above 1 means that cohort is faster. The losses show that both train the same model."

func peersCaption(c *cli.Context, race peerRace) caption {
	about := caption{data: describeEvents(c, "simulated students"), legend: peersLegend}
	var model string
	switch r := race.(type) {
	case *bench.Race:
		model = fmt.Sprintf("dkt model with hidden size %d and batch size %d", r.Epoch.Config.Shape.Hidden, r.Epoch.Config.Batch)
		about.data = describeDKTData(r.Epoch, about.data)
	case *bench.ReKTRace:
		model = fmt.Sprintf("rekt model with hidden size %d", r.Load.Shape.Hidden)
	}
	about.subject = fmt.Sprintf("Training speed of cohort and its peers for a %s; cohort runs %s", model, describeDevice(deviceOf(c)))
	return about
}

// printPeers prints the comparisons, the peers' versions, and why any peers were skipped.
func (p *program) printPeers(about caption, m bench.Machine, count int, all []bench.Versus, skipped []error) error {
	if p.Format == "table" {
		p.printHeading(about, m, count)
	}
	var rows [][]string
	var versions []string
	for _, v := range all {
		rows = append(rows, []string{
			describeWorkload(v.Event), v.Label, humanize.GroupDigits(int64(v.Own.Median)), humanize.GroupDigits(int64(v.Rates.Median)),
			fmt.Sprintf("%.1f (%.1f to %.1f)", v.Ratio.Median, v.Ratio.Min, v.Ratio.Max), fmt.Sprintf("%.5f", v.Want), fmt.Sprintf("%.5f", v.Loss),
		})
		if !slices.Contains(versions, v.Code) {
			versions = append(versions, v.Code)
		}
	}
	p.Printf("\n")
	err := p.PrintTable("WORKLOAD | PEER | COHORT RATE | PEER RATE | SPEEDUP | COHORT LOSS | PEER LOSS", rows)
	if err != nil {
		return err
	}
	p.Printf("\n")
	p.printProse(about.legend, "Peers: "+strings.Join(versions, "; "))
	if p.Format != "table" { // a wrapped error could be read as a configuration line of Go's benchmark format
		return nil
	}
	for _, reason := range skipped {
		p.printProse("Skipped: " + reason.Error())
	}
	return nil
}

// describeWorkload returns a bench.Versus.Event in plain words.
func describeWorkload(event string) string {
	batch, isReKT := strings.CutPrefix(event, "rekt/B=")
	switch {
	case isReKT:
		return "steps with batch size " + batch
	case event == "dense":
		return "gradients of one step"
	}
	return "whole epoch"
}
