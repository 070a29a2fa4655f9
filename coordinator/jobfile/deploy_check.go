package jobfile

import (
	"errors"
	"fmt"
	"math"

	"cohort/dataplane/support/duration"
)

// maxReplicas is the maximum number of replicas of a deployment.
const maxReplicas = 100

const (
	// DefaultCacheMB is the size of the cache that replicas share, until their worker sizes the cache from its memory.
	DefaultCacheMB = 256
	maxCacheMB     = 1 << 20 // the maximum of DeploySpec.CacheMB
)

// Check returns all errors in a deployment's settings. Each message starts with path and the field's key.
func (s DeploySpec) Check(path string) error {
	var faults []error
	s.check(func(key, format string, args ...any) {
		faults = append(faults, fmt.Errorf("%s.%s %s", path, key, fmt.Sprintf(format, args...)))
	})
	return errors.Join(faults...)
}

// check validates the settings. It passes each error to the callback, with the key of the invalid field.
func (s DeploySpec) check(at func(key, format string, args ...any)) {
	if s.Replicas < 1 || s.Replicas > maxReplicas {
		at("replicas", "is %d; it must be from 1 to %d", s.Replicas, maxReplicas)
	}
	if s.Strategy != "blue-green" && s.Strategy != "canary" {
		at("strategy", "is %q; it must be blue-green or canary", s.Strategy)
	}
	if s.Strategy == "canary" && len(s.Canary) == 0 {
		at("canary", "is empty: list the traffic percentage of each step, such as [10, 50]")
	}
	last := 0
	for _, percent := range s.Canary {
		if percent <= last || percent > 99 {
			at("canary", "is %v; the percentages must increase and be from 1 to 99", s.Canary)
			break
		}
		last = percent
	}
	if s.CacheMB < 0 || s.CacheMB > maxCacheMB {
		at("cache_mb", "is %d; it must be from 1 to %d, or 0 for the cache that a worker's replicas share", s.CacheMB, maxCacheMB)
	}
	s.checkThresholds(at)
}

func (s DeploySpec) checkThresholds(at func(key, format string, args ...any)) {
	for _, d := range []struct{ key, value string }{{"hold", s.Hold}, {"for", s.For}} {
		if t, err := duration.Parse(d.value); d.value != "" && (err != nil || t <= 0) {
			at(d.key, "%q is not a duration such as 30s or 5m", d.value)
		}
	}
	for _, b := range []struct {
		key          string
		value, limit float64
	}{{"error_rate", s.ErrorRate, 1}, {"p99_ms", s.P99MS, math.MaxFloat64}, {"calibration", s.Calibration, 1}} {
		switch {
		case !(b.value >= 0): // also rejects NaN
			at(b.key, "is %v; it must be positive, or 0 to disable the check", b.value)
		case b.value > b.limit:
			at(b.key, "is %v; the maximum is %v", b.value, b.limit)
		}
	}
}

// HoldMS returns Hold in milliseconds, 0 if it is not set.
func (s DeploySpec) HoldMS() int64 { return parseMilliseconds(s.Hold) }

// ForMS returns For in milliseconds, 0 if it is not set.
func (s DeploySpec) ForMS() int64 { return parseMilliseconds(s.For) }

// parseMilliseconds returns a duration in milliseconds, 0 if it is not valid.
func parseMilliseconds(text string) int64 {
	d, err := duration.Parse(text)
	if err != nil {
		return 0
	}
	return d.Milliseconds()
}

// DeploySpec configures how a pipeline's model is deployed and served. If the new version exceeds `error_rate`,
// `p99_ms` or `calibration`, traffic is rolled back automatically to the previous version. A threshold of 0 disables
// its check. See `cohort docs deployment`.
type DeploySpec struct {
	// Replicas is the number of replicas of the model, from 1 to 100.
	Replicas int `yaml:"replicas" json:"replicas"`
	// Strategy is the rollout strategy: `blue-green` (all traffic at once) or `canary` (in steps).
	Strategy string `yaml:"strategy" json:"strategy,omitempty"`
	// Canary is the percentage of traffic that the new version receives in each canary step, before it receives all traffic.
	// It requires `strategy: canary`.
	Canary []int `yaml:"canary" json:"canary,omitempty"`
	// Hold is how long each canary step is monitored. It requires `strategy: canary`.
	Hold string `yaml:"hold" json:"hold,omitempty"`
	// ErrorRate is the maximum fraction of failed requests.
	ErrorRate float64 `yaml:"error_rate" json:"error_rate"`
	// P99MS is the maximum 99th-percentile latency, in milliseconds. A slower version is rolled back only if the
	// previous version is clearly faster on the same requests, or has no replica.
	P99MS float64 `yaml:"p99_ms" json:"p99_ms"`
	// Calibration is the maximum bias: the difference between the mean prediction and the fraction of correct answers.
	// A new version is rolled back if its log loss is significantly worse than the previous version's, and it has
	// either a lower AUC or a clearly larger bias above this limit. Otherwise, excess bias raises a drift alert. 0
	// disables both.
	Calibration float64 `yaml:"calibration" json:"calibration"`
	// For is how long a threshold must be exceeded before traffic is rolled back.
	For string `yaml:"for" json:"for,omitempty"`
	// CacheMB is the size of each replica's cache of knowledge states, in MiB. It does not affect predictions. If it
	// is set, the scheduler reserves this memory for each replica. By default, a worker's replicas share half of the
	// worker's spare memory.
	CacheMB int64 `yaml:"cache_mb,omitempty" json:"cache_mb,omitempty"`
}

// DefaultDeploy returns the defaults of a deployment.
func DefaultDeploy() DeploySpec {
	return DeploySpec{Replicas: 2, Strategy: "blue-green", Canary: []int{10, 50}, Hold: "5m", ErrorRate: 0.02, P99MS: 250, Calibration: 0.15, For: "30s"}
}
