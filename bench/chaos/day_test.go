package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"cohort/bench"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// day is a TLS cluster that an operator manages with the commands from the manual, while students send attempts.
type day struct {
	*site
	subnet string    // prefix of the nodes' addresses; replaces the manual's "127.0.0."
	reach  *reach    // the operator's HTTP transport
	lost   time.Time // when loseDisk last deleted a data directory

	ownDisks bool // each node's data directory is a separate file system that the test can fill

	app   *client.Client // sends the students' attempts
	sent  atomic.Int64
	mu    sync.Mutex // guards acked
	acked []string   // ids of the attempts that were acknowledged
}

// An operator starts a cluster, upgrades it, downgrades it and upgrades it permanently. Then each coordinator loses its
// disk, all disks fill up at once, a backup is restored into a new cluster, and a student is erased. All commands come
// from the manual. Students send attempts throughout. At the end, the log must contain every acknowledged attempt
// exactly once.
func TestMaintenance_LosesNoAttemptAcrossUpgradeDiskLossAndRestore(t *testing.T) {
	needProcesses(t)
	before, current := binaryBefore(t), binary(t)
	d := startDay(t, before, 1)
	d.joinOthers()
	d.during("a snapshot is saved", d.save)
	d.during("the upgrade", func() { d.replaceNodes(current, wire.FeatureLevel) })
	d.during("the way back", func() { d.replaceNodes(before, wire.FeatureLevel-1) })
	d.during("the upgrade for good", func() {
		d.replaceNodes(current, wire.FeatureLevel)
		d.enter("upgrades", "cohort operator upgrade finish")
	})
	for _, id := range []string{"c1", "c2", "c3"} {
		d.during(id+" loses its disk", func() { d.loseDisk(id) })
	}
	if d.ownDisks {
		d.during("all disks are full", d.fillDisks)
	}
	d.during("a model is trained", d.trainOnce)
	d.during("a backup becomes a new cluster", d.restoreElsewhere)
	d.during("a student is forgotten", d.forget)
	d.holdsEach(d.acked)
	d.isHealthy()
}

// startDay starts the first coordinator of a TLS cluster and waits for the admin token. n selects the subnet, so it
// must differ between clusters.
func startDay(t *testing.T, binary string, n int) *day {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	t.Cleanup(cancel)
	c := &Cluster{Binary: binary, Dir: t.TempDir(), nodes: map[string]*process{}}
	d := &day{
		site:   &site{Cluster: c, t: t, ctx: ctx, events: filepath.Join(c.Dir, "events.csv")},
		subnet: fmt.Sprintf("127.%d.%d.", n, 1+os.Getpid()%250), reach: newReach(),
	}
	for k := range 3 {
		c.Addrs = append(c.Addrs, fmt.Sprintf("%s%d:7070", d.subnet, k+1))
		c.nodes[coordinatorID(k)] = &process{args: []string{"coordinator", "--config", coordinatorID(k) + ".yaml"}}
	}
	for k := range 2 {
		c.nodes[WorkerID(k)] = &process{args: []string{"worker", "--config", WorkerID(k) + ".yaml"}}
	}
	d.mountDisks()
	t.Cleanup(func() {
		c.Close()
		if t.Failed() {
			c.Logs(os.Stderr)
		}
	})
	d.shell(d.recipe()[0])
	d.start("c1")
	d.poll("the first admin's token", func() bool {
		_, err := os.Stat(filepath.Join(c.Dir, "c1", "admin.token"))
		return err == nil
	})
	return d
}

// recipe returns the manual's commands that start a cluster with TLS.
func (d *day) recipe() []string {
	return recipe(d.t, "Start a cluster on several machines", "127.0.0.", d.subnet)
}

// shell runs commands from the manual and returns their output. It skips the commands that start nodes, because the
// test must start the nodes itself to be able to stop them.
func (d *day) shell(lines string) string {
	d.t.Helper()
	out, err := runCommand(d.ctx, d.Dir, "bash", "-e", "-c", fmt.Sprintf(`export XDG_CONFIG_HOME=$PWD
cohort() { case $1 in coordinator | worker) ;; *) %s "$@" ;; esac; }
%s`, d.Binary, lines))
	if err != nil {
		d.t.Fatal(err)
	}
	return out
}

// enter runs a command line from the manual. It fails the test unless the named page contains the line. names holds
// pairs of a placeholder and its replacement.
func (d *day) enter(name, line string, names ...string) string {
	d.t.Helper()
	if !strings.Contains(strings.Join(strings.Fields(page(name)), " "), line) {
		d.t.Fatalf("the manual's page %s does not say %q", name, line)
	}
	return d.shell(strings.NewReplacer(names...).Replace(line))
}

func (d *day) start(ids ...string) {
	d.t.Helper()
	if err := d.Start(ids...); err != nil {
		d.t.Fatal(err)
	}
}

// joinOthers starts the other nodes and creates the admin's and the application's clients.
func (d *day) joinOthers() {
	d.t.Helper()
	for _, lines := range d.recipe()[1:] {
		d.shell(lines)
	}
	d.start("c2", "c3", "w1", "w2")
	admin := strings.TrimSpace(d.shell("cohort token create test --role admin"))
	d.reach.token.Store(&admin)
	d.client = &Client{HTTP: &http.Client{Transport: d.reach, Timeout: time.Second}}
	d.API = client.New(d.Addrs, client.Options{Token: admin, Patience: time.Minute})
	d.t.Cleanup(d.API.Close)
	tutor := strings.TrimSpace(d.enter("authentication", "cohort token create tutor --role app --ttl 365d"))
	d.app = client.New(d.Addrs, client.Options{Token: tutor, Patience: time.Minute})
	d.t.Cleanup(d.app.Close)
	d.awaitVoters()
}

// during runs step while students send attempts, and logs the attempts' latency.
func (d *day) during(what string, step func()) {
	d.t.Helper()
	traffic := bench.StartTraffic(d.ctx, attemptsASecond, 0, func(ctx context.Context, _ int) error {
		k := d.sent.Add(1)
		id := fmt.Sprint("attempt-", k)
		a := wire.Attempt{ID: id, Skill: fmt.Sprint(k % skills), Correct: k%3 > 0}
		if _, err := d.app.SendAttempts(ctx, "", fmt.Sprint("student-", k%students), []wire.Attempt{a}); err != nil {
			return err
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		d.acked = append(d.acked, id)
		return nil
	})
	defer traffic.Stop() // in case the step calls t.Fatal
	start := time.Now()
	step()
	took := time.Since(start)
	flow := traffic.Stop()
	d.t.Logf("%s, in %.1f s: the longest wait of a write was %.2f s; %s", what, took.Seconds(), flow.Max/1e9, flow)
	if flow.Failed > 0 || flow.Requests == 0 {
		d.t.Errorf("%s: %d of %d attempts failed: %v", what, flow.Failed, flow.Requests, flow.Faults)
	}
}

// awaitReady waits until a coordinator's /ready endpoint succeeds, which means that the next coordinator may be
// restarted.
func (d *day) awaitReady(id string) {
	d.t.Helper()
	d.poll(id+" is ready", func() bool {
		if !d.Runs(id) {
			d.t.Fatalf("%s has ended by itself", id)
		}
		r, err := d.client.HTTP.Get("http://" + d.Addrs[id[1]-'1'] + "/ready") //nolint:noctx // the client has a timeout
		if err != nil {
			return false
		}
		_ = r.Body.Close() // only the status is needed
		return r.StatusCode == http.StatusOK
	})
}

// replaceNodes does a rolling restart with the binary at path, which supports the given feature level. The order is
// followers, leader, workers.
func (d *day) replaceNodes(path string, level int) {
	d.t.Helper()
	current, err := d.API.Status(d.ctx)
	if err != nil {
		d.t.Fatal(err)
	}
	d.Binary = path
	order := slices.DeleteFunc([]string{"c1", "c2", "c3"}, func(id string) bool { return id == current.Leader })
	for _, id := range append(order, current.Leader, "w1", "w2") {
		session := d.session(id)
		if err := d.Terminate(id); err != nil {
			d.t.Fatal(err)
		}
		d.start(id)
		if id[0] == 'w' {
			d.poll(id+" takes tasks again", func() bool { current := d.session(id); return current != "" && current != session })
			continue
		}
		d.awaitReady(id)
		d.poll(id+" votes with the other release", func() bool { return d.votes(id, level) })
	}
}

// loseDisk kills a coordinator, empties its data directory and makes it rejoin.
func (d *day) loseDisk(id string) {
	d.t.Helper()
	if err := d.Signal(id, syscall.SIGKILL); err != nil {
		d.t.Fatal(err)
	}
	d.shell("find " + id + " -mindepth 1 -delete")
	d.lost = time.Now()
	d.enter("high-availability", "cohort operator join-token --role coordinator > coordinator.token")
	d.start(id)
	d.awaitReady(id)
	d.awaitVoters()
}

// backups returns the manual's snapshot directory and the test's replacement for it, as arguments for enter.
func (d *day) backups() []string {
	return []string{"/mnt/backup/cohort/", filepath.Join(d.Dir, "backups") + "/"}
}

func (d *day) save() {
	d.t.Helper()
	d.enter("backup", "cohort operator snapshot save /mnt/backup/cohort/", d.backups()...)
}

// restoreElsewhere saves a snapshot and restores it into a new cluster.
func (d *day) restoreElsewhere() {
	d.t.Helper()
	d.mu.Lock()
	sure := slices.Clone(d.acked)
	d.mu.Unlock()
	d.save()
	other := startDay(d.t, d.Binary, 2)
	defer other.Close()
	other.Addrs = other.Addrs[:1]
	other.shell("cohort login --token-file c1/admin.token " + other.Addrs[0])
	for _, line := range []string{"cohort operator snapshot restore --dry-run /mnt/backup/cohort/", "cohort operator snapshot restore /mnt/backup/cohort/"} {
		other.enter("backup", line, d.backups()...)
	}
	other.holdsEach(sure)
}

// forget sends an attempt for a student, erases the student and verifies the erasure certificate.
func (d *day) forget() {
	d.t.Helper()
	if _, err := d.app.SendAttempts(d.ctx, "", "ada", []wire.Attempt{{ID: "of-ada", Skill: "1", Correct: true}}); err != nil {
		d.t.Fatal(err)
	}
	d.enter("erasure", "cohort student forget ada")
	d.poll("the certificate", func() bool {
		_, err := d.API.Erasure(d.ctx, "ada")
		return err == nil
	})
	d.enter("erasure-certificates", "cohort student certificate ID --to FILE", "ID", "ada", "FILE", "ada.json")
	d.enter("erasure-certificates", "cohort student certificate verify FILE --id ID", "ID", "ada", "FILE", "ada.json")
}

// holdsEach checks that the attempt log contains each of the IDs exactly once.
func (d *day) holdsEach(ids []string) {
	d.t.Helper()
	d.enter("tls", "cohort operator join-token --role worker > worker.token")
	there := map[string]int{}
	for _, a := range d.log(joinAsReader(d.ctx, d.t, d.Addrs, filepath.Join(d.Dir, "worker.token"))) {
		there[a.ID]++
	}
	if there["of-ada"] > 0 {
		d.t.Error("the log has an attempt of a student who was forgotten")
	}
	wrong := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return there[id] == 1 })
	d.t.Logf("%d attempts were acknowledged, %d are in the log", len(ids), len(there))
	if len(wrong) > 0 || len(ids) == 0 {
		d.t.Errorf("%d of %d acknowledged attempts are not in the log once: %v", len(wrong), len(ids), wrong[:min(len(wrong), 10)])
	}
}

// isHealthy checks that cohort doctor and cohort audit verify find no problem. The audit check covers only the time
// since the last disk loss, which destroyed earlier audit records.
func (d *day) isHealthy() {
	d.t.Helper()
	start, said := time.Now(), ""
	d.poll("cohort doctor finds nothing", func() bool {
		faults := d.findFaults()
		if faults != said {
			d.t.Logf("cohort doctor after %.1f s: %s", time.Since(start).Seconds(), cmp.Or(faults, "all is well"))
		}
		said = faults
		return faults == ""
	})
	d.enter("security", "cohort audit verify --since 24h", "24h", time.Since(d.lost).Truncate(time.Second).String())
}

// findFaults returns the problems that cohort doctor reports about the cluster. It ignores the checks of the local
// machine, and the frequent leader changes that the test itself has caused.
func (d *day) findFaults() (faults string) {
	d.t.Helper()
	var found []struct{ Check, Status, Detail string }
	if err := json.Unmarshal([]byte(d.enter("monitoring", "cohort doctor", "doctor", "doctor -o json")), &found); err != nil {
		d.t.Fatal(err)
	}
	for _, f := range found {
		if f.Status != "ok" && !slices.Contains([]string{"cpu", "memory", "data folder", "loopback", "leader-changes"}, f.Check) {
			faults += f.Check + ": " + f.Detail + "\n"
		}
	}
	return faults
}

// ownDisk is the mount(8) option for the size of each node's tmpfs. A tmpfs uses only as much memory as its files need.
const ownDisk = "size=4g"

// mountDisks mounts a separate tmpfs for each node. This requires root.
func (d *day) mountDisks() {
	d.t.Helper()
	for _, id := range d.IDs() {
		dir := filepath.Join(d.Dir, id)
		if err := os.Mkdir(dir, 0o700); err != nil {
			d.t.Fatal(err)
		}
		if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, ownDisk); err != nil {
			d.t.Logf("no disk will be full, since small ones can't be mounted: %v", err)
			return
		}
		d.t.Cleanup(func() {
			if err := syscall.Unmount(dir, 0); err != nil {
				d.t.Error(err)
			}
		})
	}
	d.ownDisks = true
}

// fillDisks simulates full disks by shrinking each node's file system to the space in use. It waits until the
// coordinators report the full disks, and then waits COHORT_FULL more seconds. Then it enlarges the file systems, and
// the cluster must recover on its own.
func (d *day) fillDisks() {
	d.t.Helper()
	resize := func(id, size string) error {
		return syscall.Mount("tmpfs", filepath.Join(d.Dir, id), "tmpfs", syscall.MS_REMOUNT, size)
	}
	for _, id := range d.IDs() {
		d.poll("the disk of "+id+" is full", func() bool {
			var s syscall.Statfs_t
			err := syscall.Statfs(filepath.Join(d.Dir, id), &s)
			// The remount fails if the node has written more data since Statfs.
			return err == nil && resize(id, fmt.Sprintf("size=%d", int64(s.Blocks-s.Bfree)*s.Bsize)) == nil
		})
	}
	d.poll("a write is not acknowledged", func() bool { // the first writes still succeed, because the Raft log's file has free pages
		ctx, cancel := context.WithTimeout(d.ctx, 2*time.Second)
		defer cancel()
		_, err := d.app.SendAttempts(ctx, "", "student-0", []wire.Attempt{{ID: fmt.Sprint("attempt-", d.sent.Add(1)), Skill: "0"}})
		return err != nil
	})
	var report string
	defer func() { d.t.Logf("cohort doctor with full disks:\n%s", report) }()
	d.pollCommand("the coordinators say why they take no writes", func() bool {
		report = d.shell("cohort doctor || true")
		return strings.Contains(report, "the disk of c1, c2, c3 is full")
	})
	sleep.For(d.ctx, time.Duration(number(d.t, "COHORT_FULL", 0))*time.Second)
	start := time.Now()
	for _, id := range d.IDs() {
		if err := resize(id, ownDisk); err != nil {
			d.t.Fatal(err)
		}
	}
	for _, id := range []string{"c1", "c2", "c3"} {
		d.awaitReady(id)
	}
	d.t.Logf("all coordinators are ready %.1f s after there is room again", time.Since(start).Seconds())
}

// trainOnce trains a small model.
func (d *day) trainOnce() {
	d.t.Helper()
	d.simulateFew(5, 30)
	text := fmt.Sprintf("name: small\nkind: train\ndata: {events: %s, window: 20}\nmodel: {embed: 8, hidden: 8}\ntrain: {workers: 2, epochs: 1}\n", d.events)
	if err := os.WriteFile(filepath.Join(d.Dir, "train.yaml"), []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
	d.enter("tls", "cohort job run train.yaml")
}
