package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/simulate"
)

// troubled is a simulated cluster with the worker w1, in which a test triggers an alert condition.
type troubled struct {
	*simCluster
	api         *client.Client
	live        *fakeGateways
	machines    machines
	certificate atomic.Int64 // expiry of c1's certificate, in Unix seconds

	broken, panicked atomic.Bool // see brokenGateways
}

// brokenGateways is a fakeGateways that panics while the cluster's broken flag is set.
type brokenGateways struct {
	*fakeGateways
	cluster *troubled
}

func (g brokenGateways) Live(model string) map[int]wire.LiveStats {
	if g.cluster.broken.Load() {
		g.cluster.panicked.Store(true)
		panic("a bug")
	}
	return g.fakeGateways.Live(model)
}

// conditions maps each alert condition to a function that triggers the condition. Calling the returned end function
// resolves it.
var conditions = map[string]func(s *troubled) (end func()){
	jobfile.WhenJobFailed: func(s *troubled) func() {
		s.submit("name: broken\nkind: graph\nstages: [{name: one, kind: noop, settings: {fail_attempts: 100}}]\n")
		return func() { s.submit(graphJob("broken")) }
	},
	jobfile.WhenWaiting: func(s *troubled) func() {
		s.must(s.api.Drain(s.t.Context(), "w1"))
		s.submit(graphJob("waits"))
		return func() { s.must(s.api.Undrain(s.t.Context(), "w1")) }
	},
	jobfile.WhenWorkerLost: (*troubled).loseWorker,
	jobfile.WhenWorkerSuspended: func(s *troubled) func() {
		machine := &workerMachine{}
		s.configureWorker = machine.install
		s.startWorker("w2")
		machine.set(fullDisk)
		return func() { machine.set(healthy) }
	},
	jobfile.WhenLinkBroken: func(s *troubled) func() {
		s.startWorker("w2")
		s.net.Mute("w1", "w2")
		job := s.pipeline(simulate.Config{Students: 40, Skills: 3, Answers: 10, Seed: 1}, "")
		// With a minimum of one, a worker could finish this short job before the other has tried to connect.
		s.submit(strings.Replace(job, "workers: 1", "workers: {min: 2, max: 2}", 1))
		return func() { s.net.Heal("w1") }
	},
	jobfile.WhenNoWorkers: (*troubled).loseWorker,
	jobfile.WhenSkipped: func(s *troubled) func() {
		_, err := s.api.PutSchedule(s.t.Context(), wire.ScheduleRequest{
			Spec: "name: stuck\nkind: graph\nstages: [{name: one, kind: idle}]\nschedule: '* * * * *'\n",
		})
		s.must(err)
		return func() {
			_, err := s.api.PauseSchedule(s.t.Context(), "stuck", wire.CheckRequest{})
			s.must(err)
		}
	},
	jobfile.WhenLate: func(s *troubled) func() {
		_, err := s.api.PutSchedule(s.t.Context(), wire.ScheduleRequest{
			Spec: "name: yearly\nkind: graph\nstages: [{name: one, kind: idle}]\nschedule: {cron: '0 0 1 7 *', finish_by: 1m}\n",
		})
		s.must(err)
		_, err = s.api.TriggerSchedule(s.t.Context(), "yearly")
		s.must(err)
		return func() {
			jobs, err := s.api.Jobs(s.t.Context())
			s.must(err)
			_, err = s.api.Stop(s.t.Context(), jobs[0].ID, wire.StopRequest{})
			s.must(err)
		}
	},
	jobfile.WhenDataGate: func(s *troubled) func() {
		s.submit(s.pipeline(simulate.Config{Students: 60, Skills: 4, Answers: 10, Seed: 5}, "validate: {min_events: 1000000}"))
		return func() { s.submit(graphJob("weekly")) }
	},
	jobfile.WhenDrift: func(s *troubled) func() {
		job := s.pipeline(simulate.Config{Students: 300, Skills: 30, Answers: 40, Seed: 5}, "")
		accepted := s.submit(job)
		s.await("a run whose data are accepted", time.Hour, func() bool { return s.status(s.api, accepted).Status.Final() })
		s.submit(strings.Replace(job, "window: 20", "window: 20, columns: {skill: skill_name}", 1)) // other skill IDs
		return func() { s.submit(graphJob("weekly")) }
	},
	jobfile.WhenRolledBack: func(s *troubled) func() {
		s.deployTwoVersions()
		s.live.see(2, wire.LiveStats{Version: 2, Requests: 100, Errors: 50})
		return func() {
			s.live.see(2, wire.LiveStats{Version: 2, Requests: 100})
			_, err := s.api.StartDeployment(s.t.Context(), "rasch", wire.DeployRequest{Version: 2, Spec: deployment, Auto: true})
			s.must(err)
		}
	},
	jobfile.WhenDegraded: func(s *troubled) func() {
		_, lose := s.deploy()
		lose()
		return func() {
			_, err := s.api.StopDeployment(s.t.Context(), "rasch", wire.UndeployRequest{})
			s.must(err)
		}
	},
	jobfile.WhenWrongKey: func(s *troubled) func() {
		s.runTutor(s.api, tutorLog(false), noGates)
		return func() {
			_, err := s.api.StopDeployment(s.t.Context(), "tutor", wire.UndeployRequest{})
			s.must(err)
		}
	},
	jobfile.WhenLeaderFlaps: func(s *troubled) func() {
		for range 3 {
			_, err := s.api.TransferLeadership(s.t.Context(), "")
			s.must(err)
			sleep(10 * time.Second)
		}
		return func() { sleep(alert.FlapWindow) }
	},
	jobfile.WhenBackupLate: func(s *troubled) func() {
		s.must(os.WriteFile(s.place(), nil, 0o600)) // a file is in the way of the backup directory
		s.submit(graphJob("to-be-saved"))
		return func() { s.must(os.Remove(s.place())) }
	},
	jobfile.WhenBlobLost: func(s *troubled) func() {
		hash := sealedSegment(s.t, s.api)
		content := s.removeBlob(hash, s.ids...)
		return func() {
			_, err := lake.Write(s.t.Context(), s.api.Blobs(), content)
			s.must(err)
		}
	},
	jobfile.WhenCoordinatorLost: func(s *troubled) func() {
		lost := s.leader()
		s.stopCoordinator(lost, false)
		return func() { s.startCoordinator(lost) }
	},
	jobfile.WhenTwoVoters: func(s *troubled) func() {
		removed := s.followers()[0]
		s.removeLostCoordinator(removed)
		return func() { s.rejoin(removed, func(*coordinator.Config) {}) }
	},
	jobfile.WhenQuorumLost: func(s *troubled) func() {
		s.stopCoordinator("c1", false)
		s.stopCoordinator("c2", false)
		return func() { s.startCoordinator("c1") }
	},
	jobfile.WhenDiskFull: func(s *troubled) func() {
		var free atomic.Int64
		free.Store(1 << 29)
		s.startFakeWorker("small", func() *wire.MachineUse { return &wire.MachineUse{Disk: 10 << 30, DiskFree: free.Load()} })
		return func() { free.Store(5 << 30) }
	},
	jobfile.WhenServicePanic: func(s *troubled) func() {
		s.deployTwoVersions()
		s.broken.Store(true)
		s.await("a panic", time.Minute, func() bool { return s.panicked.Load() })
		// The leader keeps accepting and running jobs while its checks of the live statistics panic.
		s.must(s.api.Undrain(s.t.Context(), "w1"))
		s.must(s.api.Drain(s.t.Context(), "host"))
		id := s.submit(graphJob("meanwhile"))
		s.await("a job", time.Minute, func() bool { return s.status(s.api, id).Status == wire.Done })
		return func() {
			s.broken.Store(false)
			sleep(alert.PanicWindow)
		}
	},
	jobfile.WhenOverloaded: func(s *troubled) func() {
		ctx, cancel := context.WithCancel(s.t.Context())
		var requests sync.WaitGroup
		for c := s.coordinators["c2"].Admission(); c.LastShed() == 0; synctest.Wait() {
			requests.Go(func() {
				if _, done, err := c.Admit(ctx, admission.Students, false); err == nil {
					<-ctx.Done()
					done()
				}
			})
		}
		cancel()
		requests.Wait()
		return func() { sleep(alert.OverloadWindow) }
	},
	jobfile.WhenDiskFault: func(s *troubled) func() {
		s.machines[s.leader()].disk.Freeze()
		return s.machines.healDisks
	},
	jobfile.WhenFileCorrupt: func(s *troubled) func() {
		s.stopCoordinator("c3", false)
		files := appendAuditFiles(s.simCluster, "c3", 0, 0)
		s.must(os.Truncate(files[0], 0))
		s.startCoordinator("c3")
		return func() { s.must(os.Remove(files[0])) }
	},
	jobfile.WhenClockSkew: func(s *troubled) func() {
		clock := &s.machines[s.leader()].clock
		clock.Store(int64(time.Hour))
		return func() { clock.Store(0) }
	},
	jobfile.WhenStateMismatch: func(s *troubled) func() {
		s.stopCoordinator("c3", false)
		s.startCoordinator("c3") // the restart ensures that c3 is not the leader
		s.awaitEqualStates()
		s.must(divergeState(s.coordinators["c3"]))
		sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour)))
		s.submit(graphJob("hashed"))
		return func() {
			s.stopCoordinator("c3", false)
			s.startCoordinator("c3")
		}
	},
	jobfile.WhenErasureOverdue: func(s *troubled) func() {
		const promoted = "register: {model: latin, promote: true}\ngates: {auc: 0.1, accuracy: 0.1, improvement: 0, fold_spread: 0.9}"
		job := s.submit(s.pipeline(simulate.Config{Students: 60, Skills: 4, Answers: 10, Seed: 5}, promoted))
		s.await("a model", time.Hour, func() bool { return s.status(s.api, job).Status.Final() })
		s.must(s.api.Drain(s.t.Context(), "w1")) // the retraining cannot run
		_, err := s.api.ForgetStudents(s.t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: "7"}}})
		s.must(err)
		return func() {
			_, err := s.api.TransferLeadership(s.t.Context(), "")
			s.must(err)
			sleep(30 * time.Second)
			r, err := s.api.Forgotten(s.t.Context())
			s.must(err)
			open := s.coordinators[s.leader()].State().Read().OpenAlerts(nil)
			if len(r.Models) != 1 || len(open) != 1 || !strings.Contains(open[0].Text, "latin@1") {
				s.t.Errorf("got the blocking models %+v and the incidents %+v, want latin@1 in both", r.Models, open)
			}
			s.must(s.api.Undrain(s.t.Context(), "w1"))
		}
	},
	jobfile.WhenTokenExpiring: func(s *troubled) func() {
		now := time.Now()
		token := wire.Token{ID: "quiz", Role: wire.AccessApp, Hash: strings.Repeat("a", 64), Created: now.AddDate(0, 0, -80).UnixMilli(), Expires: now.AddDate(0, 0, 10).UnixMilli()}
		_, err := proposeCommand(s.t.Context(), s.coordinators[s.leader()], wire.CmdPutToken, wire.PutToken{Token: token})
		s.must(err)
		return func() {
			_, err := proposeCommand(s.t.Context(), s.coordinators[s.leader()], wire.CmdDeleteToken, wire.DeleteToken{ID: token.ID})
			s.must(err)
		}
	},
	jobfile.WhenMaskKey: func(s *troubled) func() {
		const deployed = "register: {model: latin, promote: true}\ngates: {auc: 0.1, accuracy: 0.1, improvement: 0}\ndeploy: {replicas: 1}"
		const secret = "the mask key of the job"
		path := filepath.Join(s.t.TempDir(), "key")
		s.must(os.WriteFile(path, []byte(secret), 0o600))
		configure := s.configure
		restartWith := func(id, key string) {
			s.configure = func(c *coordinator.Config) {
				configure(c)
				c.MaskKey = []byte(key)
			}
			s.stopCoordinator(id, false)
			s.startCoordinator(id)
			s.leader()
		}
		restartWith("c1", secret)
		restartWith("c2", secret)
		restartWith("c3", "another key than that of the job")
		s.submit(s.pipeline(simulate.Config{Students: 60, Skills: 4, Answers: 10, Seed: 5}, deployed+"\nmask: {key: 'file:"+path+"'}"))
		return func() { restartWith("c3", secret) }
	},
	jobfile.WhenHistoriesStale: func(s *troubled) func() {
		const deployed = "register: {model: latin, promote: true}\ngates: {auc: 0.1, accuracy: 0.1, improvement: 0}\ndeploy: {replicas: 1}"
		const registered = "register: {model: latin}\nvalidate: {drift: false}"
		run := func(students int, keys string) {
			job := s.submit(s.pipeline(simulate.Config{Students: students, Skills: 4, Answers: 10, Seed: 5}, keys))
			s.await("the end of the run", time.Minute, func() bool { return s.status(s.api, job).Status.Final() })
		}
		run(60, deployed)
		run(58, registered)
		run(58, registered)
		return func() { run(60, registered) }
	},
	jobfile.WhenCertificateEnds: func(s *troubled) func() {
		s.certificate.Store(time.Now().Add(wire.CertificateNotice / 2).Unix())
		return func() { s.certificate.Store(time.Now().Add(2 * wire.CertificateNotice).Unix()) }
	},
}

// Each alert condition is triggered in a running cluster. It causes one notification when it fires and one when it is
// resolved.
func TestSimulatedAlerts_EachConditionFiresAndResolvesOnce(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	for _, when := range jobfile.AlertConditions() {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			begin, known := conditions[when]
			if !known {
				t.Fatal("no test brings this condition about: add it to the table of conditions")
			}
			if testing.Short() && when != jobfile.WhenJobFailed && when != jobfile.WhenCoordinatorLost {
				t.Skip("a short run simulates only two conditions")
			}
			s := seedtest.Seed(t)
			synctest.Test(t, func(t *testing.T) {
				box := &recordingReceiver{}
				s := newTroubled(t, s, when, box)
				defer s.close()
				told := func(what string, want ...string) {
					t.Helper()
					s.await(what, 20*time.Minute, func() bool { return len(box.all()) >= len(want) })
					sleep(2 * time.Minute)
					if d := cmp.Diff(append([]string{}, want...), append([]string{}, box.all()...)); d != "" {
						t.Fatalf("%s: %s", what, d)
					}
				}
				told("nothing is wrong")
				end := begin(s)
				told("the condition lasts", when+" firing 1")
				end()
				told("it is over", when+" firing 1", when+" resolved 1")
			})
		})
	}
}

// newTroubled starts a cluster with one alert rule. The rule fires once the given condition has lasted for a minute.
func newTroubled(t *testing.T, seed uint64, when string, to notify.Receiver) *troubled {
	t.Helper()
	s := &troubled{live: &fakeGateways{}, machines: newMachines(seed)}
	if when == jobfile.WhenStateMismatch {
		sleep(55 * time.Minute) // the state is hashed at the start of each hour
	}
	s.certificate.Store(time.Now().AddDate(1, 0, 0).Unix())
	s.simCluster = &simCluster{
		t: t, ids: coordinatorIDs,
		rules: []jobfile.AlertRule{{Name: when, When: when, For: "1m"}}, receivers: []notify.Named{{Receiver: to, Name: "box"}},
		configure: func(c *coordinator.Config) {
			c.Live = brokenGateways{s.live, s}
			s.machines.install(c)
			if c.ID == "c1" {
				c.CertificateEnds = func() time.Time { return time.Unix(s.certificate.Load(), 0) }
			}
			if when != jobfile.WhenBackupLate && when != jobfile.WhenBlobLost {
				return
			}
			own, err := lake.OpenDirStore(filepath.Join(c.DataDir, "blobs"))
			s.must(err)
			c.Blobs, c.Own, c.Backups = nil, own, backup.Schedule{To: s.place() + "/", Every: 10 * time.Minute}
		},
	}
	startSimCluster(s.simCluster, seed)
	s.leader()
	s.startWorker("w1")
	s.api = s.client("person")
	return s
}

// deployTwoVersions deploys version 1 and then version 2, so that the leader watches the live statistics of version 2.
func (s *troubled) deployTwoVersions() {
	w, _ := s.deploy()
	registerVersion(s.t, s.coordinators[s.leader()], w, "second")
	w.deployVersion(2, deployment)
	w.awaitDeployment("version 2", func(d wire.DeploymentView) bool { return d.Status == wire.Live && d.Routes[0].Version == 2 })
}

// place returns the backup directory.
func (s *troubled) place() string { return filepath.Join(s.dir, "backups") }

func (s *troubled) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// submit submits a job and returns its ID.
func (s *troubled) submit(spec string) string {
	s.t.Helper()
	r, err := s.api.Submit(s.t.Context(), spec)
	s.must(err)
	return r.ID
}

// pipeline uploads the answers of simulated students, and returns a pipeline job file that reads them. The YAML in the
// more argument is appended to the job file.
func (s *troubled) pipeline(students simulate.Config, more string) string {
	s.t.Helper()
	var events bytes.Buffer
	_, err := simulate.WriteCSV(&events, students)
	s.must(err)
	hash, _, err := s.blobs.Put(s.t.Context(), &events)
	s.must(err)
	return fmt.Sprintf("name: weekly\nkind: pipeline\ndata: {events: \"sha256:%s\", window: 20}\nmodel: {embed: 4, hidden: 4}\ntrain: {workers: 1, epochs: 1}\n%s\n", hash, more)
}

// loseWorker stops the only worker without draining it, and returns a function that restarts it.
func (s *troubled) loseWorker() func() {
	s.t.Helper()
	s.must(s.workers["w1"].Close())
	delete(s.workers, "w1")
	return func() { s.startWorker("w1") }
}

// startFakeWorker starts a fake worker that renews its lease and reports its machine's load in the background. It sends
// other requests only when the test tells it to. Calling lose stops the renewals.
func (s *troubled) startFakeWorker(id string, machine func() *wire.MachineUse) (w *fakeWorker, lose func()) {
	s.t.Helper()
	w = &fakeWorker{t: s.t, api: s.client(id), id: id}
	w.register("s1")
	ended := make(chan struct{})
	lose = sync.OnceFunc(func() { close(ended) })
	s.t.Cleanup(lose)
	go func() {
		for {
			select {
			case <-ended:
				return
			case <-time.After(time.Second):
				_, _ = w.api.Renew(s.t.Context(), id, wire.RenewRequest{Session: "s1", Machine: machine()}) // the next iteration retries
			}
		}
	}()
	return w, lose
}

// deployment is the specification of the test model's deployment.
var deployment = jobfile.DeploySpec{Replicas: 1, Strategy: "blue-green", ErrorRate: 0.02, For: "10s"}

// deploy deploys a model on a fake worker. Calling lose makes that worker stop renewing its lease.
func (s *troubled) deploy() (w *fakeWorker, lose func()) {
	s.t.Helper()
	s.must(s.api.Drain(s.t.Context(), "w1"))
	w, lose = s.startFakeWorker("host", func() *wire.MachineUse { return nil })
	registerVersion(s.t, s.coordinators[s.leader()], w, "first")
	w.deployVersion(1, deployment)
	w.awaitDeployment("version 1", func(d wire.DeploymentView) bool { return d.Status == wire.Live })
	return w, lose
}
