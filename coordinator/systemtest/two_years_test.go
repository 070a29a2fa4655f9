//go:build quarter

package systemtest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/ops/keys"
	"cohort/coordinator/wire"
)

const (
	calendarDay   = 24 * time.Hour
	twoYearsClass = 6 // students
)

// twoYears is a school with a lesson every 12 days. Its nodes run only around the lessons, because two years of heartbeats
// would take hours to simulate.
type twoYears struct {
	tlsSchool
	nodes   yearSimulation
	chance  *rand.Rand
	inbox   recordingReceiver
	checked int // number of notices in inbox that have been checked

	appToken   string
	appTokenID string
	answers    uint64 // acknowledged answers of each student
}

func openTwoYears(t *testing.T) *twoYears {
	y := &twoYears{chance: rand.New(rand.NewPCG(1, 1))}
	y.school = &school{simCluster: &simCluster{
		t: t, ids: []string{"c1"}, configure: y.secureCoordinator, configureWorker: y.secureWorker,
		cut:   consensus.Snapshots{Every: 5 * time.Second, After: 100, Keep: 50}, // keeps restarts cheap
		rules: jobfile.DefaultAlertRules(), receivers: []notify.Named{{Name: "admin", Receiver: &y.inbox}},
	}}
	y.nodes.simCluster = startSimCluster(y.simCluster, 1)
	y.seed = y.addrOf("c1")
	return y
}

func (y *twoYears) install() {
	y.await("the first admin's token", time.Minute, func() bool {
		text, err := os.ReadFile(filepath.Join(y.dir, "c1", keys.AdminTokenFile))
		y.adminToken = strings.TrimSpace(string(text))
		return err == nil
	})
	y.certify(wire.RoleWorker, "w1")
	y.startWorker("w1")
	y.addCoordinator("c2")
	y.addCoordinator("c3")
	y.appToken, y.appTokenID = y.createToken(wire.Token{Name: "tutor", Role: wire.AccessApp}, 90*calendarDay)
	_, err := y.admin().Submit(y.t.Context(), `name: physics
kind: pipeline
course: physics
source: {kind: attempts}
model: {kind: rekt}
register: {model: physics, promote: true, starter: true}
deploy: {replicas: 1}
`)
	y.must(err)
	y.holdLesson()
}

func (y *twoYears) addCoordinator(id string) {
	y.certify(wire.RoleCoordinator, id)
	api := y.admin()
	y.ids = append(y.ids, id)
	y.startCoordinator(id)
	y.await(id+" to vote", time.Minute, func() bool {
		all, _ := api.Coordinators(y.t.Context()) // empty after an error
		return slices.ContainsFunc(all, func(c wire.Coordinator) bool { return c.ID == id && c.Voter })
	})
}

// replaceOldestCoordinator keeps the data directory of the removed coordinator.
func (y *twoYears) replaceOldestCoordinator(successor string) {
	y.addCoordinator(successor)
	oldest := y.ids[0]
	y.nodes.stopIfRunning(oldest)
	y.ids = y.ids[1:]
	y.must(y.admin().RemoveCoordinator(y.t.Context(), oldest))
}

func (y *twoYears) rotateCA() {
	_, err := y.admin().RotateAuthority(y.t.Context(), 30*calendarDay)
	y.must(err)
}

// replaceAppToken waits for a notice, and follows its advice.
func (y *twoYears) replaceAppToken(life time.Duration) {
	y.await("a notice", time.Minute, func() bool { return len(y.inbox.all()) > y.checked })
	_, err := y.admin().RevokeToken(y.t.Context(), y.appTokenID)
	y.must(err)
	y.appToken, y.appTokenID = y.createToken(wire.Token{Name: "tutor", Role: wire.AccessApp}, life)
}

func (y *twoYears) replaceExpiredAppToken() {
	_, err := y.clientWith(y.appToken).WhoAmI(y.t.Context())
	if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeUnauthenticated {
		y.t.Fatalf("the expired token: got %v, want %s", err, wire.CodeUnauthenticated)
	}
	y.replaceAppToken(550 * calendarDay)
}

// switchOff stops all nodes for a time, and then starts the coordinators.
func (y *twoYears) switchOff(d time.Duration) {
	y.nodes.stopAll()
	sleep(d)
	y.nodes.startAll(false)
}

// passSummer lets every certificate expire. The worker then needs a new token, and the removed c1 stays out.
func (y *twoYears) passSummer() {
	y.switchOff(100 * calendarDay)
	expired := y.openCredentials(wire.RoleWorker, "w1")
	if expired.Renew(y.t.Context(), y.workerClient(expired).Certificate) == nil {
		y.t.Fatal("a coordinator accepted the worker's expired certificate")
	}
	y.certify(wire.RoleWorker, "w1")
	y.startWorker("w1")

	y.startCoordinator("c1")
	refused := y.coordinators["c1"].Refused()
	y.await("the refusal of c1", time.Minute, func() bool { return len(refused) > 0 })
	y.nodes.stopIfRunning("c1")
}

// holdLesson sends answers, and checks that a model serves and that no earlier answer is lost.
func (y *twoYears) holdLesson() {
	api := y.clientWith(y.appToken)
	y.await("a serving model", time.Minute, func() bool {
		next, err := api.NextQuestion(y.t.Context(), "physics", physicsStudent(0), wire.NextRequest{Skills: []string{"force"}})
		return err == nil && next.Model.Version > 0
	})
	attempts := make([]wire.Attempt, 4)
	y.answers += uint64(len(attempts))
	for n := range twoYearsClass {
		for k := range attempts {
			correct := y.chance.IntN(twoYearsClass+1) <= n
			attempts[k] = wire.Attempt{ID: fmt.Sprint(y.answers, "-", k), Skill: "force", Item: fmt.Sprint("q", k), Correct: correct}
		}
		_, err := api.SendAttempts(y.t.Context(), "physics", physicsStudent(n), attempts)
		y.must(err)
		view, err := api.Student(y.t.Context(), "physics", physicsStudent(n))
		y.must(err)
		if view.Answers != y.answers || view.Model == nil {
			y.t.Fatalf("student %d: got %d answers and the model %v, want %d and a model", n, view.Answers, view.Model, y.answers)
		}
	}
}

// newNotices returns the notices since the previous call.
func (y *twoYears) newNotices() []string {
	notices := y.inbox.all()[y.checked:]
	y.checked += len(notices)
	return notices
}

// The admin uses the cluster's first token throughout. The application's second token outlives two CAs.
func TestTwoYears_ClusterOutlivesMachinesAndCredentials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := time.Now().AddDate(2, 0, 0)
		y := openTwoYears(t)
		defer y.close()
		y.install()
		events := map[int]func(){ // by lesson
			8:  y.replaceExpiredAppToken,
			10: y.rotateCA,
			15: func() { y.replaceOldestCoordinator("c4") },
			21: y.passSummer,
			26: func() { y.replaceOldestCoordinator("c5") },
			29: y.rotateCA,
			30: func() { y.replaceOldestCoordinator("c6") },
			45: func() { y.replaceAppToken(365 * calendarDay) },
		}
		notices := map[int][]string{
			7:  {"token-expiring firing 1"},
			8:  {"token-expiring grown 1", "token-expiring resolved 1"},
			45: {"token-expiring firing 1", "token-expiring resolved 1"},
		}
		for lesson := 1; time.Now().Before(end); lesson++ {
			y.switchOff(12 * calendarDay)
			y.startWorker("w1")
			uptime := 15 * time.Second
			if event := events[lesson]; event != nil {
				event()
				uptime = 3 * time.Minute // longer than the delays of the rules about nodes
			}
			y.holdLesson()
			sleep(uptime)
			if got := y.newNotices(); !slices.Equal(got, notices[lesson]) {
				t.Errorf("lesson %d: got the notices %q, want %q", lesson, got, notices[lesson])
			}
		}
		y.awaitEqualStates()
	})
}
