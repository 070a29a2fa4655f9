package stagekind

import "cohort/dataplane/featurelevel"

// Stage kinds for testing a cluster. Noop ends immediately, and Idle runs until it is stopped.
const (
	Noop Kind = "noop"
	Idle Kind = "idle"
)

var (
	_ = defineKind(Noop, Definition{Levels: []int{featurelevel.Initial}, FailsExternally: true, Listed: []string{"graph"}, Settings: func() Settings { return &NoopSettings{} }})
	_ = defineKind(Idle, Definition{Levels: []int{featurelevel.Initial}, Listed: []string{"graph"}, Service: true})
)

// NoopSettings can make a noop stage fail, to test retries and alerts.
type NoopSettings struct {
	FailAttempts int `yaml:"fail_attempts" json:"fail_attempts,omitempty"` // how many attempts fail before one succeeds
}

// Check implements Settings.
func (s *NoopSettings) Check(report func(key, format string, args ...any)) {
	if s.FailAttempts < 0 {
		report("fail_attempts", "is %d; it must be 0 or more", s.FailAttempts)
	}
}
