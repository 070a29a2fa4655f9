// Package cachesize divides a coordinator's memory among the caches of the student API. Together they take less than half of it,
// because the garbage collector needs about as much again. No response depends on the contents of these caches.
package cachesize

import "cmp"

// Memory is the number of bytes that a coordinator may use. 0 means that it is unknown, and stands for 2 GiB.
type Memory int64

func (m Memory) percent(n int64) int64 { return cmp.Or(int64(m), 2<<30) / 100 * n }

// Selections returns the capacity for the descriptions of students' attempts, which take 4 to 12 bytes per attempt.
func (m Memory) Selections() int64 { return m.percent(4) }

// Progress returns the capacity for students' progress, which takes about 300 bytes per practised skill.
func (m Memory) Progress() int64 { return m.percent(12) }

// Experience returns the capacity for the monitor's summaries of students, which take about 25 bytes per answered item.
func (m Memory) Experience() int64 { return m.percent(10) }

// Joins returns the capacity for joined histories, which take up to about 220 bytes per exported answer.
func (m Memory) Joins() int64 { return m.percent(14) }

// Exports returns the capacity for students' exported answers, which are needed only while they are joined.
func (m Memory) Exports() int64 { return m.percent(2) }

// Exclusions returns the capacity for the positions of excluded answers.
func (m Memory) Exclusions() int64 { return m.percent(1) }
