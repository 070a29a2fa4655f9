package scale

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"cohort/dkt/simulate"
)

var (
	answersFlag = flag.Int("answers", 2_000_000, "the approximate number of answers in the log of BenchmarkScalePipeline")
	compareFlag = flag.String("compare", "", "the absolute path of another cohort binary that BenchmarkScalePipeline also measures")
)

// weeks is the number of files in the log. The last file adds 2 % to the others.
const weeks = 51

// BenchmarkScalePipeline measures a weekly run of the README's scheduled job on throttled workers, from the trigger until
// the new version is live. Its defaults are -workers 8 -skills 500 -rounds 3. Only training is distributed unless
// the first 50 files have at least wire.MinDividedEvents answers.
func BenchmarkScalePipeline(b *testing.B) {
	counts := append([]int{1}, numbers(b, flagOr("workers", "8"))...)
	if slices.Max(counts) > throttleSlots {
		b.Fatalf("-workers: at most %d workers can be throttled", throttleSlots)
	}
	rounds := numbers(b, flagOr("rounds", "3"))[0]
	names := []string{"working tree"}
	binaries := []string{thisRelease(b).Binary}
	if *compareFlag != "" {
		names = append(names, "compared binary")
		binaries = append(binaries, *compareFlag)
	}
	for _, skills := range numbers(b, flagOr("skills", "500")) {
		files, answers := writeWeeklyFiles(b, skills)
		f := figures{}
		for round := range rounds {
			alone := make([]weeklyCost, len(binaries))
			for _, workers := range counts {
				for k, binary := range binaries {
					label := fmt.Sprintf("%s, %d workers", names[k], workers)
					c := measureWeeklyRun(b, binary, workers, files)
					fmt.Fprintf(os.Stdout, "round %d, %s: %.1f s\n%s\n", round+1, label, c.wall.Seconds(), c.stages)
					alone[k] = cmp.Or(alone[k], c)
					if c.weights != alone[k].weights {
						b.Fatalf("%s: weights = %s, want %s as with 1 worker", label, c.weights, alone[k].weights)
					}
					f.add(c.wall.Seconds(), "%s: seconds", label)
					f.add(c.coordinatorCPU.Seconds(), "%s: CPU seconds of the coordinator", label)
					f.add(alone[k].wall.Seconds()/c.wall.Seconds(), "%s: speedup", label)
				}
			}
		}
		fmt.Fprintf(os.Stdout, "%d answers, %d items: median (range) of %d rounds\n%s\n", answers, 40*skills, rounds, f)
	}
}

// flagOr returns the value of a flag that the command line sets, and otherwise fallback.
func flagOr(name, fallback string) string {
	value := fallback
	flag.Visit(func(f *flag.Flag) {
		if f.Name == name {
			value = f.Value.String()
		}
	})
	return value
}

// writeWeeklyFiles divides a simulated log into files of equal length, and returns their paths in order of time. The
// timestamps span only one week, so the job's training window includes every answer.
func writeWeeklyFiles(b *testing.B, skills int) (paths []string, answers int) {
	b.Helper()
	const answersPerStudent = 59
	config := simulate.DefaultConfig()
	config.Students = *answersFlag / answersPerStudent
	config.Skills = skills
	var log bytes.Buffer
	_, err := simulate.WriteInterleaved(&log, config)
	check(b, err)

	lines := slices.Collect(bytes.Lines(log.Bytes()))
	header, rows := lines[:1], lines[1:]
	dir := b.TempDir()
	for week := range weeks {
		from, to := week*len(rows)/weeks, (week+1)*len(rows)/weeks
		text := bytes.Join(slices.Concat(header, rows[from:to]), nil)
		path := filepath.Join(dir, fmt.Sprintf("week-%02d.csv", week+1))
		check(b, os.WriteFile(path, text, 0o600))
		paths = append(paths, path)
	}
	return paths, len(rows)
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
