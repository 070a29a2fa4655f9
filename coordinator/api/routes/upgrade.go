package routes

import (
	"net/http"

	"cohort/coordinator/wire"
)

// finishUpgrade raises the feature level to the highest that all voters know. If it is that
// already, nothing changes.
func (a *api) finishUpgrade(w http.ResponseWriter, r *http.Request) error {
	v := a.State.Read()
	u := wire.UpgradeOf(v.Level(), a.Members.List()).WithWorkers(v.Nodes(nil))
	if !u.Pending() {
		return writeAnswer(w, v.Index(), u)
	}
	if err := u.Check(); err != nil {
		return err
	}
	out, err := a.propose(r, wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: u.Next})
	if err != nil {
		return err
	}
	return writeAnswer(w, out.Index, wire.Upgrade{Level: u.Next, Next: u.Next})
}
