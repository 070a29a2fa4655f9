package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"text/tabwriter"
	"time"
)

// Parameters of the comparison of two binaries. As in measureRequests, a student has about two attempts per segment.
const (
	busyStudents   = 2000 // students per round whom the clients serve as fast as they can
	steadyStudents = 1000 // students per round who are served at steadyRate
	roundStudents  = busyStudents + steadyStudents
	roundAttempts  = 2   // per student
	steadyRate     = 500 // requests per second; about the peak of a million students
)

// comparedRows names the costs that measureRound returns.
func comparedRows() []string {
	return []string{
		fmt.Sprintf("cold read, %d clients", clients), fmt.Sprintf("attempt, %d clients", clients),
		fmt.Sprintf("cold read, %d/s", steadyRate), fmt.Sprintf("attempt, %d/s", steadyRate),
		fmt.Sprintf("next of %d skills", skills), fmt.Sprintf("next of %d items", candidateSkills*itemsPerSkill),
	}
}

// compare measures the CPU time of a read, an attempt and a next question with two binaries. Both clusters run
// throughout, and take turns to receive requests.
func compare(ctx context.Context, o options, out io.Writer, log *slog.Logger) error {
	if need := firstOther + o.pairs*roundStudents; o.pairs < 1 || o.small < need {
		return fmt.Errorf("invalid flags: -pairs must be at least 1 and -small at least %d, so that no student is read twice", need)
	}
	var sides [2]*cluster
	for k, name := range []string{"before", "after"} {
		side := o
		side.binary = []string{o.before, o.binary}[k]
		c, err := newCluster(side, name, newWorkload(o.small, o.active, time.Now()), false, log) //nolint:contextcheck // finding free ports does not block
		if err != nil {
			return err
		}
		defer c.API.Close()
		defer c.Close()
		if err := c.restore(ctx, c.workload); err != nil {
			return err
		}
		if err := c.rebuildAndDeploy(ctx, &costs{}); err != nil {
			return err
		}
		sides[k] = c
	}
	var rounds [2][][]float64
	for pair := range o.pairs {
		for _, k := range []int{pair % 2, 1 - pair%2} {
			round, err := sides[k].measureRound(ctx, pair, o.pairs)
			if err != nil {
				return err
			}
			sides[k].log.Info("finished a round", "pair", pair+1, "cpu_seconds", fmt.Sprintf("%.6f", round))
			rounds[k] = append(rounds[k], round)
		}
	}
	return reportPairs(out, rounds[0], rounds[1])
}

// measureRound returns the costs that comparedRows names. No two rounds use the same student.
func (c *cluster) measureRound(ctx context.Context, round, rounds int) ([]float64, error) {
	student := func(k int) int { return c.sample(k*rounds+round, roundStudents*rounds) }
	var busy, steady costs
	if err := c.measureStudents(ctx, &busy, traffic{}, busyStudents, roundAttempts, student); err != nil {
		return nil, err
	}
	err := c.measureStudents(ctx, &steady, traffic{rate: steadyRate}, steadyStudents, roundAttempts, func(k int) int { return student(busyStudents + k) })
	if err != nil {
		return nil, err
	}
	next, err := c.measureNext(ctx, busyStudents, student)
	return append([]float64{busy.coldRead, busy.attempt, steady.coldRead, steady.attempt}, next...), err
}

// reportPairs prints each cost's medians, and the median and range of its paired ratios. The costs are indexed by round
// and then by row.
func reportPairs(out io.Writer, before, after [][]float64) error {
	text := []byte("CPU ms per request\tbefore\tafter\tafter/before\trange\n")
	for row, name := range comparedRows() {
		var olds, news, ratios []float64
		for k := range before {
			olds = append(olds, before[k][row])
			news = append(news, after[k][row])
			ratios = append(ratios, after[k][row]/before[k][row])
		}
		text = fmt.Appendf(text, "%s\t%.3f\t%.3f\t%.2f\t%.2f to %.2f\n", name, 1e3*median(olds), 1e3*median(news), median(ratios), slices.Min(ratios), slices.Max(ratios))
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	_, err := fmt.Fprintf(table, "%s\nMedians of %d pairs. CPU is the sum over all nodes, minus their idle load.\n", text, len(before))
	return errors.Join(err, table.Flush())
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
