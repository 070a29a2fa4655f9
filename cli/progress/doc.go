// Package progress draws a running job for the command line. [Bars] draws progress bars on a terminal, and [Plain]
// writes a plain-text log for pipes and CI. Both start with the stage graph if the job has several stages. For a job
// with more than 40 stages, both print only the number of stages in each status.
//
// The package does not call the API. The caller polls the job, passes each view of it to Show, and calls End once at
// the end. All calls must come from one goroutine.
//
// The package also holds the formatting functions that the commands share with these displays.
package progress
