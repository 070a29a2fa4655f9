package server

import (
	"os"
	"os/signal"
	"reflect"
	"syscall"

	"github.com/urfave/cli/v2"

	"cohort/cli/inprocess"
	"cohort/cli/node"
)

// notifyHangup returns a channel that receives SIGHUP, so that the signal no longer kills the process. The caller must
// call stop.
func notifyHangup() (received <-chan os.Signal, stop func()) {
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGHUP)
	return c, func() { signal.Stop(c) }
}

// reloadCoordinator rereads a coordinator's configuration file and applies the settings that can change at run time. If
// the file is invalid, nothing changes. It updates f to the settings in effect.
func (p *program) reloadCoordinator(c *cli.Context, n *node.CoordinatorNode, log inprocess.Logging, f *node.CoordinatorFile) {
	next, _, err := readCoordinatorFile(c)
	if err == nil {
		err = n.Reload(next.Alerts, next.Coordinator().Backups)
	}
	if err == nil {
		err = log.SetLevel(c, next.Log)
	}
	if err != nil {
		log.LogReloadErrors(err)
		return
	}
	changed := changedKeys(*f, next)
	f.Log = next.Log
	f.Alerts = next.Alerts
	f.Backup = next.Backup
	log.ReportReload(changed, changedKeys(*f, next))
}

// reloadWorker is like reloadCoordinator, but for a worker. Only the log level can change at run time.
func (p *program) reloadWorker(c *cli.Context, log inprocess.Logging, f *node.WorkerFile) {
	next, _, err := readWorkerFile(c)
	if err == nil {
		err = log.SetLevel(c, next.Log)
	}
	if err != nil {
		log.LogReloadErrors(err)
		return
	}
	changed := changedKeys(*f, next)
	f.Log = next.Log
	log.ReportReload(changed, changedKeys(*f, next))
}

// changedKeys returns the keys whose values differ between two files of the same kind.
func changedKeys[T any](old, next T) []string {
	keys := []string{}
	a, b := reflect.ValueOf(old), reflect.ValueOf(next)
	for k := range a.NumField() {
		if !reflect.DeepEqual(a.Field(k).Interface(), b.Field(k).Interface()) {
			keys = append(keys, a.Type().Field(k).Tag.Get("yaml"))
		}
	}
	return keys
}
