// Package limits measures how quickly a real process with 512 MB of memory rejects oversized input:
//
//	go test -run '^$' -bench Oversized -benchtime 1x ./bench/limits
//
// The process is "cohort dev", which runs the coordinator, a worker and a replica together. It needs
// Linux. COHORT_BINARY names a binary to measure in place of a fresh build.
package limits
