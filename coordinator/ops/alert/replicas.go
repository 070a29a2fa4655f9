package alert

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"cohort/coordinator/jobfile"
)

// maxClockSkew is how far a coordinator's clock may be from the median of all coordinators' clocks. It is well above
// the measurement error.
const maxClockSkew = 10 * time.Second

// findClockSkew adds the coordinators whose clock is more than maxClockSkew from the median of all clocks.
func findClockSkew(in Input, add func(string, problem)) {
	sorted := slices.Sorted(maps.Values(in.Facts.ClockOffsets))
	for id, offset := range in.Facts.ClockOffsets {
		if (offset - sorted[len(sorted)/2]).Abs() > maxClockSkew {
			add(jobfile.WhenClockSkew, problem{
				key: id, labels: map[string]string{"coordinator": id},
				text: fmt.Sprintf("the clock of coordinator %s differs from the others by more than %v", id, maxClockSkew),
				todo: "Run \"cohort doctor\" to see the difference, and correct the machine's time synchronization",
			})
		}
	}
}

// findStateMismatch compares the state hashes of the coordinators that have hashed the same Raft index. It adds each
// coordinator whose hash is not shared by a majority of them.
func findStateMismatch(in Input, add func(string, problem)) {
	for id, c := range in.Facts.Checkups {
		compared := 0
		equal := 0
		for _, other := range in.Facts.Checkups {
			if other.StateIndex == c.StateIndex {
				compared++
				if other.StateHash == c.StateHash {
					equal++
				}
			}
		}
		if 2*equal <= compared {
			add(jobfile.WhenStateMismatch, problem{
				key: id, labels: map[string]string{"coordinator": id},
				text: fmt.Sprintf("the replicated state of coordinator %s differs from that of the others", id),
				todo: "Stop it, move its data_dir aside, and start it with an empty one. Keep the old directory, and report the bug",
			})
		}
	}
}

// findDiskFaults adds the coordinators whose writes stall or fail.
func findDiskFaults(in Input, add func(string, problem)) {
	for id, c := range in.Facts.Checkups {
		if c.DiskFault != "" {
			add(jobfile.WhenDiskFault, problem{
				key: id, labels: map[string]string{"coordinator": id},
				text: fmt.Sprintf("writes to the disk of coordinator %s stall or fail", id),
				todo: "Check the machine's kernel log, and repair or replace the disk that holds its data_dir",
			})
		}
	}
}
