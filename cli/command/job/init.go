package job

import (
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/cli/columnflags"
	"cohort/cli/exitcode"
	"cohort/cli/submit"
	"cohort/coordinator/jobfile/templates"
)

const sampleCoordinator = `# cohort coordinator --config coordinator.yaml
id: c1
data_dir: ./c1
http: 127.0.0.1:7070
raft: 127.0.0.1:7071
gossip: 127.0.0.1:7072
stream: 127.0.0.1:7073
routes: 127.0.0.1:7074   # connects the coordinators' stream servers; default: any free port
# join: [127.0.0.1:7070]     # HTTP addresses of other coordinators; if omitted, an empty data_dir bootstraps a new cluster
# advertise: c1.example.org  # host name that other nodes use, if this node listens on 0.0.0.0
# join_token: file:./c2.token   # needed to join a TLS cluster; create it with "cohort operator join-token --role coordinator"
# tls:                   # on by default if other machines can reach the addresses above, or if join_token is set
#   mode: on             # on | off | both (also accepts plain connections while a cluster migrates to TLS)
#   names: [cohort.example.org]   # additional host names and addresses that clients use for the API
#   cert: ./cohort.pem   # your own certificate, served to clients that request one of its names
#   key: ./cohort.key
# insecure: true         # allow connections from other machines without TLS; only for trusted networks
# trusted_proxies: [10.0.0.0/24]   # proxies whose X-Forwarded-For header gives the caller's address; see "cohort docs tls"
# memory_mb: 2048        # set it if the coordinator shares its machine; the default is all of the memory
# raft_multiplier: 2     # scales the Raft heartbeat timeout, from 1 to 10; 2 means half a second
# log: info              # debug | info | warn | error; SIGHUP reloads log, alerts and backup
# log_format: text       # text | json
# admin_token: env:COHORT_ADMIN   # token that allows overriding gates; use the same value on all coordinators
# mask: {key: "env:MASK_KEY"}     # masks student IDs in new jobs, and finds their histories; the workers need it too
# login:                 # single sign-on through an OpenID Connect provider; see "cohort docs authentication"
#   issuer: https://login.example.org
#   client_id: cohort
#   groups: {research: researcher, teachers: teacher}   # admin | operator | researcher | viewer | teacher | app
# cors: {origins: [https://app.example.org]}   # web origins that may request predictions; see "cohort docs serving"
# alerts:                # alert receivers and rules
#   receivers:           # give secrets as references: env:NAME, file:PATH or vault:PATH#FIELD
#     - {name: chat, kind: slack, url: "env:SLACK_URL"}
#     - {name: hook, kind: webhook, url: "https://ops.example.org/cohort"}
#     - {name: mail, kind: email, server: "smtp.example.org:587", from: cohort@example.org,
#        to: [ops@example.org], user: cohort, password: "file:/run/secrets/smtp"}
#   keep_defaults: true  # with false, your rules replace all default rules
#   rules:               # the conditions that these rules do not watch keep their default rules
#     - {name: broken, when: job-failed, group: [job], to: [chat]}
#     - {name: stuck, when: stage-waiting, for: 30m, again: 4h}
#   # when: job-failed, stage-waiting, worker-lost, no-workers, schedule-late,
#   #   data-gate, drift, model-rolled-back, deployment-degraded, leader-changes,
#   #   backup-late, blob-lost, coordinator-lost, disk-full, certificate-ends
# backup:                # automatic snapshots of the whole cluster, saved to a directory, s3://, gs:// or azblob://
#   to: /mnt/backup/cohort
#   every: 24h
#   keep: 30d            # remove older snapshots; default: keep them forever
#   key: "file:/run/secrets/backup"   # encrypts the snapshots; same format as at_rest.key; with at_rest, set a key or none
# retention: {jobs: 365d, newest: 1000, grace: 24h}   # automatic deletion of old jobs; 0 keeps them forever; see "cohort docs retention"
# audit: {keep: 365d, to: "s3://audit/cohort"}   # audit trail retention; completed files are archived to "to" before removal
# at_rest: {key: "file:/run/secrets/disk"}   # encrypts data_dir; one key from "openssl rand -base64 32" per line, the active key first
`

const sampleWorker = `# cohort worker --config worker.yaml
id: w1
data_dir: ./w1
coordinators: [127.0.0.1:7070]
# listen: 127.0.0.1:7075   # for other workers during distributed training
# serve: 127.0.0.1:7076    # for model replicas
# gossip: 127.0.0.1:7072   # lets the coordinators detect a failed worker quickly
# By default, these three use any free port on an address that the other nodes can reach.
# join_token: file:./w1.token   # needed to join a TLS cluster; create it with "cohort operator join-token"
# tls: {mode: on}        # on | off | both, as on a coordinator
# insecure: true         # allow connections from other machines without TLS; only for trusted networks
# cores: 1               # default: all cores of the machine
# memory_mb: 2048
# kernels: auto          # auto | avx512 | avx2 | neon | portable
# metrics: 127.0.0.1:7080  # serves /metrics for Prometheus; default: off
# log: info              # debug | info | warn | error; SIGHUP reloads this setting
# log_format: text       # text | json
# exec: [python3, /opt/etl/*]   # programs that exec stages may run here; default: none
# exec_timeout: 12h      # time limit of commands whose stage has no timeout; default: none
# at_rest: {key: "file:/run/secrets/disk"}   # encrypts data_dir, as on a coordinator
`

func (p *program) jobInitCommand() *cli.Command {
	flags := append([]cli.Flag{
		&cli.StringFlag{Name: "from", Usage: "write the job for the event log `FILE`, with the columns that \"cohort data import\" detects"},
	}, append(columnflags.ColumnFlags(), submit.SetFlag())...)
	const summary = "print a template for a job file or a configuration file"
	c := p.Command("init", "[job|pipeline|features|course|coordinator|worker] [NAME]", summary, flags, func(c *cli.Context) error {
		text, ok := map[string]string{
			"": templates.Job, "job": templates.Job, "pipeline": templates.Pipeline, "course": templates.Course,
			"features": templates.Features, "coordinator": sampleCoordinator, "worker": sampleWorker,
		}[c.Args().First()]
		if !ok {
			return exitcode.Usagef("template %q is unknown; known: job, pipeline, features, course, coordinator, worker", c.Args().First())
		}
		hasName := c.NArg() > 1
		if hasName && text != templates.Course {
			return exitcode.Usagef("unexpected argument %q: only the course template takes a name", c.Args().Get(1))
		}
		if slices.ContainsFunc(flags, func(f cli.Flag) bool { return c.IsSet(f.Names()[0]) }) {
			return p.printJobForFile(c, text)
		}
		if hasName {
			return p.printCourse(c.Args().Get(1))
		}
		p.Printf("%s", text)
		return nil
	})
	c.Description = `Prints a commented template to standard output. The default template, job, is a short pipeline
that trains and registers a model. The template pipeline retrains and deploys from a database.
The template course needs no event log. NAME names its job, course and model (default: algebra).
The template features computes the feature tables every night, and trains no model.
With --from, the job reads that file, and the other flags correct the detected columns.`
	return c
}
