package routes

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// admitModel calls propose unless expand.CheckSharedLog rejects the job file. Of two files that arrive together, the second is
// checked only after the first is stored.
func (a *api) admitModel(spec jobfile.Spec, replaced string, propose func() (wire.SubmitReply, error)) (wire.SubmitReply, error) {
	if !expand.JoinsSharedLog(a.State.Read(), spec) {
		return propose()
	}
	a.admitting.Lock()
	defer a.admitting.Unlock()
	if err := expand.CheckSharedLog(a.State.Read(), spec, replaced); err != nil {
		return wire.SubmitReply{}, service.Invalid("%v", err)
	}
	return propose()
}
