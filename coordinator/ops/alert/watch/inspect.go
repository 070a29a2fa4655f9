package watch

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
)

// shared is what the watcher's goroutine shares with requests.
type shared struct {
	file          atomic.Pointer[Settings] // from this coordinator's configuration file
	leaderChanges atomic.Int64
}

func (c *Config) currentSettings() Settings {
	return c.effective(*c.shared.file.Load(), c.State.Read().AlertSettings())
}

// listConditions evaluates all conditions now, with new health reports.
func (c *Config) listConditions(r *http.Request) ([]wire.AlertCondition, error) {
	w := &watcher{Config: *c, settings: c.currentSettings()}
	now := time.Now()
	w.fetchHealthReports(r.Context(), now)
	v := c.State.Read()
	return alert.Conditions(alert.Input{View: v, Facts: w.facts(r.Context(), v), Rules: w.settings.Rules, Now: now.UnixMilli()}), nil
}

func (c *Config) testReceivers(r *http.Request) ([]wire.ReceiverTest, error) {
	text := fmt.Sprintf("This is a test message from coordinator %s, requested by %s. No action is needed", c.ID, access.Of(r.Context()).Name)
	return notify.SendTest(r.Context(), c.currentSettings().Receivers, text), nil
}
