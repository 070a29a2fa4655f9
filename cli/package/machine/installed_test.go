package machine_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"cohort/cli/docs"
	"cohort/cli/package/machine"
	"cohort/dataplane/support/tiertest"
)

// prepared returns the path of a file in the directory that the ./test script has prepared.
func prepared(t *testing.T, name string) string {
	t.Helper()
	dir := os.Getenv("COHORT_PREPARED")
	if dir == "" {
		t.Skip("needs packages and a Debian: the suite packages makes them")
	}
	return filepath.Join(dir, name)
}

func TestPackages_BuildReproducibly(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"cohort.deb", "cohort.rpm", "cohort-image.tar"} {
		one, err := os.ReadFile(filepath.Join(prepared(t, "one"), "bin", name))
		if err != nil {
			t.Fatal(err)
		}
		other, err := os.ReadFile(filepath.Join(prepared(t, "other"), "bin", name))
		if err != nil || !bytes.Equal(one, other) {
			t.Errorf("%s: %d and %d bytes differ, %v", name, len(one), len(other), err)
		}
	}
}

const (
	coordinator = "cohort-coordinator"
	worker      = "cohort-worker"
	data        = "/var/lib/cohort/coordinator"
)

// host is a test machine whose nodes listen on 127.0.0.X, where X is the field n.
type host struct {
	*machine.Machine
	n int
}

// copyPackage copies a deb package that ./test has built to root's home directory.
func (h host) copyPackage(t *testing.T, build string) {
	t.Helper()
	h.Copy(filepath.Join(prepared(t, build), "bin", "cohort.deb"), "/root/cohort.deb")
}

func (h host) install(t *testing.T, build string) {
	t.Helper()
	h.copyPackage(t, build)
	h.Run("apt-get", "install", "-y", "./cohort.deb")
}

// configure replaces a node's configuration file and starts the node.
func (h host) configure(unit, text string) {
	text = strings.NewReplacer("IP", fmt.Sprintf("127.0.0.%d", h.n), "ID", fmt.Sprint(h.n)).Replace(text)
	h.Shell(fmt.Sprintf("echo '%s' > /etc/cohort/%s.yaml && systemctl enable --now %s", text, strings.TrimPrefix(unit, "cohort-"), unit))
}

// A three-machine cluster keeps working during a rolling package upgrade, and while the package is temporarily removed
// from one machine.
func TestPackages_ClusterKeepsWorkingDuringRollingUpgrade(t *testing.T) {
	debian := prepared(t, "debian")
	hosts := make([]host, 3)
	for k := range hosts {
		hosts[k] = host{machine.Boot(t, debian), k + 1}
		hosts[k].install(t, "one")
	}
	first := hosts[0]

	const addresses = `id: cID, data_dir: ` + data + `, http: IP:7070, raft: IP:7071, gossip: IP:7072, stream: IP:7073`
	first.configure(coordinator, "{"+addresses+", tls: {mode: on}}")
	first.Run("cohort", "login", "--token-file", data+"/admin.token", "127.0.0.1:7070,127.0.0.2:7070,127.0.0.3:7070")
	for _, h := range hosts[1:] {
		h.join(first, "coordinator")
		h.configure(coordinator, "{"+addresses+", join: [127.0.0.1:7070], join_token: file:./coordinator.token}")
	}
	for _, h := range hosts[:2] {
		h.join(first, "worker")
		h.configure(worker, "{id: wID, data_dir: /var/lib/cohort/worker, cores: 1, coordinators: [127.0.0.1:7070, 127.0.0.2:7070, 127.0.0.3:7070], join_token: file:./worker.token}")
	}
	voters := func() bool { return threeVote(first.Run("cohort", "node", "coordinators")) }
	machine.Until(t, "three coordinators vote", voters)

	trained := trainAllTheTime(t, first)
	for _, h := range hosts {
		before := h.Process(coordinator)
		h.install(t, "next")
		if pid := h.Process(coordinator); pid == 0 || pid == before {
			t.Errorf("machine %d: process %d has become %d", h.n, before, pid)
		}
		if program := h.Shell("readlink /proc/$(systemctl show -P MainPID " + coordinator + ")/exe"); program != "/usr/bin/cohort\n" {
			t.Errorf("machine %d runs %q", h.n, program)
		}
	}
	third := hosts[2]
	third.Run("apt-get", "remove", "-y", "cohort")
	third.Run("test", "-e", data+"/raft")
	third.install(t, "next")
	third.Run("systemctl", "enable", "--now", coordinator)
	machine.Until(t, "the third votes again", voters)
	if n := trained(); n < 3 {
		t.Errorf("only %d models were trained meanwhile", n)
	}

	third.Run("apt-get", "purge", "-y", "cohort")
	if left := third.Shell("find /etc /var/lib -path '/etc/cohort/*.yaml' -o -path /var/lib/cohort"); left != "" {
		t.Errorf("the purge left these files, want none:\n%s", left)
	}
}

// An upgrade asks nothing although the template has changed, and does not wait for a coordinator that waits for its peers.
func TestPackages_UpgradeKeepsConfigurationOfWaitingCoordinator(t *testing.T) {
	h := host{machine.Boot(t, prepared(t, "debian")), 1}
	h.install(t, "one")
	const config = `{data_dir: ` + data + `, http: 127.0.0.1:7070, raft: 127.0.0.1:7071, gossip: 127.0.0.1:7072, stream: 127.0.0.1:7073,
  join: [127.0.0.1:7070, 127.0.0.2:7070, 127.0.0.3:7070], join_token: "env:COORDINATOR",
  static_tokens: {admin: "env:ADMIN", coordinator: "env:COORDINATOR", worker: "env:WORKER"}}`
	h.Shell(`for name in ADMIN COORDINATOR WORKER; do echo "$name=$(cat /proc/sys/kernel/random/uuid)"; done > /etc/cohort/secrets.env`)
	h.Shell("echo '" + config + "' > /etc/cohort/coordinator.yaml && rm /etc/cohort/worker.yaml")
	h.Run("systemctl", "enable", "--now", "--no-block", coordinator)
	machine.Until(t, "the coordinator waits for its peers", func() bool {
		return strings.Contains(h.Run("journalctl", "-u", coordinator), "127.0.0.2:7070")
	})
	before := h.Process(coordinator)

	h.copyPackage(t, "next")
	h.Shell(`dpkg-deb -R cohort.deb next
		find next -name coordinator.yaml -exec sed -i '1i # a new comment' {} +
		dpkg-deb -Znone -b next cohort.deb`)
	if out := h.Shell("timeout 300 apt-get install -y ./cohort.deb"); strings.Contains(out, "has not started again") {
		t.Errorf("the upgrade waited for the coordinator, want no wait:\n%s", out)
	}
	if got := h.Run("cat", "/etc/cohort/coordinator.yaml"); got != config+"\n" {
		t.Errorf("coordinator.yaml = %q, want %q", got, config)
	}
	h.Run("test", "!", "-e", "/etc/cohort/worker.yaml")
	machine.Until(t, "the coordinator has restarted", func() bool {
		pid := h.Process(coordinator)
		return pid != 0 && pid != before
	})
}

// The service's user can run commands in root's home directory, but a settings file that it cannot read is an error.
func TestPackages_ServiceUserRunsCommandsInAnyDirectory(t *testing.T) {
	h := host{machine.Boot(t, prepared(t, "debian")), 1}
	h.install(t, "one")
	const version = "setpriv --reuid cohort --regid cohort --clear-groups cohort version"
	h.Shell("chmod 700 /root && " + version)
	out := h.Shell("cd /tmp && install -m 600 /dev/null cohort.yaml && ! " + version)
	if want := "cohort.yaml: permission denied"; !strings.Contains(out, want) {
		t.Errorf("with an unreadable settings file, the output is %q, want %q", out, want)
	}
}

// threeVote reports whether the output of "cohort node coordinators" shows a leader and two other voters.
func threeVote(list string) bool {
	return strings.Count(list, " leads ") == 1 && strings.Count(list, " votes ") == 2
}

// join creates a join token for a role on the cluster's first host, and writes it to a file on h.
func (h host) join(first host, role string) {
	token := first.Run("cohort", "operator", "join-token", "--role", role, "-q")
	h.Shell(fmt.Sprintf("echo '%s' > /etc/cohort/%s.token", strings.TrimSpace(token), role))
}

// smallJob trains in seconds, with two workers, on simulated events.
const smallJob = `name: small
mask: {key: public}
data: {events: events.csv}
model: {kind: dkt, hidden: 8}
train: {workers: 2, epochs: 2}
`

// trainAllTheTime trains small models back to back until stop is called. stop returns the number of runs. A failed run
// fails the test.
func trainAllTheTime(t *testing.T, h host) (stop func() int) {
	t.Helper()
	h.Run("cohort", "data", "simulate", "events.csv", "--students", "60", "--skills", "5", "--answers", "12")
	h.Shell("echo '" + smallJob + "' > small.yaml")
	done, ended := make(chan struct{}), make(chan int)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-done:
				ended <- n
				return
			default:
			}
			if out, err := h.Try("cohort", "job", "run", "small.yaml", "--set", fmt.Sprintf("train.seed=%d", n)); err != nil {
				t.Errorf("model %d: %v\n%s", n, err, out)
			}
		}
	}()
	return func() int {
		close(done)
		return <-ended
	}
}

// After the package is installed, an unprivileged user can run the demo in any directory.
func TestPackages_UnprivilegedUserCanRunDemo(t *testing.T) {
	h := host{machine.Boot(t, prepared(t, "debian")), 4}
	h.install(t, "one")
	// The suite "journeys" runs the full demo for every commit.
	flags := tiertest.Pick("--epochs 1 --set tune.trials=2 --set cross_validate.folds=2", "")
	out := h.Shell("setpriv --reuid=nobody --regid=nogroup --clear-groups env -C /tmp HOME=/tmp cohort demo " + flags)
	if !strings.Contains(out, "sha256:") {
		t.Errorf("cohort demo says %s", out)
	}
}

// manualCommands returns the manual's block of commands that starts with the prefix.
func manualCommands(t *testing.T, prefix string) string {
	t.Helper()
	block := regexp.MustCompile("(?s)\n```\n(" + regexp.QuoteMeta(prefix) + ".*?)\n```\n")
	for _, p := range docs.Pages() {
		if m := block.FindStringSubmatch(p.Text); m != nil {
			return m[1]
		}
	}
	t.Fatalf("the manual has no commands that start with %q", prefix)
	return ""
}

// A copy of /dev/null stands in for the GPU's device file. A script stands in for nvidia-smi, which creates that file.
func TestWorkerUnit_GPUDropInExposesDevices(t *testing.T) {
	h := host{machine.Boot(t, prepared(t, "debian")), 1}
	h.copyPackage(t, "one")
	h.Shell(manualCommands(t, "apt install "))
	if got := h.Run("systemctl", "show", "-P", "OOMPolicy", worker); got != "continue\n" {
		t.Errorf("OOMPolicy is %q, want continue", got)
	}
	h.Shell(`printf '#!/bin/sh\ncp -a /dev/null /dev/nvidia0\n' > /usr/bin/nvidia-smi && chmod +x /usr/bin/nvidia-smi && nvidia-smi`)
	workerSeesDevice := func() bool {
		_, err := h.Try("test", "-c", fmt.Sprintf("/proc/%d/root/dev/nvidia0", h.Process(worker)))
		return err == nil
	}
	if workerSeesDevice() {
		t.Error("the worker sees /dev/nvidia0 without the drop-in")
	}
	h.Run("rm", "/dev/nvidia0")
	h.Shell(manualCommands(t, "mkdir -p /etc/systemd/system/cohort-worker"))
	if !workerSeesDevice() {
		t.Error("the worker does not see /dev/nvidia0 with the drop-in")
	}
	if got := h.Run("systemctl", "show", "-P", "DeviceAllow", worker); strings.TrimSpace(got) != "" {
		t.Errorf("DeviceAllow is %q, want no list, because a list blocks all other devices", got)
	}
	if out := h.Run("systemd-analyze", "verify", "--man=no", worker+".service"); out != "" {
		t.Errorf("systemd-analyze verify reports:\n%s", out)
	}
}

// The units get an exposure level of at most 2.0 from "systemd-analyze security". They support reloading, and the
// watchdog restarts a node that hangs.
func TestSystemdUnits_AreHardenedAndRestartHungNode(t *testing.T) {
	h := host{machine.Boot(t, prepared(t, "debian")), 1}
	h.Shell("mkdir -p /run/systemd/system/cohort-.service.d && printf '[Service]\nWatchdogSec=3s\nRestartSec=0\n' > /run/systemd/system/cohort-.service.d/test.conf && systemctl daemon-reload")
	h.copyPackage(t, "one")
	h.Shell(manualCommands(t, "apt install "))
	for _, unit := range []string{coordinator, worker} {
		h.Run("systemd-analyze", "security", "--threshold=20", unit)
		before := h.Process(unit)
		h.Run("systemctl", "reload", unit)
		h.Shell(fmt.Sprintf("kill -STOP %d", before))
		machine.Until(t, unit+" runs again", func() bool {
			pid := h.Process(unit)
			return pid != 0 && pid != before && strings.TrimSpace(h.Run("systemctl", "show", "-P", "ActiveState", unit)) == "active"
		})
	}
	if list := h.Run("cohort", "node", "list"); !strings.Contains(list, "w1  ready") {
		t.Errorf("nodes: %s", list)
	}
}
