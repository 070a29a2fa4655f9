package jobview

import (
	"slices"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// maxCachedWarnings is the capacity of the warnings cache, in jobs. A full cache is emptied.
const maxCachedWarnings = 256

// jobWarnings caches the warnings of job files, because clients poll jobs and parsing a file can be slow.
type jobWarnings struct {
	mu    sync.Mutex
	byJob map[string][]string // keyed by job ID and file hash
}

// of returns the job's stored warning, followed by the warnings of its file.
func (c *jobWarnings) of(j *wire.Job) string {
	all := c.ofFile(j)
	if j.Warning != "" {
		all = slices.Concat([]string{j.Warning}, all)
	}
	return strings.Join(all, "; ")
}

func (c *jobWarnings) ofFile(j *wire.Job) []string {
	key := j.ID + "/" + j.SpecHash
	c.mu.Lock()
	all, ok := c.byJob[key]
	c.mu.Unlock()
	if ok {
		return all
	}
	all = jobfile.SubmissionWarnings([]byte(j.Spec), time.UnixMilli(j.Submitted))
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byJob == nil || len(c.byJob) >= maxCachedWarnings {
		c.byJob = map[string][]string{}
	}
	c.byJob[key] = all
	return all
}
